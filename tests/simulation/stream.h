/*
 * stream: a simulated client that sends writes to the leader at a fixed rate, without waiting for
 * the answers to earlier ones. It keeps the leader continuously busy. The other clients cannot do
 * that, because each sends only one request at a time. Thread: the simulator has only one.
 */
#ifndef SIMULATION_STREAM_H
#define SIMULATION_STREAM_H

#include <stdbool.h>
#include <stdint.h>

#include "server.h"

/* Sends `count` writes, one every `every_us`, but pauses while `open_max` writes have no answer.
 * Call it at most once in a simulation run. */
void stream_start(unsigned count, int64_t every_us, unsigned open_max);
/* Returns whether all writes are answered. */
bool stream_done(void);
/* Returns how long the oldest unanswered write has waited. */
int64_t stream_waiting_us(void);

/* Called by clients_answer() with the answer to a write of the stream. Sends the write again unless
 * the answer shows that the state machine has accepted or rejected it. */
void stream_answered(const struct request *request, const struct answer *answer);

#endif
