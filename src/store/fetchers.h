/*
 * fetchers: threads that help the state thread to read the orders of a log entry from the store.
 *
 * Within one call, RocksDB reads blocks one after the other, but a disk serves several parallel
 * reads almost as fast as a single one. So the state thread divides the orders into parts, which it
 * and the fetchers read in parallel. The state thread continues when all parts are read, and writes
 * nothing in the meantime. Therefore the records are the same as without fetchers.
 *
 * Thread: the state thread calls these functions. Memory: each fetcher has an arena for the records
 * that it has read in the last call.
 */
#ifndef STORE_FETCHERS_H
#define STORE_FETCHERS_H

#include <stdint.h>

#include "common/arena.h"
#include "rocks/rocks.h"
#include "store/store.h"

struct fetchers;

/* Starts `count` threads, 0 to QO_FETCHERS_MAX. */
struct fetchers *fetchers_open(struct rocks *rocks, uint32_t count);
void fetchers_close(struct fetchers *fetchers);

/* See store_get_orders(). Reads the first orders on the calling thread and measures the time. The
 * slower these reads are, the more fetchers it wakes for the remaining orders. */
uint32_t fetchers_read(struct fetchers *fetchers, const struct store_order_key *keys,
                       uint32_t count, struct arena *arena, struct bytes *records_out);

/* Returns how many of `available` fetchers to wake for `remaining` orders, if the first
 * QO_FETCH_SAMPLE_ORDERS orders took `sample_us`. */
uint32_t fetchers_needed(uint32_t available, int64_t sample_us, uint32_t remaining);

#endif
