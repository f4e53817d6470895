/*
 * pool: the connections that the gateway's own requests reuse.
 *
 * After a timeout, libcurl keeps an HTTP/2 connection, and has no option to close it. The other
 * connections to that host have often died with it. So a timeout retires the whole pool: later
 * requests get a new one, and requests in progress finish undisturbed on the old one. Each receiver
 * has its own pool, so the connections to other receivers stay open.
 *
 * `*current` is the receiver's pool, or NULL until a request needs one.
 *
 * Thread: any, but only one for each receiver.
 */
#ifndef GATE_HTTP_POOL_H
#define GATE_HTTP_POOL_H

#include <curl/curl.h>
#include <stdint.h>

struct pool;

/* Makes the next request of `curl` use the current pool. Returns that pool. */
struct pool *pool_attach(struct pool **current, CURL *curl);
/* Call this when the request has ended with `code`, and `curl` is in no multi handle. */
void pool_detach(struct pool **current, struct pool *used, CURL *curl, CURLcode code);
/* Returns an upper bound of the idle connections. `current` may be NULL. */
uint64_t pool_estimate_idle(const struct pool *current);
/* Clears `*current`. Its connections close when its last request has ended. */
void pool_retire(struct pool **current);

#endif
