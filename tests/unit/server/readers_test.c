/*
 * Goal: each read job runs once, on a view with everything that was committed to the store before
 * the job was submitted. Long reads do not delay short ones. The memory of jobs is limited. A view
 * is a snapshot of the store. Method: the real threads on a store that grows between the jobs.
 */
#include "support/test.h"

#include <sched.h>
#include <semaphore.h>
#include <stdatomic.h>

#include "unit/store/world.h"

#include "common/clock.h"
#include "node.h"
#include "requests/readers.h"
#include "requests/reading.h"

/* The test's node has no engine, so the linker redirects engine_enter() here. */
void enter_stage(const struct engine *engine, struct engine_request *request,
                 enum engine_stage stage) __asm__("__wrap_engine_enter");
void
enter_stage(const struct engine *engine, struct engine_request *request, enum engine_stage stage)
{
    (void)engine;
    request->stage = stage;
}

enum { JOBS = 3000, MAX_PER_ITERATION = 200, OVERDUE_MS = 60000 };

static struct {
    struct world *world;
    struct node node;
    struct engine_view view;
    uv_timer_t overdue;
    uint32_t done;
    bool ran[JOBS];
    uint32_t runs[JOBS];
    uint64_t seen_seq[JOBS];
} test;

/* Stores the last seq of the view. `wire.msgid` has the number of the job, and
 * `wire.min_seq` the lowest seq that the view must have. */
static void
read_seq(struct reading *reading)
{
    test.seen_seq[reading->wire->msgid] = reading->applied_seq;
    test.runs[reading->wire->msgid]++;
}

static void
check_job(struct node *node, struct read_job *job)
{
    assert_int_equal(test.runs[job->wire.msgid], 1);
    assert_true(test.seen_seq[job->wire.msgid] >= job->wire.min_seq);
    assert_false(test.ran[job->wire.msgid]);
    test.ran[job->wire.msgid] = true;
    test.done++;
    read_job_free(node, job);
}

static void
fail_overdue(uv_timer_t *timer)
{
    (void)timer;
    fail_msg("%u of %u jobs are done", test.done, (unsigned)JOBS);
}

static void
submit_job(uint32_t number)
{
    struct read_job *job = read_job_new(&test.node, NULL, 0);
    assert_non_null(job);
    job->wire.msgid = number;
    job->wire.min_seq = test.world->applied.seq;
    job->run = read_seq;
    job->done = check_job;
    readers_submit(&test.node, job);
}

static void
runs_each_job_once_on_a_recent_view(void **state)
{
    uint64_t prng = seed_init();
    uint32_t submitted = 0;
    (void)state;
    uv_timer_start(&test.overdue, fail_overdue, OVERDUE_MS, 0);
    while (test.done < JOBS) {
        uint32_t more = (uint32_t)seed_below(&prng, MAX_PER_ITERATION);
        world_entry(test.world);
        for (; more > 0 && submitted < JOBS; more--) {
            submit_job(submitted++);
        }
        readers_flush(&test.node);
        readers_expire(&test.node);
        (void)uv_run(&test.node.loop, submitted < JOBS ? UV_RUN_NOWAIT : UV_RUN_ONCE);
    }
    uv_timer_stop(&test.overdue);
}

/* -- Pools ------------------------------------------------------------------------------------- */

static _Atomic(uint32_t) slow_begun;
static sem_t may_end; /* Posted once for each job of read_slowly(). */

static void
read_slowly(struct reading *reading)
{
    (void)reading;
    slow_begun++;
    while (sem_wait(&may_end) != 0) {
        /* Interrupted by a signal. */
    }
    for (int64_t begun_us = clock_monotonic_us();
         clock_monotonic_us() - begun_us <= QO_SCAN_SHORT_US;) {
        /* The job must count as a long one. */
    }
}

static void
count_job(struct node *node, struct read_job *job)
{
    test.done++;
    read_job_free(node, job);
}

static void
submit_for(struct request *request, void (*run)(struct reading *reading))
{
    struct read_job *job = read_job_new(&test.node, request, 0);
    job->run = run;
    job->done = count_job;
    readers_submit(&test.node, job);
    readers_flush(&test.node);
}

/* Lets `slow` jobs of read_slowly() end, and waits until `count` jobs are done. */
static void
await_jobs(uint32_t slow, uint32_t count)
{
    for (uint32_t i = 0; i < slow; i++) {
        sem_post(&may_end);
    }
    uv_timer_start(&test.overdue, fail_overdue, OVERDUE_MS, 0);
    for (test.done = 0; test.done < count;) {
        (void)uv_run(&test.node.loop, UV_RUN_ONCE);
    }
    uv_timer_stop(&test.overdue);
}

static void
long_scans_delay_neither_lookups_nor_short_scans(void **state)
{
    enum { COUNTS = 8 };
    static struct request counts[COUNTS],
        get = {.method = WIRE_ORDER_GET, .core.connection = 100},
        list = {.method = WIRE_ORDER_LIST, .core.connection = 101};
    (void)state;
    assert_int_equal(sem_init(&may_end, 0, 0), 0);
    for (uint32_t i = 0; i < COUNTS; i++) {
        counts[i] = (struct request){.method = WIRE_ORDER_COUNT,
                                     .core = {.origin = {.member = 2}, .connection = i}};
        submit_for(&counts[i], read_slowly);
    }
    submit_for(&get, NULL);
    await_jobs(0, 1);
    await_jobs(COUNTS, COUNTS);

    /* These connections are now known for long scans. A new one may start one scan as a short one.
     */
    static struct request newcomer[COUNTS];
    for (uint32_t i = 0; i < COUNTS; i++) {
        submit_for(&counts[i], read_slowly);
        newcomer[i] = (struct request){.method = WIRE_ORDER_COUNT, .core.connection = 102};
        submit_for(&newcomer[i], read_slowly);
    }
    /* A reader must not have taken the list together with the newcomer's first count. */
    while (atomic_load(&slow_begun) < COUNTS + QO_READERS + 1) {
        sched_yield();
    }
    submit_for(&list, NULL);
    submit_for(&get, NULL);
    await_jobs(0, 2);
    await_jobs(2 * COUNTS, 2 * COUNTS);
}

static void
limits_the_number_and_the_bytes_of_jobs(void **state)
{
    static struct read_job *jobs[QO_READS_QUEUED_MAX];
    (void)state;
    test.node.options.queue_bytes = QO_MIB(4ull);
    assert_null(read_job_new(&test.node, NULL, QO_MIB(8u) + 1));
    test.node.options.queue_bytes = 0;
    struct read_job *large = read_job_new(&test.node, NULL, QO_READS_BYTES_MAX);
    assert_non_null(large);
    assert_null(read_job_new(&test.node, NULL, 1));
    struct read_job *small = read_job_new(&test.node, NULL, 0);
    assert_non_null(small);
    read_job_free(&test.node, large);
    read_job_free(&test.node, small);
    for (uint32_t i = 0; i < QO_READS_QUEUED_MAX; i++) {
        jobs[i] = read_job_new(&test.node, NULL, 0);
        assert_non_null(jobs[i]);
    }
    assert_null(read_job_new(&test.node, NULL, 0));
    for (uint32_t i = 0; i < QO_READS_QUEUED_MAX; i++) {
        read_job_free(&test.node, jobs[i]);
    }
}

static int
start_readers(void **state)
{
    (void)state;
    test.world = world_open(seed_init(), 0);
    test.node.view = &test.view;
    assert_int_equal(uv_loop_init(&test.node.loop), 0);
    assert_int_equal(uv_timer_init(&test.node.loop, &test.overdue), 0);
    test.node.store = test.world->store;
    test.node.read_jobs = read_jobs_open();
    test.node.readers = readers_start(&test.node);
    return 0;
}

/* Does not end the reader threads: they wait for jobs as long as the process runs. */
static int
close_store(void **state)
{
    (void)state;
    world_close(test.world);
    return 0;
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(runs_each_job_once_on_a_recent_view),
        cmocka_unit_test(long_scans_delay_neither_lookups_nor_short_scans),
        cmocka_unit_test(limits_the_number_and_the_bytes_of_jobs),
    };
    return cmocka_run_group_tests_name("server/readers", tests, start_readers, close_store);
}
