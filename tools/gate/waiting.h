/*
 * waiting: a pool of libquorder clients for long polls. A long poll is a call with `wait_ms`: the
 * node answers it only when orders or events are available, or when the time is up. Each token has
 * its own pool (callers.h), and one more serves the calls without a token.
 *
 * A node limits the pending requests of a connection, so thousands of concurrent long polls need
 * several connections. Clients are opened when they are needed.
 *
 * Thread: any, unless stated otherwise.
 */
#ifndef GATE_WAITING_H
#define GATE_WAITING_H

#include "quorder.h"

struct waiting;
struct waiting_client;

/* Copies `options`. */
struct waiting *waiting_new(const struct qo_options *options);

/* Sets `*client_out` to a client with room for one more call. After the call, pass the returned
 * value to waiting_release(). Returns NULL and sets `*client_out` to NULL if the pool is full, no
 * client can be opened, or the gateway is stopping. */
struct waiting_client *waiting_acquire(struct waiting *waiting, struct qo_client **client_out);
void waiting_release(struct waiting *waiting, struct waiting_client *client);

/* Ends all calls. Thread: main. */
void waiting_end(struct waiting *waiting);
void waiting_free(struct waiting *waiting);

#endif
