/*
 * read_job: one read. It has a function that runs on a reader thread (readers.h), and a function
 * that the loop calls afterwards. Before that, it may wait for a read point (engine/engine.h), and
 * for the watermark to reach an event.
 *
 * Limits: QO_READS_QUEUED_MAX jobs, node_reads_bytes_max() bytes of requests. Jobs that wait for
 * the watermark can use half of each, so that other reads have the other half. Above a limit, a
 * request fails with `overloaded`.
 *
 * Thread: loop, except `run`.
 */
#ifndef SERVER_REQUESTS_READ_JOB_H
#define SERVER_REQUESTS_READ_JOB_H

#include <stdatomic.h>

#include "common/arena.h"
#include "node.h"
#include "requests/request.h"

struct principal;
struct reading;

struct read_job {
    struct engine_read read; /* Must be the first field: the engine returns a pointer to it. */
    /* Called on a reader: writes the answer to `out`. May use only the job and its reading. */
    void (*run)(struct reading *reading);
    /* Called on the loop after `run`. Owns the job until it calls read_job_free(). If the job's
     * request is no longer awaited, the job may be dropped instead, before or after `run`. */
    void (*done)(struct node *node, struct read_job *job);
    void *context; /* For `run` and `done`. */

    struct request *request; /* The request to answer, or NULL. Not used on the reader. */
    /* The authenticated client (guard.h). The read may see only the machines to which this client
     * has access. If NULL, it may see all machines. */
    const struct principal *principal;
    /* A subscription's principal while access control is off. Events still name their owners then,
     * so that the streams of owners skip none. */
    const struct principal *unchecked;
    /* This is a local read, and the node is still catching up after a restart. So data that is not
     * found may exist nevertheless. */
    bool may_lack_entries;
    bool is_bulk; /* One of many jobs in a row without a request, so other jobs go first. */
    bool is_scan; /* A job without a request that must not delay lookups. */
    /* Set by readers.c: where the job runs, and whether it was a long scan. */
    uint8_t pool;
    bool took_long;
    _Atomic bool is_abandoned; /* See readers_abandon(). */
    uint32_t connection_queue;
    uint64_t min_seq; /* The job waits until the store has this event. */
    int64_t until_us; /* At this time it runs without that event. */

    /* An order.get of the current state, which is by far the most common read. `message` then has
     * only the id, and `wire` is neither initialised nor used. `wire` is large, and writing it
     * would move its cache lines between the loop and a reader for every request. */
    bool is_plain_get;
    uint32_t msgid; /* Replaces `wire.msgid` if `is_plain_get` is set. */

    struct buf message; /* If not empty, the reader decodes `wire` from it. */
    struct arena arena; /* Holds the strings of `wire`, and `context`. */
    size_t bytes;
    struct buf out; /* A whole response or notification. */
    struct list_link link;
    struct wire_request wire; /* Must be the last field: see take_job() in read_job.c. */
};

/* Removes and returns the first job of a list, or NULL. Jobs move between threads, so they are
 * rarely in the processor's cache. This function therefore prefetches the buffers of the next job,
 * and the job after that. Thread: the owner of the list. */
struct read_job *read_job_pop(struct list *jobs);

struct read_jobs *read_jobs_open(void);

/* Returns a job with empty buffers. `bytes` is the size of the request's data that the caller will
 * store in the job. `request` may be NULL. If a limit is reached, rejects and releases the request,
 * and returns NULL. */
struct read_job *read_job_new(struct node *node, struct request *request, size_t bytes);
/* Like read_job_new(), for a job that has a copy of the whole request. */
struct read_job *read_job_copy(struct node *node, struct request *request,
                               const struct wire_request *wire);
void read_job_free(struct node *node, struct read_job *job);
/* Frees the job and releases its request, which may have been answered or not. */
void read_job_drop(struct node *node, struct read_job *job);
/* Answers the request with `out`, and drops the job. */
void read_job_answer(struct node *node, struct read_job *job);

/* Starts a job that has a request, once the store has `min_seq` and the client's rights allow it.
 * For a linearizable read, call engine_read() instead, which leads here. */
void read_job_start(struct node *node, struct read_job *job);
/* Starts a job as a local read, or else as a linearizable one. */
void read_job_dispatch(struct node *node, struct read_job *job, bool is_local);
/* Called when the watermark has moved. */
void read_jobs_progress(struct node *node);

#endif
