/*
 * reads: delays reads until this node's store is recent enough to answer them.
 *
 * A linearizable read needs a read point: the log index that this node must have executed before
 * the read may run. A read gets its read point when it arrives. It then waits until a round of
 * messages to the other members has confirmed the read point (consensus.h), and until the log is
 * executed up to it. Reads pass both steps in the order of their arrival.
 *
 * Limit: the lists are linked through the client's reads, so the client limits their length.
 *
 * Thread: loop.
 */
#ifndef ENGINE_READS_H
#define ENGINE_READS_H

#include "engine/engine.h"

struct reads {
    struct list unconfirmed;
    struct list confirmed; /* Reads that wait for the execution of their read point. */
};

/* Begins a round for the reads that need one. Called at the end of each turn of the loop. */
void reads_flush(struct engine *engine);
/* Runs the reads whose read point has been reached. Called in each turn. */
void reads_progress(struct engine *engine);
/* Drops the reads that are no longer wanted. Called on every tick. */
void reads_expire(struct engine *engine);
/* Returns whether reads_progress() has work to do. */
bool reads_may_begin(const struct engine *engine);
/* Returns whether any read waits for a round or for the execution of an entry. */
bool reads_wait(const struct engine *engine);

#endif
