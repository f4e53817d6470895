/*
 * rows: reads and writes single rows, the key-value pairs in RocksDB.
 *
 * All values except records of orders begin with the byte KEY_FORMAT. These functions end the node
 * if a value does not decode (FATAL_CORRUPT). A `snapshot` of NULL reads the present state. Thread:
 * any, except where noted.
 */
#ifndef STORE_ROWS_H
#define STORE_ROWS_H

#include "rocks/rocks.h"
#include "store/store.h"

/* Appends the value of `key` to `out`, without its format byte. Returns false if the key does not
 * exist. */
bool row_get(struct rocks *rocks, const struct rocks_snapshot *snapshot, enum family family,
             const struct key *key, struct buf *out);
/* Like row_get(), but reads only what is on disk: the state that would remain after a crash. */
bool row_get_durable(struct rocks *rocks, enum family family, const struct key *key,
                     struct buf *out);

/* Returns the value of a row in the column family `meta`, or 0 if the key does not exist. The value
 * must be one 64-bit number. */
uint64_t row_get_number(struct rocks *rocks, const struct rocks_snapshot *snapshot,
                        const struct key *key);

/* See store_put_applied() in store.c. */
enum { APPLIED_HAS_JOURNAL = 'J', APPLIED_CHECKS_LEVEL = 'L', APPLIED_IS_CLOSED = 'C' };

/* Reads the applied point, up to which the store has executed the log. It is all zeros in a new
 * store. Ends the process (FATAL_LEVEL) if the store has a level above LEVEL_NEWEST. */
void row_get_applied(struct rocks *rocks, const struct rocks_snapshot *snapshot, uint32_t shards,
                     struct applied_point *applied_out);

/* Appends the event `seq` to `out`. Consecutive events share one row (lists/runs.h). `events` must
 * be an iterator over the whole column family `events`. Returns false if the event does not
 * exist. */
bool row_find_event(struct rocks_walk *events, uint64_t seq, struct buf *out);

/* Puts a row into the open batch, which the next store_commit() writes. `value` is stored
 * unchanged, so it must already have any format byte. Thread: state. */
void row_put(struct store *store, enum family family, const struct key *key, struct bytes value);
/* Like row_put(), but puts the format byte before `value`. `value` must not be in
 * store->scratch. */
void row_put_value(struct store *store, enum family family, const struct key *key,
                   struct bytes value);
/* Deletes a row in the column family `index`. Thread: state. */
void row_delete(struct store *store, const struct key *key);

#endif
