/*
 * slots: starts and ends the operations (ops, see op.h) of a benchmark run.
 *
 * A connection has `options->outstanding` slots. Each slot holds one op at a time. There is never
 * more than one request in flight for an order, so that each answer can be checked against the
 * previous answer for the same order.
 *
 * In the shop workload (shop.h), a slot plays the steps of one life after the other. At the end of
 * a run, it completes the life that it has begun.
 *
 * Thread: main.
 */
#ifndef BENCH_SLOTS_H
#define BENCH_SLOTS_H

#include "state.h"

/* Appends a slot to the queue of free slots. The queue is used only if ops start at a fixed rate
 * (load.h). */
void slot_queue(struct load *load, const struct connection *connection, const struct slot *slot);
/* Starts a new op, which was due at `intended_ns`, in a free slot. */
void slot_start(struct load *load, struct connection *connection, struct slot *slot,
                uint64_t intended_ns);
/* At the end of a run with a fixed rate, starts the queued slots that are in the middle of a life.
 */
void slots_complete_lives(struct load *load);
/* Appends the request of the slot to the output of its connection. */
void slot_send(struct load *load, struct connection *connection, struct slot *slot);
void slot_send_later(struct load *load, struct connection *connection, struct slot *slot,
                     uint64_t delay_ms);
/* Ends the op and frees the slot. In a closed loop (load.h), the next op starts immediately. */
void slot_finish(struct load *load, struct connection *connection, struct slot *slot);

#endif
