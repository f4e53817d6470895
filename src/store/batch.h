/*
 * batch: collects the rows of one write for rocks_write().
 *
 * If two rows have the same key, the later one wins.
 *
 * The state thread sorts the rows before it writes them, because RocksDB then inserts them faster.
 * The memtables of all column families except `orders` are skip lists, which remember the position
 * of their last insertion. If a key directly follows the previous one, inserting it takes one or
 * two comparisons. Any other key needs a full search of the skip list. Each command of an entry
 * adds rows in several key ranges, such as unique values, indexes and resources, so in an unsorted
 * batch successive keys are far apart. After sorting, most keys directly follow the previous one.
 *
 * Thread: one at a time.
 */
#ifndef STORE_BATCH_H
#define STORE_BATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "keys.h"

enum batch_kind { BATCH_PUT, BATCH_DELETE };

struct batch {
    struct buf rows;  /* An array of struct row (batch.c). */
    struct buf bytes; /* The keys and values of these rows. */
};

void batch_put(struct batch *batch, enum family family, const struct key *key, struct bytes value);
/* Puts a row of the family `meta` for row_get_number() (rows.h). */
void batch_put_number(struct batch *batch, const struct key *key, uint64_t number);
void batch_delete(struct batch *batch, enum family family, const struct key *key);

/* Sorts the rows by column family and key. Rows with the same key keep their order. The rows of the
 * family `orders` are moved to the front unsorted, because their memtable gains nothing from
 * sorting. */
void batch_sort(struct batch *batch);

struct batch_row {
    enum batch_kind kind;
    enum family family;
    struct bytes key, value; /* Point into the batch. */
};
uint32_t batch_count(const struct batch *batch);
size_t batch_bytes(const struct batch *batch); /* The memory that the rows take. */
struct batch_row batch_row(const struct batch *batch, uint32_t number);

void batch_clear(struct batch *batch); /* Keeps the memory. */
void batch_free(struct batch *batch);

#endif
