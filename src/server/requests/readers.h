/*
 * readers: threads that answer reads on snapshots while the state thread executes
 * entries.
 *
 * A reader takes up to QO_READ_CHUNK_MAX jobs (read_job.h) at a time, and runs them all on one view
 * (a snapshot) of the store. It creates the view after these jobs were submitted, so each job sees
 * all entries that were applied before its submission.
 *
 * A read cannot be interrupted, so reads of different lengths have separate pools of QO_READERS
 * threads:
 *
 *   lookups       Reads by key, and the node's own jobs.
 *   short scans   All other reads, such as lists and counts.
 *   long scans    The scans of a connection whose last one took more than QO_SCAN_SHORT_US, or
 *                 that has a scan in the second pool already.
 *
 * Each pool has two queues, which it serves in turn: one for connections with few jobs in the pool,
 * and one for connections with many. So a client with thousands of reads does not delay the others.
 * A forwarded request counts for the connection of its client (engine_queue_of()).
 *
 * The queues and the list of finished jobs are under one lock, which is held for a few
 * instructions, and for one pass over the queues after jobs were abandoned.
 *
 * Limit: readers pause while QO_READ_ANSWERS_BYTES_MAX bytes of answers wait for the loop.
 *
 * Thread: loop.
 */
#ifndef SERVER_REQUESTS_READERS_H
#define SERVER_REQUESTS_READERS_H

#include "requests/read_job.h"

struct readers *readers_start(struct node *node);

/* Runs the order.get of a cached order on the loop, which saves two wake-ups, and returns whether
 * it did. Tries QO_READ_CHUNK_MAX jobs in each loop iteration, so that bursts still use all cores.
 */
bool readers_run_here(struct node *node, struct read_job *job);
/* Queues a job. It starts after the next readers_flush(). */
void readers_submit(struct node *node, struct read_job *job);
/* Passes the jobs of this loop iteration to the readers. */
void readers_flush(struct node *node);
/* Prevents a submitted job from running, unless it has begun. Its `done` is still called if it has
 * no request. */
void readers_abandon(struct node *node, struct read_job *job);
/* Abandons the jobs whose client no longer waits, and removes abandoned jobs from the queues.
 * Called on every tick. */
void readers_expire(struct node *node);

#endif
