/*
 * read_cache: records of orders that readers have recently read.
 *
 * A hit returns exactly the record that the reader's snapshot has. Orders are hashed to marks.
 * Before the state thread writes or deletes an order, it sets the mark to the first log index at
 * which a snapshot can contain that change. A cached record has the applied index of the snapshot
 * from which it was read. If the mark is above neither that index nor the index of the reader's
 * snapshot, no order with this mark has changed between the two snapshots. So the state thread
 * never waits for a reader, and never touches a record.
 *
 * Records are appended to rings, which overwrite their oldest records. Searches have a partition
 * with its own rings, so they cannot evict the orders that clients read by id.
 *
 * Thread: any, except read_cache_changes(). Memory: the sizes given to read_cache_open().
 */
#ifndef STORE_READ_CACHE_H
#define STORE_READ_CACHE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

/* The partitions. */
enum read_cache_use { READ_CACHE_BY_ID, READ_CACHE_SEARCH, READ_CACHE_USES };

/* Each partition gets the fraction 1 / SHARE of `block_cache_bytes`. By default, that is enough for
 * more than 100,000 usual orders by id, and an eighth as many for searches. A block of a file holds
 * many orders that no client reads. */
enum { READ_CACHE_BY_ID_SHARE = 4, READ_CACHE_SEARCH_SHARE = 32 };

struct read_cache;

/* An order in the snapshot whose applied index is `index`. `hash` is hash_xxh64(id). */
struct read_cache_key {
    struct bytes id;
    uint64_t hash;
    uint64_t index;
    enum read_cache_use use;
};

struct read_cache *read_cache_open(uint64_t by_id_bytes, uint64_t search_bytes);
void read_cache_close(struct read_cache *cache);

/* Announces that snapshots from `index` on may have another record of the order, or none. Must be
 * called before the change is written. `index` never decreases. Thread: state. */
void read_cache_changes(struct read_cache *cache, uint64_t hash, uint64_t index);

/* Appends the record to `out`. Returns false if it is not cached, or may be another than that of
 * the snapshot. */
bool read_cache_get(struct read_cache *cache, const struct read_cache_key *key, struct buf *out);
/* Offers the record that was read from the snapshot. */
void read_cache_put(struct read_cache *cache, const struct read_cache_key *key,
                    struct bytes record);

#endif
