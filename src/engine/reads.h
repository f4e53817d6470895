/*
 * reads: delays reads until this node's store is recent enough to answer them.
 *
 * A linearizable read needs a read point: the log index that this node must have executed before
 * the read may run. One round of messages to the other members provides the read point for all
 * reads that arrived before the round started (consensus.h).
 *
 * Limit: ROUNDS_MAX rounds.
 *
 * Thread: loop.
 */
#ifndef ENGINE_READS_H
#define ENGINE_READS_H

#include "engine/engine.h"

/* Only one round at a time exchanges messages. Each of the other rounds waits either for its turn
 * to do so, or until this node has executed the log up to its read point. */
enum { ROUNDS_MAX = 4 };

/* Reads that share a read point. */
struct round {
    struct engine *engine;
    struct list reads; /* Empty if the round is unused, or if all its reads were dropped. */
    bool is_asking;    /* The consensus module has yet to report the read point. */
    uint64_t index;    /* The read point, or 0 until it is known. */
};

struct reads {
    struct list arrived; /* Linearizable reads that need the next round. */
    struct round rounds[ROUNDS_MAX];
};

/* Starts a round for the reads in `arrived`. Called at the end of each turn of the loop. */
void reads_flush(struct engine *engine);
/* Runs the reads whose read point has been reached. Called in each turn. */
void reads_progress(struct engine *engine);
/* Drops the reads that are no longer wanted. Called on every tick. */
void reads_expire(struct engine *engine);
/* Returns whether this node has executed the log up to the read point of a round whose reads have
 * not run yet. */
bool reads_may_begin(const struct engine *engine);
/* Returns whether any read waits for an entry that this node has not executed yet. */
bool reads_wait(const struct engine *engine);

#endif
