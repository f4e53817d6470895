/*
 * cache: records of recently used orders, encoded as in the store. Besides records, the cache
 * stores pages, which contain hashes of an order's older request ids (pages.h). The key of a record
 * is the order's id. The key of a page is that id followed by one more byte.
 *
 * The cache also holds the changes of the log entry that is being executed, which the store does
 * not have yet: it contains the newest record of every order that the entry wrote. These records
 * cannot get lost, for two reasons. First, records are only evicted by cache_trim(), which is
 * called after the changes are written to the store. Second, the node ends if this write fails.
 * Since nothing is evicted during an entry, the cache may exceed its limit by the records that one
 * entry uses, whose total size is bounded. In addition, cache_trim() tolerates a small excess.
 *
 * Eviction uses the CLOCK algorithm, with a counter in each record. The clock hand moves through
 * the table. It lowers the counter of each record, or removes the record if the counter is 0. Each
 * log entry that uses a record raises the record's counter, up to 3. Therefore, frequently used
 * records stay in the cache even when many other records are used once. Evictions affect only
 * speed, never the result of a command.
 *
 * Thread: state. Memory: one allocation for each order, reused when its record changes. A record
 * from cache_get() is valid until the next cache_put() or cache_drop() of the same order, or the
 * next cache_trim().
 */
#ifndef APPLY_CACHE_H
#define APPLY_CACHE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

struct cache;

enum { CACHE_KEY_MAX = QO_ID_MAX + 1 };

struct cache *cache_open(uint64_t bytes_max);
void cache_close(struct cache *cache);

/* `hash` is hash_xxh64(id) in all calls. Returns false if the record is not in the cache; the store
 * may have it. */
bool cache_get(struct cache *cache, struct bytes id, uint64_t hash, struct bytes *record_out);
/* These functions prefetch the memory that cache_get() will read, without waiting for it. With
 * millions of orders, this memory is rarely in the CPU caches. cache_expect() prefetches the bucket
 * of the hash table. cache_expect_record() reads this bucket and prefetches the record, so call it
 * some time after cache_expect(). */
void cache_expect(const struct cache *cache, uint64_t hash);
void cache_expect_record(const struct cache *cache, uint64_t hash);
/* Copies the record, and replaces the previous one. */
void cache_put(struct cache *cache, struct bytes id, uint64_t hash, struct bytes record);
/* Removes the record of a deleted order, if the cache has it. */
void cache_drop(struct cache *cache, struct bytes id, uint64_t hash);
/* Evicts records until the cache is within its limit. One call examines about QO_CACHE_TRIM_STEPS
 * records and buckets, so that it is short even for a large cache. After that, it continues only
 * while the cache exceeds its limit by more than the fraction 1 / QO_CACHE_OVER_SHARE. Call it only
 * when all records have been written to the store. */
void cache_trim(struct cache *cache);

/* Reports whether the cache has reached its limit. */
bool cache_full(const struct cache *cache);
uint64_t cache_bytes(const struct cache *cache); /* Current size, including the table. */
uint64_t cache_bytes_max(const struct cache *cache);
uint64_t cache_count(const struct cache *cache);
/* Estimates how many orders fit in the empty cache, assuming about 200 bytes for each. */
uint64_t cache_usual_count(const struct cache *cache);

#endif
