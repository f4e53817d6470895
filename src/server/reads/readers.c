/* See readers.h. A job is one read, and a chunk is a group of jobs that a reader runs on one
 * snapshot. Thread: loop, except that reader_main() and the functions that it calls run on the
 * readers. */
#include "readers.h"

#include <pthread.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/limits.h"
#include "common/thread.h"
#include "node.h"
#include "sessions/session.h"
#include "store/principals.h"

/* There are separate queues for sessions with few pending requests, for sessions with many, and for
 * requests that other nodes have forwarded. So one busy client does not delay the others. */
enum queue_kind { QUEUE_FEW, QUEUE_MANY, QUEUE_FORWARDED, QUEUES };

struct job_queue {
    struct read_job *first, **end;
    uint32_t count;
};

struct readers {
    struct node *node;
    struct store *store;
    uv_async_t wake_loop;
    pthread_t threads[QO_READERS];

    pthread_mutex_t lock; /* Protects the fields from here to `finished_bytes`. */
    pthread_cond_t work;
    struct job_queue queues[QUEUES];
    enum queue_kind last_served; /* The queue from which the last chunk was taken. */
    struct job_queue finished;
    uint64_t finished_bytes; /* Size of the answers in `finished`. */

    /* Used by the loop only: */
    struct job_queue submitted; /* Jobs that were submitted in this loop iteration. */
    struct read_job *pool;
    uint32_t pool_count;
    uint32_t jobs_count; /* Jobs in use, that is, not in `pool`. */
    uint64_t jobs_bytes; /* Size of their requests. */
};

static void
queue_init(struct job_queue *queue)
{
    *queue = (struct job_queue){.end = &queue->first};
}

static void
queue_add(struct job_queue *queue, struct read_job *job)
{
    QO_ASSERT((queue->count == 0) == (queue->first == NULL) && *queue->end == NULL);
    job->next = NULL;
    *queue->end = job;
    queue->end = &job->next;
    queue->count++;
}

/* Returns NULL if the queue is empty. */
static struct read_job *
queue_pop(struct job_queue *queue)
{
    struct read_job *job = queue->first;
    QO_ASSERT((queue->count == 0) == (job == NULL));
    if (job != NULL) {
        queue->first = job->next;
        queue->end = job->next != NULL ? queue->end : &queue->first;
        queue->count--;
    }
    return job;
}

/* Appends all jobs of `from` to `to`. */
static void
queue_move(struct job_queue *to, struct job_queue *from)
{
    if (from->first != NULL) {
        *to->end = from->first;
        to->end = from->end;
        to->count += from->count;
        queue_init(from);
    }
}

static uint32_t
queues_count(const struct job_queue queues[QUEUES])
{
    uint32_t count = 0;
    for (int queue_kind = 0; queue_kind < QUEUES; queue_kind++) {
        count += queues[queue_kind].count;
    }
    return count;
}

/* -- A reader ---------------------------------------------------------------------------------- */

/* Returns whether readers must pause until the loop has handled the finished jobs. */
static bool
loop_is_behind(const struct readers *readers)
{
    return readers->finished_bytes >= QO_READ_ANSWERS_BYTES_MAX;
}

/* Waits for jobs, then moves some from the next queue to `chunk`. It takes only its share of the
 * queue, so that the other readers have work too. Returns the kind of the queue. */
static enum queue_kind
wait_for_chunk(struct readers *readers, struct job_queue *chunk)
{
    queue_init(chunk);
    pthread_mutex_lock(&readers->lock);
    while (queues_count(readers->queues) == 0 || loop_is_behind(readers)) {
        pthread_cond_wait(&readers->work, &readers->lock);
    }
    enum queue_kind queue_kind = readers->last_served;
    do {
        queue_kind = (queue_kind + 1) % QUEUES;
    } while (readers->queues[queue_kind].count == 0);
    readers->last_served = queue_kind;
    struct job_queue *queue = &readers->queues[queue_kind];
    uint32_t share = queue->count / QO_READERS + 1;
    while (chunk->count < share && chunk->count < QO_READ_CHUNK_MAX && queue->count > 0) {
        queue_add(chunk, queue_pop(queue));
    }
    pthread_mutex_unlock(&readers->lock);
    QO_POST(chunk->count > 0 && chunk->count <= QO_READ_CHUNK_MAX);
    return queue_kind;
}

/* Puts the unfinished jobs of a chunk back at the front of their queue. */
static void
return_unfinished(struct readers *readers, enum queue_kind queue_kind, struct job_queue *rest)
{
    QO_PRE(rest->count > 0 && rest->count < QO_READ_CHUNK_MAX); /* At least one job has run. */
    pthread_mutex_lock(&readers->lock);
    queue_move(rest, &readers->queues[queue_kind]);
    queue_move(&readers->queues[queue_kind], rest);
    pthread_cond_broadcast(&readers->work);
    pthread_mutex_unlock(&readers->lock);
}

/* Passes finished jobs to the loop. Returns false if the reader should pause. */
static bool
pass_to_loop(struct readers *readers, struct job_queue *done, size_t bytes)
{
    if (done->first == NULL) {
        return true;
    }
    pthread_mutex_lock(&readers->lock);
    queue_move(&readers->finished, done);
    readers->finished_bytes += bytes;
    bool may_continue = !loop_is_behind(readers);
    pthread_mutex_unlock(&readers->lock);
    uv_async_send(&readers->wake_loop);
    return may_continue;
}

/* Runs the jobs of a chunk. Their answers go to the loop together at the end, or earlier whenever
 * they add up to QO_MESSAGE_MAX bytes. Stops early if the chunk takes too long or the loop cannot
 * keep up. */
static void
run_chunk(struct readers *readers, struct job_queue *chunk)
{
    struct job_queue done;
    size_t bytes = 0;
    queue_init(&done);
    int64_t begun_us = clock_monotonic_us();
    struct store_view *view = store_view_begin(readers->store);
    while (chunk->count > 0) {
        struct read_job *job = queue_pop(chunk);
        job->run(job, readers->store, view);
        queue_add(&done, job);
        bytes += job->out.size;
        if (bytes >= QO_MESSAGE_MAX) {
            bool may_continue = pass_to_loop(readers, &done, bytes);
            bytes = 0;
            if (!may_continue) {
                break;
            }
        }
        /* The clock is checked only after every eighth job, because that takes a noticeable time
         * compared with a fast job. */
        if (chunk->count % 8 == 0 &&
            clock_monotonic_us() - begun_us > (int64_t)QO_READ_CHUNK_MS * 1000) {
            break;
        }
    }
    store_view_end(view);
    (void)pass_to_loop(readers, &done, bytes);
}

static void *
reader_main(void *argument)
{
    struct readers *readers = argument;
    thread_declare(THREAD_READER, "qo-reader");
    for (;;) {
        struct job_queue chunk;
        enum queue_kind queue_kind = wait_for_chunk(readers, &chunk);
        run_chunk(readers, &chunk);
        if (chunk.count > 0) {
            return_unfinished(readers, queue_kind, &chunk);
        }
    }
    return NULL;
}

/* -- The loop ---------------------------------------------------------------------------------- */

static void
handle_finished_jobs(uv_async_t *async)
{
    struct readers *readers = async->data;
    struct job_queue done;
    struct read_job *job;
    QO_PRE(thread_is(THREAD_LOOP));
    queue_init(&done);
    pthread_mutex_lock(&readers->lock);
    queue_move(&done, &readers->finished);
    if (loop_is_behind(readers)) {
        pthread_cond_broadcast(&readers->work);
    }
    readers->finished_bytes = 0;
    pthread_mutex_unlock(&readers->lock);
    while ((job = queue_pop(&done)) != NULL) {
        job->done(readers->node, job);
    }
}

struct readers *
readers_start(struct node *node, uv_loop_t *loop, struct store *store)
{
    struct readers *readers = mem_zalloc(sizeof *readers);
    readers->node = node;
    readers->store = store;
    queue_init(&readers->finished);
    queue_init(&readers->submitted);
    for (int queue_kind = 0; queue_kind < QUEUES; queue_kind++) {
        queue_init(&readers->queues[queue_kind]);
    }
    pthread_mutex_init(&readers->lock, NULL);
    pthread_cond_init(&readers->work, NULL);
    int failed = uv_async_init(loop, &readers->wake_loop, handle_finished_jobs);
    QO_ASSERT(failed == 0);
    readers->wake_loop.data = readers;
    for (uint32_t i = 0; i < QO_READERS; i++) {
        failed = pthread_create(&readers->threads[i], NULL, reader_main, readers);
        QO_ASSERT(failed == 0);
    }
    return readers;
}

struct read_job *
readers_new_job(struct node *node, struct request *request, size_t bytes)
{
    struct readers *readers = node->readers;
    QO_PRE(thread_is(THREAD_LOOP));
    QO_ASSERT(readers->jobs_count <= QO_READS_QUEUED_MAX);
    if (readers->jobs_count == QO_READS_QUEUED_MAX ||
        readers->jobs_bytes + bytes > QO_READS_BYTES_MAX) {
        if (request != NULL) {
            request_refuse_for_now(node, request, QO_OVERLOADED);
        }
        return NULL;
    }
    readers->jobs_count++;
    readers->jobs_bytes += bytes;
    struct read_job *job = readers->pool;
    if (job == NULL) {
        job = mem_zalloc(sizeof *job);
    } else {
        readers->pool = job->next;
        readers->pool_count--;
    }
    struct arena arena = job->arena;
    struct buf message = job->message, out = job->out;
    *job = (struct read_job){.arena = arena, .message = message, .out = out, .request = request};
    job->read.request = request == NULL ? NULL : &request->core;
    job->read.bytes = bytes;
    return job;
}

void
readers_free_job(struct node *node, struct read_job *job)
{
    struct readers *readers = node->readers;
    QO_PRE(readers->jobs_count > 0 && readers->jobs_bytes >= job->read.bytes);
    readers->jobs_count--;
    principal_release(job->principal);
    job->principal = NULL;
    readers->jobs_bytes -= job->read.bytes;
    arena_reset(&job->arena);
    buf_clear(&job->message);
    buf_clear(&job->out);
    buf_free(&job->warnings);
    /* Pooled jobs keep their buffers only up to a limit, so that one large answer does not hold
     * memory forever. The limit is lower if the pool already has many jobs, as after a burst. */
    size_t keep =
        readers->pool_count < QO_READ_CHUNK_MAX ? QO_FEED_CHUNK_BYTES : QO_SMALL_ANSWER_MAX;
    if (job->out.capacity > keep) {
        buf_free(&job->out);
    }
    if (job->message.capacity > keep) {
        buf_free(&job->message);
    }
    if (arena_capacity(&job->arena) > keep) {
        arena_free(&job->arena);
    }
    job->next = readers->pool;
    readers->pool = job;
    readers->pool_count++;
}

void
readers_drop_job(struct node *node, struct read_job *job)
{
    QO_PRE(job->request != NULL);
    job->request->core.answered = true;
    request_release(node, job->request);
    readers_free_job(node, job);
}

void
readers_submit(struct node *node, struct read_job *job)
{
    QO_PRE(thread_is(THREAD_LOOP) && job->run != NULL && job->done != NULL);
    queue_add(&node->readers->submitted, job);
}

static enum queue_kind
queue_of_job(struct node *node, const struct read_job *job)
{
    const struct request *request = job->request;
    /* A job without a request is for a subscription, or for workers that wait (consumers/leases.c).
     * A subscription that is far behind submits one job after the other, so it is treated like a
     * client with many requests. */
    if (request == NULL) {
        return job->wire.from_seq + QO_FEED_LOOK_MAX < node->view->seq ? QUEUE_MANY : QUEUE_FEW;
    }
    if (request->peer) {
        return QUEUE_FORWARDED;
    }
    /* A closed session reports no pending requests, however many it had. So its jobs go to
     * QUEUE_MANY. */
    bool few = request_awaited(node, job->request) &&
               session_outstanding(node, request->session) <= QO_READS_FEW;
    return few ? QUEUE_FEW : QUEUE_MANY;
}

void
readers_flush(struct node *node)
{
    struct readers *readers = node->readers;
    struct job_queue queues[QUEUES];
    struct read_job *job;
    uint32_t count = readers->submitted.count;
    if (count == 0) {
        return;
    }
    for (int queue_kind = 0; queue_kind < QUEUES; queue_kind++) {
        queue_init(&queues[queue_kind]);
    }
    /* The queues are chosen only now, after all input of this loop iteration was read. Otherwise,
     * if a client sent a thousand requests at once, the first ones would go to QUEUE_FEW. */
    while ((job = queue_pop(&readers->submitted)) != NULL) {
        queue_add(&queues[queue_of_job(node, job)], job);
    }
    pthread_mutex_lock(&readers->lock);
    for (int queue_kind = 0; queue_kind < QUEUES; queue_kind++) {
        queue_move(&readers->queues[queue_kind], &queues[queue_kind]);
    }
    if (count == 1) {
        pthread_cond_signal(&readers->work);
    } else {
        pthread_cond_broadcast(&readers->work);
    }
    pthread_mutex_unlock(&readers->lock);
}

/* Removes the jobs whose client no longer waits. Skips a queue that is no longer than a chunk,
 * because the readers will soon have emptied it. */
static void
drop_unwanted_jobs(struct node *node, struct job_queue *queue)
{
    struct readers *readers = node->readers;
    struct job_queue all, wanted, unwanted;
    struct read_job *job;
    queue_init(&all);
    queue_init(&wanted);
    queue_init(&unwanted);
    pthread_mutex_lock(&readers->lock);
    if (queue->count > QO_READ_CHUNK_MAX) {
        queue_move(&all, queue);
    }
    pthread_mutex_unlock(&readers->lock);
    while ((job = queue_pop(&all)) != NULL) {
        bool gone = job->request != NULL && !request_awaited(node, job->request);
        queue_add(gone ? &unwanted : &wanted, job);
    }
    if (wanted.count > 0) {
        pthread_mutex_lock(&readers->lock);
        queue_move(queue, &wanted);
        pthread_cond_broadcast(&readers->work);
        pthread_mutex_unlock(&readers->lock);
    }
    while ((job = queue_pop(&unwanted)) != NULL) {
        readers_drop_job(node, job);
    }
}

void
readers_expire(struct node *node)
{
    for (int queue_kind = 0; queue_kind < QUEUES; queue_kind++) {
        drop_unwanted_jobs(node, &node->readers->queues[queue_kind]);
    }
}
