/*
 * timers: the leader finds time-outs that are due and proposes them. When the entry is executed,
 * each time-out is checked again (COMMAND_TIMER).
 *
 * Every QO_TIMER_SCAN_MS, a background thread (consensus/host.h) scans the deadlines in the store.
 * The scan does not run on the reader threads, so that reads of clients never delay a timer. A scan
 * starts where the last one ended, because before that position RocksDB would have to skip the
 * tombstones of fired deadlines. A scan finds at most QO_TIMERS_PER_ENTRY_MAX timers, so that
 * clients' commands still fit into entries. The next scan waits until these timers are executed, so
 * that none is proposed twice.
 *
 * A reign is the time from one change of leadership to the next.
 *
 * No deadline is missed:
 * - The first scan of a reign starts at the first deadline of the store, after this node has
 *   executed all entries of earlier leaders.
 * - The next scan starts at a later deadline only if the timers that the last one found have been
 *   executed. It is not enough that they were proposed.
 * - No scan starts at a deadline after the time of an entry that has not been executed yet, because
 *   that entry may set a deadline shortly after its own time.
 *
 * Thread: loop.
 */
#ifndef ENGINE_TIMERS_H
#define ENGINE_TIMERS_H

#include "engine/engine.h"

struct timers *timers_open(void);
void timers_tick(struct engine *engine);
/* Called when a reign begins or ends. When it begins, the log has delivered all entries of earlier
 * leaders. */
void timers_leadership(struct engine *engine);

#endif
