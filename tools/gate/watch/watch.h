/*
 * watch: streams the available amounts of resources as server-sent events, for product pages.
 *
 * A watch is one open request. For each of its names, it remembers the value that it sent last, and
 * sends the current one if that differs. So a slow client skips values, and needs no queue. The
 * values come from a shelf (shelf.h), which all watches of one token and kind share.
 *
 * Threads: watch_begin(), watch_free() and the callback of libmicrohttpd run on the thread of the
 * HTTP request. Values arrive on the thread of a libquorder client. The other functions run on the
 * main thread. One mutex protects all watches. It is taken before the lock of a loop, and a
 * thread never waits while holding it.
 */
#ifndef GATE_WATCH_WATCH_H
#define GATE_WATCH_WATCH_H

#include "gate.h"
#include "http/exchange.h"

struct watches *watches_new(struct gate *gate);
/* Starts the reads that are due, and sends keep-alive messages. Called every GATE_TICK_MS. */
void watches_tick(struct watches *watches);
/* Returns the numbers of open streams and of articles. Thread: any. */
void watches_count(struct watches *watches, uint32_t *streams_out, uint32_t *articles_out);
/* Ends all streams. Resumes their suspended connections, so that these can close. */
void watches_end(struct watches *watches);
/* Call it after the server has stopped and the clients are closed. */
void watches_free(struct watches *watches);

/* Begins a stream for the resources in `names`, a list that may have duplicates. */
enum MHD_Result watch_begin(struct exchange *exchange, const json_t *names);
/* Frees `exchange->watch`, which may be NULL. */
void watch_free(struct watch *watch);

#endif
