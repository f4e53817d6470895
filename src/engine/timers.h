/*
 * timers: the leader finds orders whose time-out is due, and proposes a command for each. A *timer*
 * is such a command (COMMAND_TIMER). When it is executed, the time-out is checked again.
 *
 * After each successful probe (outages.h), a background thread scans the deadlines in the store.
 * The scan does not run on the reader threads, so that reads by clients never delay a timer. A scan
 * normally starts where the last one ended, because before that position RocksDB would have to skip
 * the tombstones of fired deadlines. A scan finds at most QO_TIMERS_PER_ENTRY_MAX timers, so that
 * clients' commands still fit into entries. The next scan waits until these timers are executed, so
 * that none is proposed twice.
 *
 * A *reign* is a period during which this node is the leader without interruption.
 *
 * Three rules ensure that no deadline is missed:
 * - The first scan of a reign starts at the first deadline of the store, after this node has
 *   executed all entries of earlier leaders.
 * - The start position advances only when the timers that the last scan found have been executed.
 *   It is not enough that they were proposed.
 * - The start position never advances beyond the timestamp of an entry that has not been executed
 *   yet. That entry may set a deadline shortly after its timestamp, which scans would then miss.
 *
 * Thread: loop.
 */
#ifndef ENGINE_TIMERS_H
#define ENGINE_TIMERS_H

#include "engine/engine.h"

/* `paused` is borrowed until the process ends. */
struct timers *timers_open(const struct engine_paused *paused);
void timers_tick(struct engine *engine);
/* Fires the timeouts whose deadline is not after `horizon`, a time of writes_time(). */
void timers_allow(struct engine *engine, int64_t horizon);
/* Called when a reign begins or ends. When a reign begins, the engine must already have received
 * all entries of earlier leaders, although it may not have executed them yet. */
void timers_leadership(struct engine *engine);

#endif
