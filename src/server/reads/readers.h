/*
 * readers: a small pool of threads that answer reads on snapshots while the state thread executes
 * entries.
 *
 * A job is one read: a function that runs on a reader thread, and a function that the loop calls
 * afterwards. A reader takes up to QO_READ_CHUNK_MAX jobs at a time, and runs them all on one view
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
 * Limits: QO_READS_QUEUED_MAX jobs, QO_READS_BYTES_MAX bytes of requests. Readers pause while
 * QO_READ_ANSWERS_BYTES_MAX bytes of answers wait for the loop.
 *
 * Thread: loop, except `run`, which is called on a reader.
 */
#ifndef SERVER_READS_READERS_H
#define SERVER_READS_READERS_H

#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

#include "common/arena.h"
#include "common/bytes.h"
#include "request.h"
#include "store/store.h"

struct principal;
struct readers;

struct read_job {
    struct engine_read read; /* Must be the first field: see read_job_of(). */
    /* Called on a reader: reads from the view and writes the answer to `out`. May use only the job,
     * the view and the store. */
    void (*run)(struct read_job *job, struct store *store, struct store_view *view);
    /* Called on the loop after `run`. Owns the job until it calls readers_free_job(). */
    void (*done)(struct node *node, struct read_job *job);

    struct request *request; /* The request to answer, or NULL. Not used on the reader. */
    /* The authenticated client (access/guard.h). The read may see only the machines to which this
     * client has access. If NULL, it may see all machines. */
    const struct principal *principal;
    /* This is a local read, and the node is still catching up after a restart. So data that is not
     * found may exist nevertheless. */
    bool may_lack_entries;
    void *context; /* For use by the code that submitted the job. */
    struct wire_request wire;
    struct arena arena; /* Holds the strings of `wire`. */
    struct buf message; /* A copy of the client's message. */
    struct buf out;     /* A whole response or notification. */

    /* Results of the methods feed.* */
    uint64_t next_seq, high_seq;
    bool lost; /* The events were removed: `out` has the error. */
    uint32_t events_count;
    /* For order.forget, which first searches for the orders to erase. If `failed` is set, `out` is
     * an error. Otherwise `out` has the ids of one page of these orders, each written with
     * buf_put_bytes8(). */
    bool failed;
    struct bytes cursor; /* The position of the next page, in the arena; BYTES_NONE at the end. */
    /* For machine.put, whose definition is compiled on a reader. */
    bool compiled;
    struct buf warnings; /* Encoded for the answer; empty if there were no warnings. */

    struct read_job *next;
};

struct readers *readers_start(struct node *node, uv_loop_t *loop, struct store *store);

static inline struct read_job *
read_job_of(struct engine_read *read)
{
    return (struct read_job *)read;
}

/* Returns a job with empty buffers. `bytes` is the size of the request's data that the caller will
 * store in the job; it counts towards QO_READS_BYTES_MAX. `request` may be NULL. If a limit is
 * reached, answers the request with `overloaded`, releases it and returns NULL. */
struct read_job *readers_new_job(struct node *node, struct request *request, size_t bytes);
void readers_free_job(struct node *node, struct read_job *job);
/* Frees the job and releases its request, which may have been answered or not. */
void readers_drop_job(struct node *node, struct read_job *job);

/* Queues a job. It starts after the next readers_flush(). */
void readers_submit(struct node *node, struct read_job *job);
/* Passes the jobs of this loop iteration to the readers. */
void readers_flush(struct node *node);
/* Drops queued jobs whose client no longer waits, so that they do not delay others. Called on every
 * tick. */
void readers_expire(struct node *node);

#endif
