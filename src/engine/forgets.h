/*
 * forgets: completes order.forget, which erases the personal data of an order. The erasure cannot
 * be completed at once if the order has not reached a final state, or if it has more events than
 * one command can erase. The store lists such waiting orders (store/forget.h). The leader proposes
 * a COMMAND_FORGET for each waiting order that has reached a final state.
 *
 * Every QO_FORGET_SCAN_MS, a background thread (consensus/host.h) examines the next
 * QO_FORGET_LOOK_MAX waiting orders. After the last waiting order, it starts again with the first.
 * So an order is forgotten a few seconds after it ends, even if the leader has changed. A command
 * that comes too early or twice does no harm.
 *
 * The scan has two more jobs. It finds the rows of forgotten orders that retention
 * has removed; a COMMAND_FORGET deletes such a row. And after the upgrade from level 5, it finds
 * the amendments that have outlived their orders (struct store_repair).
 *
 * It also proposes the commands for the period `forget` of each machine (apply/forget_due.h).
 *
 * Thread: loop.
 */
#ifndef ENGINE_FORGETS_H
#define ENGINE_FORGETS_H

#include "engine/engine.h"

struct forgets *forgets_open(void);
/* Called on every tick. */
void forgets_tick(struct engine *engine);
/* Starts the next scan without delay, unless one is in progress. */
void forgets_scan_now(struct engine *engine);

#endif
