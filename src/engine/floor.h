/*
 * floor: raises the level of a cluster from an older release to LEVEL_FLOOR (common/level.h).
 *
 * The level rises through a log entry, after the old release's entries. It cannot rise when the
 * store opens, because the members have executed different parts of the log by then.
 *
 * Until then, Raft ignores the members that do not support the floor. Otherwise they could commit
 * the entry of a single upgraded member, and would all exit. So the step needs a majority of
 * upgraded members, but not all of them: a dead host cannot be removed below the floor.
 *
 * Thread: loop.
 */
#ifndef ENGINE_FLOOR_H
#define ENGINE_FLOOR_H

#include "engine/engine.h"

/* Proposes the step if it is due. Called when this node becomes the leader. */
void floor_propose(struct engine *engine);

/* The callback `lowest_peer_level` of struct consensus_client. */
uint8_t floor_lowest_peer_level(void *context);

/* Logs why this member is still below the floor. */
void floor_tick(struct engine *engine);

#endif
