/* See readers.h. A job is one read, and a chunk is a group of jobs that a reader runs on one
 * snapshot. Thread: loop, except that reader_main() and the functions that it calls run on the
 * readers. */
#include "requests/readers.h"

#include <pthread.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/limits.h"
#include "common/thread.h"
#include "requests/reading.h"

/* There are separate queues for sessions with few pending requests, for sessions with many, and for
 * requests that other nodes have forwarded. So one busy client does not delay the others. */
enum queue_kind { QUEUE_FEW, QUEUE_MANY, QUEUE_FORWARDED, QUEUES };

struct readers {
    struct node *node;
    struct store *store;
    uv_async_t wake_loop;
    pthread_t threads[QO_READERS];

    pthread_mutex_t lock; /* Protects the fields from here to `finished_bytes`. */
    pthread_cond_t work;
    struct list queues[QUEUES];
    enum queue_kind last_served; /* The queue from which the last chunk was taken. */
    struct list finished;
    uint64_t finished_bytes; /* Size of the answers in `finished`. */

    /* Used by the loop only: */
    struct list submitted; /* Jobs that were submitted in this loop iteration. */
};

static uint32_t
queues_count(const struct list queues[QUEUES])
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
wait_for_chunk(struct readers *readers, struct list *chunk)
{
    pthread_mutex_lock(&readers->lock);
    while (queues_count(readers->queues) == 0 || loop_is_behind(readers)) {
        pthread_cond_wait(&readers->work, &readers->lock);
    }
    enum queue_kind queue_kind = readers->last_served;
    do {
        queue_kind = (queue_kind + 1) % QUEUES;
    } while (readers->queues[queue_kind].count == 0);
    readers->last_served = queue_kind;
    struct list *queue = &readers->queues[queue_kind];
    uint32_t share = queue->count / QO_READERS + 1;
    struct list_link *link;
    while (chunk->count < share && chunk->count < QO_READ_CHUNK_MAX &&
           (link = list_pop(queue)) != NULL) {
        list_append(chunk, link);
    }
    pthread_mutex_unlock(&readers->lock);
    QO_POST(chunk->count > 0 && chunk->count <= QO_READ_CHUNK_MAX);
    return queue_kind;
}

/* Puts the unfinished jobs of a chunk back at the front of their queue. */
static void
return_unfinished(struct readers *readers, enum queue_kind queue_kind, struct list *rest)
{
    QO_PRE(rest->count > 0 && rest->count < QO_READ_CHUNK_MAX); /* At least one job has run. */
    pthread_mutex_lock(&readers->lock);
    list_move(rest, &readers->queues[queue_kind]);
    list_move(&readers->queues[queue_kind], rest);
    pthread_cond_broadcast(&readers->work);
    pthread_mutex_unlock(&readers->lock);
}

/* Passes finished jobs to the loop. Returns false if the reader should pause. */
static bool
pass_to_loop(struct readers *readers, struct list *done, size_t bytes)
{
    if (done->first == NULL) {
        return true;
    }
    pthread_mutex_lock(&readers->lock);
    list_move(&readers->finished, done);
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
run_chunk(struct readers *readers, struct list *chunk)
{
    struct list done = {0};
    size_t bytes = 0;
    int64_t begun_us = clock_monotonic_us();
    struct store_view *view = store_view_begin(readers->store);
    struct read_job *job;
    while ((job = read_job_pop(chunk)) != NULL) {
        reading_run(job, readers->store, view);
        list_append(&done, &job->link);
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
        struct list chunk = {0};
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
    struct list done = {0};
    struct read_job *job;
    QO_PRE(thread_is(THREAD_LOOP));
    pthread_mutex_lock(&readers->lock);
    list_move(&done, &readers->finished);
    if (loop_is_behind(readers)) {
        pthread_cond_broadcast(&readers->work);
    }
    readers->finished_bytes = 0;
    pthread_mutex_unlock(&readers->lock);
    while ((job = read_job_pop(&done)) != NULL) {
        job->done(readers->node, job);
    }
}

struct readers *
readers_start(struct node *node)
{
    struct readers *readers = mem_zalloc(sizeof *readers);
    readers->node = node;
    readers->store = node->store;
    pthread_mutex_init(&readers->lock, NULL);
    pthread_cond_init(&readers->work, NULL);
    int failed = uv_async_init(&node->loop, &readers->wake_loop, handle_finished_jobs);
    QO_ASSERT(failed == 0);
    readers->wake_loop.data = readers;
    for (uint32_t i = 0; i < QO_READERS; i++) {
        failed = pthread_create(&readers->threads[i], NULL, reader_main, readers);
        QO_ASSERT(failed == 0);
    }
    return readers;
}

void
readers_submit(struct node *node, struct read_job *job)
{
    QO_PRE(thread_is(THREAD_LOOP) && job->done != NULL);
    list_append(&node->readers->submitted, &job->link);
}

static enum queue_kind
queue_of_job(struct node *node, const struct read_job *job)
{
    const struct request *request = job->request;
    if (request == NULL) {
        return job->is_bulk ? QUEUE_MANY : QUEUE_FEW;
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
    struct list queues[QUEUES] = {0};
    struct read_job *job;
    uint32_t count = readers->submitted.count;
    if (count == 0) {
        return;
    }
    /* The queues are chosen only now, after all input of this loop iteration was read. Otherwise,
     * if a client sent a thousand requests at once, the first ones would go to QUEUE_FEW. */
    while ((job = read_job_pop(&readers->submitted)) != NULL) {
        list_append(&queues[queue_of_job(node, job)], &job->link);
    }
    pthread_mutex_lock(&readers->lock);
    for (int queue_kind = 0; queue_kind < QUEUES; queue_kind++) {
        list_move(&readers->queues[queue_kind], &queues[queue_kind]);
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
drop_unwanted_jobs(struct node *node, struct list *queue)
{
    struct readers *readers = node->readers;
    struct list all = {0}, wanted = {0}, unwanted = {0};
    struct read_job *job;
    pthread_mutex_lock(&readers->lock);
    if (queue->count > QO_READ_CHUNK_MAX) {
        list_move(&all, queue);
    }
    pthread_mutex_unlock(&readers->lock);
    while ((job = read_job_pop(&all)) != NULL) {
        bool gone = job->request != NULL && !request_awaited(node, job->request);
        list_append(gone ? &unwanted : &wanted, &job->link);
    }
    if (wanted.count > 0) {
        pthread_mutex_lock(&readers->lock);
        list_move(queue, &wanted);
        pthread_cond_broadcast(&readers->work);
        pthread_mutex_unlock(&readers->lock);
    }
    while ((job = read_job_pop(&unwanted)) != NULL) {
        read_job_drop(node, job);
    }
}

void
readers_expire(struct node *node)
{
    for (int queue_kind = 0; queue_kind < QUEUES; queue_kind++) {
        drop_unwanted_jobs(node, &node->readers->queues[queue_kind]);
    }
}
