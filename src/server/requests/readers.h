/*
 * readers: a small pool of threads that answer reads on snapshots while the state thread executes
 * entries.
 *
 * A reader takes up to QO_READ_CHUNK_MAX jobs (read_job.h) at a time, and runs them all on one view
 * (a snapshot) of the store. It creates the view after these jobs were submitted, so each job sees
 * all entries that were applied before its submission.
 *
 * Jobs wait in one of three queues. The first is for sessions (client connections) with up to
 * QO_READS_FEW pending requests, and the second for sessions with more. The third is for requests
 * that other nodes forwarded, because this node does not know their clients. Readers serve the
 * queues in turn, so a client with thousands of slow reads does not delay the others.
 *
 * The queues and the list of finished jobs are under one lock, which is held for a few
 * instructions.
 *
 * Limit: readers pause while QO_READ_ANSWERS_BYTES_MAX bytes of answers wait for the loop.
 *
 * Thread: loop.
 */
#ifndef SERVER_REQUESTS_READERS_H
#define SERVER_REQUESTS_READERS_H

#include "requests/read_job.h"

struct readers *readers_start(struct node *node);

/* Queues a job. It starts after the next readers_flush(). */
void readers_submit(struct node *node, struct read_job *job);
/* Passes the jobs of this loop iteration to the readers. */
void readers_flush(struct node *node);
/* Drops queued jobs whose client no longer waits, so that they do not delay others. Called on every
 * tick. */
void readers_expire(struct node *node);

#endif
