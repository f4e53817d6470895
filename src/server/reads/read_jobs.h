/*
 * read_jobs: answers read requests on a reader thread, each from one view (a snapshot) of the
 * store.
 *
 * Thread: reader. Each function can be the `run` function of a read_job (readers.h), and uses only
 * the job, the store and the view.
 */
#ifndef SERVER_READS_READ_JOBS_H
#define SERVER_READS_READ_JOBS_H

#include "readers.h"

/* Decodes the request in job->message, and writes the response to job->out. The request is valid,
 * because the loop thread has already decoded it once. This function handles all methods that read
 * the store, except feed.*. It also finds the orders that the parameter `match` of an order.forget
 * selects. */
void read_job_method(struct read_job *job, struct store *store, struct store_view *view);

/* Handles feed.read with the parameters in job->wire, whose `from_seq` must be set. Writes the
 * response to job->out, and sets the job's next_seq, high_seq and events_count. */
void read_job_feed(struct read_job *job, struct store *store, struct store_view *view);

/* Writes a notification to job->out that contains the next events of a subscription, at most
 * job->wire.limit of them. If these events were removed, the notification has the error instead,
 * and job->lost is set. */
void read_job_feed_events(struct read_job *job, struct store *store, struct store_view *view);

#endif
