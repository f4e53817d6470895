/* See fetchers.h. Thread: state, except run_fetcher() and the functions that it calls. */
#include "fetchers.h"

#include <pthread.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/limits.h"
#include "common/thread.h"
#include "keys.h"

/* A job, a set of orders to read, is split into about this many parts per thread. If a thread
 * starts late, the other threads can then take over some of its share. */
enum { PARTS_PER_THREAD = 2 };

struct job {
    const struct store_order_key *keys;
    struct bytes *records;
    uint32_t count; /* Lowered to `begun` once `bytes` exceeds its limit. */
    uint32_t part_size;
    /* How many orders were assigned to a thread, and how many were read. */
    uint32_t begun, finished;
    uint64_t bytes; /* The size of the records that were read. */
};

struct fetcher {
    struct fetchers *fetchers;
    pthread_t thread;
    struct arena arena;
};

struct fetchers {
    struct rocks *rocks;
    struct fetcher each[QO_FETCHERS_MAX];
    uint32_t count;

    pthread_mutex_t mutex;
    pthread_cond_t job_begun, job_finished;
    /* Guarded by the mutex. */
    struct job job;
    bool ending;
};

/* -- Any thread ---------------------------------------------------------------------------- */

/* Returns the size of the records. */
static uint64_t
read_orders(struct rocks *rocks, const struct store_order_key *keys, uint32_t count,
            struct arena *arena, struct bytes *records_out)
{
    struct key rows[ROCKS_GET_ORDERS_MAX];
    uint64_t bytes = 0;
    for (uint32_t from = 0, some; from < count; from += some) {
        some = count - from < ROCKS_GET_ORDERS_MAX ? count - from : ROCKS_GET_ORDERS_MAX;
        for (uint32_t i = 0; i < some; i++) {
            rows[i] = key_order(keys[from + i].shard, keys[from + i].id);
        }
        rocks_get_orders(rocks, rows, some, arena, records_out + from);
    }
    for (uint32_t i = 0; i < count; i++) {
        bytes += records_out[i].size;
    }
    return bytes;
}

/* Reads parts of the job until no part is left to start. The caller holds the mutex, which is
 * unlocked during each read. */
static void
read_parts(struct fetchers *fetchers, struct arena *arena)
{
    struct job *job = &fetchers->job;
    while (job->begun < job->count) {
        const struct store_order_key *keys = job->keys + job->begun;
        struct bytes *records = job->records + job->begun;
        uint32_t left = job->count - job->begun;
        uint32_t count = left < job->part_size ? left : job->part_size;
        job->begun += count;
        (void)pthread_mutex_unlock(&fetchers->mutex);
        uint64_t bytes = read_orders(fetchers->rocks, keys, count, arena, records);
        (void)pthread_mutex_lock(&fetchers->mutex);
        job->bytes += bytes;
        if (job->bytes > QO_FETCH_BYTES_MAX) {
            job->count = job->begun;
        }
        job->finished += count;
        QO_ASSERT(job->finished <= job->begun);
        if (job->finished == job->count) {
            (void)pthread_cond_signal(&fetchers->job_finished);
        }
    }
}

/* -- A fetcher ----------------------------------------------------------------------------- */

static void *
run_fetcher(void *argument)
{
    struct fetcher *fetcher = argument;
    struct fetchers *fetchers = fetcher->fetchers;
    thread_declare(THREAD_BACKGROUND, "qo-fetcher");
    (void)pthread_mutex_lock(&fetchers->mutex);
    while (!fetchers->ending) {
        read_parts(fetchers, &fetcher->arena);
        (void)pthread_cond_wait(&fetchers->job_begun, &fetchers->mutex);
    }
    (void)pthread_mutex_unlock(&fetchers->mutex);
    return NULL;
}

/* -- The state thread ---------------------------------------------------------------------- */

static uint32_t
choose_part_size(uint32_t count, uint32_t threads)
{
    uint32_t size = 1 + count / (PARTS_PER_THREAD * threads);
    return size < QO_FETCH_ORDERS_MAX / threads ? size : QO_FETCH_ORDERS_MAX / threads;
}

/* Returns the number of orders that were read. */
static uint32_t
run_job(struct fetchers *fetchers, struct job job, uint32_t helpers, struct arena *arena)
{
    (void)pthread_mutex_lock(&fetchers->mutex);
    QO_ASSERT(fetchers->job.finished == fetchers->job.count); /* No fetcher uses its arena. */
    for (uint32_t i = 0; i < fetchers->count; i++) {
        arena_reset(&fetchers->each[i].arena);
    }
    fetchers->job = job;
    fetchers->job.part_size = choose_part_size(job.count, helpers + 1);
    for (uint32_t i = 0; i < helpers; i++) {
        (void)pthread_cond_signal(&fetchers->job_begun);
    }
    read_parts(fetchers, arena);
    while (fetchers->job.finished < fetchers->job.count) {
        (void)pthread_cond_wait(&fetchers->job_finished, &fetchers->mutex);
    }
    uint32_t finished = fetchers->job.finished;
    (void)pthread_mutex_unlock(&fetchers->mutex);
    return finished;
}

uint32_t
fetchers_needed(uint32_t available, int64_t sample_us, uint32_t remaining)
{
    QO_PRE(sample_us >= 0 && remaining > 0);
    int64_t wanted = sample_us * remaining / QO_FETCH_SAMPLE_ORDERS / QO_FETCH_SHARE_US;
    uint32_t most = available < remaining - 1 ? available : remaining - 1;
    return wanted < most ? (uint32_t)wanted : most;
}

uint32_t
fetchers_read(struct fetchers *fetchers, const struct store_order_key *keys, uint32_t count,
              struct arena *arena, struct bytes *records_out)
{
    QO_PRE(thread_is(THREAD_STATE));
    if (count <= QO_FETCH_SAMPLE_ORDERS) {
        (void)read_orders(fetchers->rocks, keys, count, arena, records_out);
        return count;
    }
    if (fetchers->count == 0) {
        const struct job all = {.keys = keys, .records = records_out, .count = count};
        return run_job(fetchers, all, 0, arena);
    }
    int64_t begun_us = clock_monotonic_us();
    const struct job rest = {
        .keys = keys + QO_FETCH_SAMPLE_ORDERS,
        .records = records_out + QO_FETCH_SAMPLE_ORDERS,
        .count = count - QO_FETCH_SAMPLE_ORDERS,
        .bytes = read_orders(fetchers->rocks, keys, QO_FETCH_SAMPLE_ORDERS, arena, records_out)};
    uint32_t helpers =
        fetchers_needed(fetchers->count, clock_monotonic_us() - begun_us, rest.count);
    return QO_FETCH_SAMPLE_ORDERS + run_job(fetchers, rest, helpers, arena);
}

struct fetchers *
fetchers_open(struct rocks *rocks, uint32_t count)
{
    QO_PRE(count <= QO_FETCHERS_MAX);
    struct fetchers *fetchers = mem_zalloc(sizeof *fetchers);
    fetchers->rocks = rocks;
    fetchers->count = count;
    (void)pthread_mutex_init(&fetchers->mutex, NULL);
    (void)pthread_cond_init(&fetchers->job_begun, NULL);
    (void)pthread_cond_init(&fetchers->job_finished, NULL);
    for (uint32_t i = 0; i < count; i++) {
        struct fetcher *fetcher = &fetchers->each[i];
        fetcher->fetchers = fetchers;
        if (pthread_create(&fetcher->thread, NULL, run_fetcher, fetcher) != 0) {
            qo_fatal(FATAL_MEMORY, "cannot start a thread that reads orders");
        }
    }
    return fetchers;
}

void
fetchers_close(struct fetchers *fetchers)
{
    (void)pthread_mutex_lock(&fetchers->mutex);
    fetchers->ending = true;
    (void)pthread_cond_broadcast(&fetchers->job_begun);
    (void)pthread_mutex_unlock(&fetchers->mutex);
    for (uint32_t i = 0; i < fetchers->count; i++) {
        (void)pthread_join(fetchers->each[i].thread, NULL);
        arena_free(&fetchers->each[i].arena);
    }
    (void)pthread_cond_destroy(&fetchers->job_finished);
    (void)pthread_cond_destroy(&fetchers->job_begun);
    (void)pthread_mutex_destroy(&fetchers->mutex);
    mem_free(fetchers);
}
