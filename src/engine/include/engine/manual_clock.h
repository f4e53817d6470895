/*
 * manual_clock: a time for the log that moves only on request, for a node that tests use.
 *
 * An advance moves the time from one *stop* to the next. A stop is a time at which a *mechanism*
 * (timeouts, forgetting, retention, leases of consumers) may have work. At each stop, all
 * mechanisms run until none proposes a command. So each command has the time at which it was due.
 *
 * Only the time of entries is affected. Limits of requests and Raft's timers count real time.
 *
 * Thread: loop.
 */
#ifndef ENGINE_MANUAL_CLOCK_H
#define ENGINE_MANUAL_CLOCK_H

#include "engine/engine.h"

/* Stops the log's time at `time`. Call it before engine_start(), and only in a cluster of one. */
void manual_clock_open(struct engine *engine, int64_t time);

/* Begins an advance to `target`, which must not be before engine_time(). Abandons the previous
 * advance if it has not ended. */
void manual_clock_begin(struct engine *engine, int64_t target);

/* Continues the advance. Call it in each turn, before engine_turn(). Returns true once an entry
 * with the time `target` was executed and no work is due. */
bool manual_clock_continue(struct engine *engine);

/* Returns the number of timeouts that were executed since manual_clock_begin(). */
uint64_t manual_clock_fired(const struct engine *engine);

#endif
