/*
 * announce: shows the broker's problem in the status of the consumer.
 *
 * A relay that waits for its broker takes no events, so the consumer would seem to have no worker.
 * It therefore sends takes with the `limit` 0, whose `actor` has the problem. consumer.list returns
 * them in `waiting`, and tools/ctl/consumers/reasons.c recognises them.
 */
#ifndef RELAY_ANNOUNCE_H
#define RELAY_ANNOUNCE_H

#include "common/limits.h"
#include "relay.h"

/* Writes "quorder-relay HOST:PID", and ": PROBLEM" unless `problem` is empty. Thread: any. */
void announce_actor(const char *problem, char actor_out[QO_ACTOR_MAX + 1]);

/* Call this at each tick. Does not block. Thread: main. */
void announce_problem(struct relay *relay);

#endif
