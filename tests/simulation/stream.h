/*
 * stream: writes that go to the leader at a fixed rate, without waiting for the answers to earlier
 * ones. Other clients send one request at a time, so they often leave moments without a pending
 * write. Thread: the simulator has only one.
 */
#ifndef SIMULATION_STREAM_H
#define SIMULATION_STREAM_H

#include <stdbool.h>
#include <stdint.h>

#include "server.h"

/* Sends `count` writes, one every `every_us`, but pauses while `open_max` writes have no answer. It
 * may be called only once for each seed. */
void stream_start(unsigned count, int64_t every_us, unsigned open_max);
/* Returns whether all writes are answered. */
bool stream_done(void);
/* Returns how long the oldest unanswered write has waited. */
int64_t stream_waiting_us(void);

/* Called by clients_answer() with the answer to a write of the stream. Sends the write again unless
 * the state machine has decided it. */
void stream_answered(const struct request *request, const struct answer *answer);

#endif
