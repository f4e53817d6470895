/* See users.h. Thread: the simulator has only one. */
#include "users/users.h"

#include <stdio.h>

#include "checks/model.h"
#include "clients.h"
#include "faults/network.h"
#include "member.h"
#include "node/real_node.h"
#include "story.h"
#include "users/listeners.h"
#include "users/takers.h"
#include "users/user.h"
#include "users/workers.h"

enum {
    SETTLE_US = 2000000, /* Short waits and abandoned leases end within this time. */
    PROBES = 10,
    PROBE_ORDER = MODEL_ORDERS - 1, /* Runs are too short for clients to reach this order. */
    /* The longest time in which no work is done although some is left. It is shorter than
     * QO_TAKE_RETRY_MS and QO_CONSUMER_LOOK_MS, after which nodes look for work without a
     * wake-up. */
    PROMPT_US = 700000,
    STEP_US = 5000,
    RELEASE_US = 1500000, /* Nodes release the requests of closed connections within this time. */
};

static bool started;

void
users_start(void)
{
    started = true;
    takers_start();
    workers_start();
    listeners_start();
}

void
users_stop(void)
{
    if (started) {
        user_set_phase(USER_RELIABLE);
        network_renew_links();
    }
}

static const char *
work_left(bool with_workers)
{
    static char text[80];
    const char *users = "listeners";
    uint64_t seq = listeners_first_left();
    if (seq == 0) {
        users = "takers";
        seq = takers_first_left();
    }
    if (seq == 0 && with_workers) {
        users = "workers";
        seq = workers_first_left();
    }
    if (seq == 0) {
        return NULL;
    }
    (void)snprintf(text, sizeof text, "%s wait for order %u, event %llu", users,
                   model_event_at(seq)->order, (unsigned long long)seq);
    return text;
}

const char *
users_work_left(void)
{
    return started ? work_left(true) : NULL;
}

static void
run_for(int64_t us)
{
    int64_t until_us = events_now_us() + us;
    while (event_next(until_us)) {
    }
}

/* Writes to the probe's order, and runs until the users have received all work. */
static void
probe(const struct wish *wish, bool with_workers)
{
    uint64_t seq = model_seq(), terms = story->counts.terms;
    int64_t progress_us = events_now_us();
    clients_write(wish);
    while (!clients_idle() || work_left(with_workers) != NULL) {
        if (model_seq() != seq) {
            seq = model_seq();
            progress_us = events_now_us();
        }
        if (story->counts.terms != terms) {
            return; /* An election is a valid reason for a delay. */
        }
        const char *left = work_left(with_workers);
        EXPECT(left == NULL || events_now_us() - progress_us <= PROMPT_US,
               "lost wake-up: %s, %d ms after the last event", left, PROMPT_US / 1000);
        EXPECT(clients_waiting_us() <= 10 * (int64_t)SETTLE_US, "not live: a probe has no answer");
        run_for(STEP_US);
    }
}

static void
check_idle(void *context)
{
    real_node_expect_idle(context);
}

void
users_check_end(bool clocks_jumped)
{
    if (!started) {
        return;
    }
    /* After a jump of the clocks, an abandoned lease may block its shard for a long time. */
    bool with_workers = !clocks_jumped;
    run_for(SETTLE_US);
    probe(&(struct wish){.create = true, .order = PROBE_ORDER, .key = 1000 + PROBE_ORDER},
          with_workers);
    for (unsigned i = 0; i < PROBES; i++) {
        probe(&(struct wish){.order = PROBE_ORDER, .event = EVENT_PAY}, with_workers);
        run_for(chance_between(0, 50000));
    }
    users_check_release();
}

void
users_check_release(void)
{
    user_set_phase(USER_GONE);
    run_for(RELEASE_US);
    for (unsigned id = 1; id <= members_count(); id++) {
        if (member_up(id)) {
            member_run(id, check_idle, real_node_of(id));
        }
    }
}
