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

enum pool_kind { POOL_LOOKUPS, POOL_SHORT_SCANS, POOL_LONG_SCANS, POOLS };
enum queue_kind { QUEUE_FEW, QUEUE_MANY, QUEUES };

struct pool {
    struct readers *readers;
    enum pool_kind kind;
    pthread_t threads[QO_READERS];
    /* Protected by the lock of `readers`: */
    pthread_cond_t work;
    struct list queues[QUEUES];
    enum queue_kind last_served; /* The queue from which the last chunk was taken. */
};

struct connection_reads {
    uint16_t jobs[POOLS]; /* Submitted and not finished. */
    bool scans_long;      /* The last scan was a long one. */
};
static_assert(QO_READS_QUEUED_MAX <= UINT16_MAX, "a connection may have all jobs");

struct readers {
    struct node *node;
    struct store *store;
    uv_async_t wake_loop;
    struct pool pools[POOLS];

    pthread_mutex_t lock; /* Protects the queues, `finished` and `finished_bytes`. */
    struct list finished;
    uint64_t finished_bytes; /* Size of the answers in `finished`. */

    /* Used by the loop only: */
    struct list submitted; /* Jobs that were submitted in this loop iteration. */
    struct list requests;  /* The requests of all jobs that are submitted and not finished. */
    uint32_t abandoned;    /* Jobs that are abandoned and not finished. */
    uint32_t tried_here;   /* Jobs that readers_run_here() has tried in this loop iteration. */
    /* Indexed by engine_queue_of(). The last one is for jobs without a request. */
    struct connection_reads connections[QO_CONNECTION_QUEUES + 1];
};

static uint32_t
queues_count(const struct list queues[QUEUES])
{
    return queues[QUEUE_FEW].count + queues[QUEUE_MANY].count;
}

static bool
is_abandoned(const struct read_job *job)
{
    return atomic_load_explicit(&job->is_abandoned, memory_order_relaxed);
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
wait_for_chunk(struct pool *pool, struct list *chunk)
{
    struct readers *readers = pool->readers;
    pthread_mutex_lock(&readers->lock);
    while (queues_count(pool->queues) == 0 || loop_is_behind(readers)) {
        pthread_cond_wait(&pool->work, &readers->lock);
    }
    enum queue_kind queue_kind = pool->last_served;
    do {
        queue_kind = (queue_kind + 1) % QUEUES;
    } while (pool->queues[queue_kind].count == 0);
    pool->last_served = queue_kind;
    struct list *queue = &pool->queues[queue_kind];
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
return_unfinished(struct pool *pool, enum queue_kind queue_kind, struct list *rest)
{
    QO_PRE(rest->count > 0 && rest->count < QO_READ_CHUNK_MAX); /* At least one job has run. */
    pthread_mutex_lock(&pool->readers->lock);
    list_move(rest, &pool->queues[queue_kind]);
    list_move(&pool->queues[queue_kind], rest);
    pthread_cond_broadcast(&pool->work);
    pthread_mutex_unlock(&pool->readers->lock);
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
run_chunk(const struct pool *pool, struct list *chunk)
{
    struct readers *readers = pool->readers;
    struct list done = {0};
    size_t bytes = 0;
    bool scans = pool->kind != POOL_LOOKUPS;
    int64_t begun_us = clock_monotonic_us(), now_us = begun_us;
    struct store_view *view = store_view_begin(readers->store);
    struct read_job *job;
    while ((job = read_job_pop(chunk)) != NULL) {
        if (!is_abandoned(job)) {
            reading_run(job, readers->store, view);
        }
        /* Reading the clock takes a noticeable time compared with a lookup. */
        if (scans || chunk->count % 8 == 0) {
            int64_t before_us = now_us;
            now_us = clock_monotonic_us();
            job->took_long = now_us - before_us > QO_SCAN_SHORT_US;
        }
        list_append(&done, &job->link);
        bytes += job->out.size;
        if (bytes >= QO_MESSAGE_MAX) {
            bool may_continue = pass_to_loop(readers, &done, bytes);
            bytes = 0;
            if (!may_continue) {
                break;
            }
        }
        if (now_us - begun_us > (int64_t)QO_READ_CHUNK_MS * 1000) {
            break;
        }
    }
    store_view_end(view);
    (void)pass_to_loop(readers, &done, bytes);
}

static void *
reader_main(void *argument)
{
    struct pool *pool = argument;
    thread_declare(THREAD_READER, "qo-reader");
    for (;;) {
        struct list chunk = {0};
        enum queue_kind queue_kind = wait_for_chunk(pool, &chunk);
        run_chunk(pool, &chunk);
        if (chunk.count > 0) {
            return_unfinished(pool, queue_kind, &chunk);
        }
    }
    return NULL;
}

/* -- The loop ---------------------------------------------------------------------------------- */

static void
finish_jobs(struct readers *readers, struct list *jobs)
{
    struct read_job *job;
    while ((job = read_job_pop(jobs)) != NULL) {
        struct connection_reads *connection = &readers->connections[job->connection_queue];
        connection->jobs[job->pool]--;
        if (is_abandoned(job)) {
            readers->abandoned--;
        } else if (job->pool != POOL_LOOKUPS) {
            connection->scans_long = job->took_long;
        }
        if (job->request != NULL) {
            list_remove(&readers->requests, &job->request->submitted.link);
        }
        bool is_dropped = job->request != NULL && is_abandoned(job);
        (is_dropped ? read_job_drop : job->done)(readers->node, job);
    }
}

static void
handle_finished_jobs(uv_async_t *async)
{
    struct readers *readers = async->data;
    struct list done = {0};
    QO_PRE(thread_is(THREAD_LOOP));
    pthread_mutex_lock(&readers->lock);
    list_move(&done, &readers->finished);
    for (int kind = 0; kind < POOLS && loop_is_behind(readers); kind++) {
        pthread_cond_broadcast(&readers->pools[kind].work);
    }
    readers->finished_bytes = 0;
    pthread_mutex_unlock(&readers->lock);
    finish_jobs(readers, &done);
}

static void
start_pool(struct readers *readers, enum pool_kind kind)
{
    struct pool *pool = &readers->pools[kind];
    pool->readers = readers;
    pool->kind = kind;
    pthread_cond_init(&pool->work, NULL);
    for (uint32_t i = 0; i < QO_READERS; i++) {
        int failed = pthread_create(&pool->threads[i], NULL, reader_main, pool);
        QO_ASSERT(failed == 0);
    }
}

struct readers *
readers_start(struct node *node)
{
    struct readers *readers = mem_zalloc(sizeof *readers);
    readers->node = node;
    readers->store = node->store;
    pthread_mutex_init(&readers->lock, NULL);
    int failed = uv_async_init(&node->loop, &readers->wake_loop, handle_finished_jobs);
    QO_ASSERT(failed == 0);
    readers->wake_loop.data = readers;
    for (enum pool_kind kind = 0; kind < POOLS; kind++) {
        start_pool(readers, kind);
    }
    return readers;
}

static bool
is_lookup(const struct read_job *job)
{
    const struct request *request = job->request;
    if (request == NULL) {
        return !job->is_scan;
    }
    return request->method == WIRE_ORDER_GET || request->method == WIRE_ORDER_TAKE ||
           request->method == WIRE_RESOURCE_GET || request->method == WIRE_MACHINE_GET ||
           request->method == WIRE_CONSUMER_TAKE || request->method == WIRE_CLUSTER_STATUS;
}

bool
readers_run_here(struct node *node, struct read_job *job)
{
    if (!job->is_plain_get || !engine_is_idle(node->engine) ||
        node->readers->tried_here == QO_READ_CHUNK_MAX) {
        return false;
    }
    node->readers->tried_here++;
    return reading_run_cached(job, node->store);
}

void
readers_submit(struct node *node, struct read_job *job)
{
    QO_PRE(thread_is(THREAD_LOOP) && job->done != NULL);
    job->connection_queue =
        job->request == NULL ? QO_CONNECTION_QUEUES : engine_queue_of(&job->request->core);
    struct connection_reads *connection = &node->readers->connections[job->connection_queue];
    bool is_long = connection->scans_long || connection->jobs[POOL_SHORT_SCANS] > 0;
    job->pool = is_lookup(job) ? POOL_LOOKUPS : is_long ? POOL_LONG_SCANS : POOL_SHORT_SCANS;
    connection->jobs[job->pool]++;
    list_append(&node->readers->submitted, &job->link);
    if (job->request != NULL) {
        job->request->submitted.job = job;
        list_append(&node->readers->requests, &job->request->submitted.link);
        engine_enter(node->engine, &job->request->core, STAGE_READER);
    }
}

static enum queue_kind
queue_of_job(const struct readers *readers, const struct read_job *job)
{
    if (job->request == NULL) {
        return job->is_bulk ? QUEUE_MANY : QUEUE_FEW;
    }
    uint32_t few = job->pool == POOL_LOOKUPS ? QO_READS_FEW : 1;
    return readers->connections[job->connection_queue].jobs[job->pool] <= few ? QUEUE_FEW
                                                                              : QUEUE_MANY;
}

static void
pass_to_pool(struct pool *pool, struct list queues[QUEUES])
{
    uint32_t count = queues_count(queues);
    for (int queue_kind = 0; queue_kind < QUEUES; queue_kind++) {
        list_move(&pool->queues[queue_kind], &queues[queue_kind]);
    }
    if (count == 1) {
        pthread_cond_signal(&pool->work);
    } else if (count > 1) {
        pthread_cond_broadcast(&pool->work);
    }
}

void
readers_flush(struct node *node)
{
    struct readers *readers = node->readers;
    struct read_job *job;
    readers->tried_here = 0;
    if (readers->submitted.count == 0) {
        return;
    }
    /* The queues are chosen only now, after all input of this loop iteration was read. Otherwise,
     * if a client sent a thousand requests at once, the first ones would go to QUEUE_FEW. */
    struct list queues[POOLS][QUEUES] = {0};
    while ((job = read_job_pop(&readers->submitted)) != NULL) {
        list_append(&queues[job->pool][queue_of_job(readers, job)], &job->link);
    }
    pthread_mutex_lock(&readers->lock);
    for (int kind = 0; kind < POOLS; kind++) {
        pass_to_pool(&readers->pools[kind], queues[kind]);
    }
    pthread_mutex_unlock(&readers->lock);
}

void
readers_abandon(struct node *node, struct read_job *job)
{
    if (!is_abandoned(job)) {
        atomic_store_explicit(&job->is_abandoned, true, memory_order_relaxed);
        node->readers->abandoned++;
    }
}

static void
take_abandoned(struct list *queue, struct list *abandoned)
{
    LIST_EACH (struct read_job, job, queue, link) {
        if (is_abandoned(job)) {
            list_remove(queue, &job->link);
            list_append(abandoned, &job->link);
        }
    }
}

void
readers_expire(struct node *node)
{
    struct readers *readers = node->readers;
    struct list abandoned = {0};
    LIST_EACH (struct request, request, &readers->requests, submitted.link) {
        if (!request_awaited(node, request)) {
            readers_abandon(node, request->submitted.job);
        }
    }
    if (readers->abandoned == 0) {
        return;
    }
    /* The readers would skip these jobs, but until then they would count towards the limits. */
    pthread_mutex_lock(&readers->lock);
    for (int kind = 0; kind < POOLS; kind++) {
        take_abandoned(&readers->pools[kind].queues[QUEUE_FEW], &abandoned);
        take_abandoned(&readers->pools[kind].queues[QUEUE_MANY], &abandoned);
    }
    pthread_mutex_unlock(&readers->lock);
    finish_jobs(readers, &abandoned);
}
