/*
 * keeping: removes old data. The key `keep` in a definition sets how long the events and the
 * finished orders of its machine are retained. The leader finds data that is older than that and
 * proposes its removal (COMMAND_KEEP).
 *
 * Every QO_KEEP_EVERY_MS, a background thread (consensus/host.h) visits the machines whose
 * definition has `keep`. If a machine has old data, the leader deletes it with many small commands,
 * called removals, which it spreads over many entries (spread.h). Once these are executed, the
 * search continues. The leader's search reads the orders one by one, so its state thread finds them
 * in RocksDB's block cache, and a backlog occupies the disk with only one read at a time. Followers
 * search only for the metrics and keep.status (struct engine_retention).
 *
 * A removal ends before the first event that a consumer still needs, until that event has been due
 * for one more period, or KEEPING_WAIT_US_MAX. Only the leader's proposals depend on this.
 *
 * Removals make room, so they continue below the disk's reserve, until the disk is exhausted.
 *
 * Limit: QO_KEEP_REMOVALS_MAX removals for each search. Thread: loop.
 */
#ifndef ENGINE_KEEPING_H
#define ENGINE_KEEPING_H

#include "apply/entry.h"
#include "engine/engine.h"

#define KEEPING_WAIT_US_MAX (INT64_C(30) * 24 * 60 * 60 * 1000 * 1000)

struct keeping *keeping_open(void);
void keeping_tick(struct engine *engine);

/* Returns whether the next entry should contain a removal. */
bool keeping_removal_due(const struct engine *engine);
/* Returns whether the last search has found a removal that waits for forgets.h. */
bool keeping_awaits_erasure(const struct engine *engine);
/* Returns the removal for the entry that is being made. Call it only if keeping_removal_due(). The
 * result is valid until the next call. */
struct command keeping_next_removal(struct engine *engine);
/* Called when a removal has ended. `executed` is false if the removal was never proposed or its
 * outcome is unknown (own_done_fn in pending.h). */
void keeping_removal_executed(struct engine *engine, bool executed);
/* Called for each new entry, with the number of clients' operations in it. */
void keeping_operations_proposed(struct engine *engine, uint32_t operations);

#endif
