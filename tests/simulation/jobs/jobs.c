/* See jobs.h. Thread: the simulator has only one. */
#include "jobs/jobs.h"

#include "faults/network.h"
#include "jobs/oracle.h"
#include "jobs/workers.h"
#include "jobs/writes.h"
#include "member.h"
#include "node/real_node.h"
#include "story.h"
#include "users/user.h"
#include "users/users.h"

enum {
    CACHE_SHARE = 64, /* As in src/server/queues/queue.c. */
    PROBES = 30,
    STEP_US = 20000,
    PROBE_QUIET_US = 200000,
    /* The longest time without an event while a waiting take has an eligible job. It allows for a
     * polling pass, and is much shorter than the take's wait. */
    WAKE_US = 2500000,
    SETTLE_US = 2000000, /* Longer than any lease, backoff or start time. */
    IDLE_US = 1500000,
};

static int64_t write_gap_us;
static bool is_stopped;

static void
keep_writing(void *context)
{
    if (!is_stopped) {
        job_writes_send_any();
        /* Bursts change jobs between a search and its entry. */
        event_plan(chance_between(1, chance_permille(500) ? 2000 : write_gap_us), 0, keep_writing,
                   context);
    }
}

void
jobs_start(void)
{
    truth_set_model(&naive_model);
    if (chance_permille(400)) { /* The cache has room for a few filters and blockers at most. */
        real_node_set_memory(CACHE_SHARE * (uint64_t)chance_between(1000, 8000));
    }
    write_gap_us = chance_between(30000, 150000);
    job_writes_start();
    job_workers_start();
    event_plan(1, 0, keep_writing, NULL);
}

void
jobs_stop(void)
{
    is_stopped = true;
    user_set_phase(USER_RELIABLE);
    network_renew_links();
}

/* Returns a time that the cluster has reached, even if it writes no entries. */
static int64_t
reached_time(bool clocks_jumped)
{
    int64_t slowest = clocks_jumped ? 0 : INT64_MAX;
    for (unsigned id = 1; id <= members_count(); id++) {
        slowest = member_wall_us(id) < slowest ? member_wall_us(id) : slowest;
    }
    return slowest > naive_time() ? slowest : naive_time();
}

/* Changes with each event, and with each election, which is a valid reason for a delay. */
static uint64_t
activity(void)
{
    return naive_seq() + story->counts.terms;
}

/* Runs until there has been neither an event nor an eligible job for `quiet_us`. */
static void
await_quiet(int64_t quiet_us, bool clocks_jumped)
{
    int64_t idle_us = 0, starved_us = 0;
    while (idle_us < quiet_us) {
        uint64_t before = activity();
        int64_t until_us = events_now_us() + STEP_US;
        while (event_next(until_us)) {
        }
        const struct job_take *starved = oracle_scan(reached_time(clocks_jumped));
        idle_us = activity() == before && starved == NULL ? idle_us + STEP_US : 0;
        starved_us = activity() == before && starved != NULL ? starved_us + STEP_US : 0;
        if (starved != NULL && starved_us > WAKE_US) {
            finding("lost wake-up: take %u has had an eligible job for %d ms", starved->number,
                    WAKE_US / 1000);
        }
    }
}

static void
check_idle_workers(bool clocks_jumped)
{
    uint64_t *counts = story->counts.jobs;
    await_quiet(SETTLE_US, clocks_jumped);
    uint64_t before = activity(), proposals = counts[JOBS_FAILED_PROPOSALS],
             empty = counts[JOBS_EMPTY];
    job_workers_poll();
    await_quiet(IDLE_US, clocks_jumped);
    if (activity() == before) { /* Otherwise a timeout has fired after its grace. */
        EXPECT(counts[JOBS_FAILED_PROPOSALS] == proposals, "idle workers write to the log");
        counts[JOBS_IDLE] += counts[JOBS_EMPTY] - empty;
    }
}

void
jobs_check_end(bool clocks_jumped)
{
    await_quiet(SETTLE_US, clocks_jumped);
    for (unsigned i = 0; i < PROBES; i++) {
        job_writes_send_any();
        await_quiet(PROBE_QUIET_US, clocks_jumped);
    }
    check_idle_workers(clocks_jumped);
    users_check_release();
}
