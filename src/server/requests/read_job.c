/* See read_job.h. Thread: loop. */
#include "requests/read_job.h"

#include <stddef.h>
#include <string.h>

#include "common/assert.h"
#include "common/limits.h"
#include "common/thread.h"
#include "requests/guard.h"
#include "requests/readers.h"
#include "requests/wait.h"
#include "store/principals.h"

/* The pooled jobs that keep buffers. Derived: their small buffers take at most 48 MiB. */
enum { POOL_BUFFERED_MAX = 4096 };

struct read_jobs {
    struct list pool;
    uint32_t count;         /* Jobs in use, that is, not in `pool`. */
    uint64_t bytes;         /* Size of their requests. */
    uint64_t waiting_bytes; /* The part of `bytes` that waits for the watermark. */
    uint64_t waiting_seq;   /* No waiting job needs a lower seq. */
};

struct read_jobs *
read_jobs_open(void)
{
    return mem_zalloc(sizeof(struct read_jobs));
}

struct read_job *
read_job_pop(struct list *jobs)
{
    enum { CACHE_LINE = 64 };
    struct read_job *job = LIST_ITEM(list_pop(jobs), struct read_job, link);
    const struct read_job *next = LIST_ITEM(jobs->first, struct read_job, link);
    if (next != NULL && next->link.next != NULL) {
        const char *later = (const char *)LIST_ITEM(next->link.next, struct read_job, link);
        __builtin_prefetch(next->message.data);
        __builtin_prefetch(next->request);
        for (size_t at = 0; at < offsetof(struct read_job, wire); at += CACHE_LINE) {
            __builtin_prefetch(later + at);
            if (at < next->out.capacity) {
                __builtin_prefetch(next->out.data + at);
            }
        }
        __builtin_prefetch(later + offsetof(struct read_job, link));
    }
    return job;
}

/* Like read_job_new(), but leaves `wire` undefined. */
static struct read_job *
take_job(struct node *node, struct request *request, size_t bytes)
{
    struct read_jobs *jobs = node->read_jobs;
    QO_PRE(thread_is(THREAD_LOOP) && jobs->count <= QO_READS_QUEUED_MAX);
    if (jobs->count == QO_READS_QUEUED_MAX || jobs->bytes + bytes > node_reads_bytes_max(node)) {
        if (request != NULL) {
            request_refuse_for_now(node, request, QO_OVERLOADED);
        }
        return NULL;
    }
    jobs->count++;
    jobs->bytes += bytes;
    struct read_job *job = read_job_pop(&jobs->pool);
    job = job != NULL ? job : mem_zalloc(sizeof *job);
    struct buf message = job->message;
    struct buf out = job->out;
    struct arena arena = job->arena;
    memset(job, 0, offsetof(struct read_job, wire));
    job->read.request = request == NULL ? NULL : &request->core;
    job->request = request;
    job->until_us = WAIT_FOREVER;
    job->message = message;
    job->arena = arena;
    job->bytes = bytes;
    job->out = out;
    return job;
}

struct read_job *
read_job_new(struct node *node, struct request *request, size_t bytes)
{
    struct read_job *job = take_job(node, request, bytes);
    if (job != NULL) {
        job->wire = (struct wire_request){0};
    }
    return job;
}

struct read_job *
read_job_copy(struct node *node, struct request *request, const struct wire_request *wire)
{
    bool is_plain_get =
        wire->method == WIRE_ORDER_GET && !wire->has_as_of && wire->owner.data == NULL;
    struct read_job *job =
        (is_plain_get ? take_job : read_job_new)(node, request, wire->encoded.size);
    if (job != NULL) {
        struct bytes kept = is_plain_get ? wire->id : wire->encoded;
        buf_append(&job->message, kept.data, kept.size);
        job->is_plain_get = is_plain_get;
        job->msgid = wire->msgid;
        job->min_seq = wire->has_min_seq ? wire->min_seq : 0;
    }
    return job;
}

void
read_job_free(struct node *node, struct read_job *job)
{
    struct read_jobs *jobs = node->read_jobs;
    QO_PRE(jobs->count > 0 && jobs->bytes >= job->bytes);
    jobs->count--;
    jobs->bytes -= job->bytes;
    principal_release(job->principal);
    principal_release(job->unchecked);
    job->principal = job->unchecked = NULL;
    arena_reset(&job->arena);
    buf_clear(&job->message);
    buf_clear(&job->out);
    /* Pooled jobs keep their buffers only up to a limit, so that one large answer does not hold
     * memory forever. The limit is lower if the pool already has many jobs, as after a burst. */
    size_t small = jobs->pool.count < POOL_BUFFERED_MAX ? QO_SMALL_ANSWER_MAX : 0;
    if (job->out.capacity > (jobs->pool.count < QO_READ_CHUNK_MAX ? QO_FEED_CHUNK_BYTES : small)) {
        buf_free(&job->out);
    }
    if (job->message.capacity > small) {
        buf_free(&job->message);
    }
    if (arena_capacity(&job->arena) > small) {
        arena_free(&job->arena);
    }
    list_prepend(&jobs->pool, &job->link);
}

void
read_job_drop(struct node *node, struct read_job *job)
{
    QO_PRE(job->request != NULL);
    job->request->core.answered = true;
    request_release(node, job->request);
    read_job_free(node, job);
}

void
read_job_answer(struct node *node, struct read_job *job)
{
    request_answer(node, job->request, buf_bytes(&job->out));
    read_job_drop(node, job);
}

/* -- Waiting for the watermark ----------------------------------------------------------------- */

static void
resume_job(struct node *node, struct request *request)
{
    struct read_job *job = request->wait.context;
    node->read_jobs->waiting_bytes -= job->bytes;
    read_job_start(node, job);
}

static const struct wait_kind watermark = {.resume = resume_job};

static void
park_job(struct node *node, struct read_job *job)
{
    struct read_jobs *jobs = node->read_jobs;
    struct wait_queue *queue = wait_queue_of(node, &watermark, BYTES_NONE);
    if (queue->requests.count == QO_READS_QUEUED_MAX / 2 ||
        jobs->waiting_bytes + job->bytes > node_reads_bytes_max(node) / 2) {
        request_fail_for_now(node, job->request, QO_OVERLOADED);
        read_job_drop(node, job);
        return;
    }
    if (queue->requests.count == 0 || job->min_seq < jobs->waiting_seq) {
        jobs->waiting_seq = job->min_seq;
    }
    /* Thousands of jobs may wait, and each may have the buffer of an earlier, large answer. */
    if (job->out.capacity > QO_SMALL_ANSWER_MAX) {
        buf_free(&job->out);
    }
    jobs->waiting_bytes += job->bytes;
    job->request->wait.context = job;
    engine_enter(node->engine, &job->request->core, STAGE_EXECUTION);
    wait_park(queue, job->request, job->until_us);
}

static void
run_or_submit(struct node *node, struct read_job *job)
{
    /* A parked job resumes after this iteration's answers to other members were sent. */
    bool was_parked = job->request->wait.context == job;
    if (!was_parked && readers_run_here(node, job)) {
        job->done(node, job);
    } else {
        readers_submit(node, job);
    }
}

void
read_job_start(struct node *node, struct read_job *job)
{
    if (!request_awaited(node, job->request)) {
        read_job_drop(node, job);
    } else if (job->min_seq > node->view->seq && node_now_us(node) < job->until_us) {
        park_job(node, job);
    } else if (guard_admits_read(node, job)) {
        run_or_submit(node, job);
    }
}

void
read_job_dispatch(struct node *node, struct read_job *job, bool is_local)
{
    if (is_local) {
        job->may_lack_entries = consensus_may_lack_entries(node->consensus);
        read_job_start(node, job);
    } else {
        engine_read(node->engine, &job->read);
    }
}

void
read_jobs_progress(struct node *node)
{
    if (node->read_jobs->waiting_seq <= node->view->seq) {
        wait_each_queue(node, &watermark, wait_wake);
    }
}
