/*
 * limiter: RocksDB's rate limiter for flushes and compactions, with a watchdog.
 *
 * The watchdog works around a lost wake-up in RocksDB (its issue 11742). Of the threads that wait
 * for bytes, only one has a timer. If another thread grants the request of this one, it leaves
 * without waking the rest. They then wait for the next request, which may never come: writes stop,
 * or closing the database hangs. So the watchdog makes a request every LIMITER_WATCH_MS, which
 * takes 2 % of the rate. This request can miss its wake-up too, so two threads take turns. Builds
 * with RocksDB 9 or later have no watchdog.
 *
 * Thread: any. The watchdog has its own.
 */
#ifndef STORE_ROCKS_LIMITER_H
#define STORE_ROCKS_LIMITER_H

#include <rocksdb/c.h>

enum { LIMITER_WATCH_MS = 100 };

struct limiter;

/* Creates a limiter, and sets it in the options of a database. A rate of 0 selects the default. */
struct limiter *limiter_open(rocksdb_options_t *options, uint64_t bytes_per_s);
/* Call it after closing the database, which waits for its compactions. */
void limiter_close(struct limiter *limiter);

#if QO_ROCKSDB_MAJOR < 9
/* Waits for the bytes of one refill, like a thread of RocksDB. A smaller request could be granted
 * without a look at the waiting ones. */
void limiter_request_refill(struct limiter *limiter);
#endif

#endif
