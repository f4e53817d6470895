/*
 * load: sends operations (ops, see op.h) over many connections and measures them.
 *
 * One thread serves all connections with epoll. Each connection has `options->outstanding` slots. A
 * slot holds one op until the op's outcome is known. After a lost connection or a failover, the
 * slot sends the request again with the same request id. There is never more than one request in
 * flight for an order.
 *
 * Closed loop: a slot starts its next op as soon as the previous one is done.
 * Fixed rate: op k is due at start + k / rate, and starts in the slot that has been free for
 * longest. If no slot is free, the op waits. Latency counts from the time at which the op was due,
 * so a stall of the cluster also counts for the ops that could not start (no coordinated omission).
 *
 * Thread: main. Memory: allocated by load_open().
 */
#ifndef BENCH_LOAD_H
#define BENCH_LOAD_H

#include "run.h"

enum { CONNECTIONS_MAX = 1024 };

struct load;

/* Creates a load. Borrows `options`, `world` and `watch` until load_close(). There must be at least
 * two orders for each slot. */
struct load *load_open(const struct run_options *options, struct op_world *world,
                       struct watch *watch);
/* Performs one run: the warm-up, then the measured time. At the end, waits up to 60 s for the
 * requests that are still in flight. */
void load_run(struct load *load, struct run_result *result_out);
/* Abandons the ops that are still in flight (op_abandon()). */
void load_close(struct load *load);

#endif
