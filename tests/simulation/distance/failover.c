/* Counts the round trips of a failover if both survivors have `leads_last`. They must not wait for
 * the failed leader, but they must wait for that member at a common start. Thread: the simulator
 * has only one. */
#include "common/limits.h"
#include "distance/cases.h"
#include "distance/distance.h"
#include "faults/network.h"
#include "story.h"

enum {
    PREFERRED = 3,
    TRIALS = 5,
    TIMEOUT_US = QO_ELECTION_MS_DEFAULT * 1000,
    /* Longer than any election timer, but shorter than the wait of a member with `leads_last`. */
    LATE_US = TIMEOUT_US * 9 / 4,
    SETTLED_US = 4 * TIMEOUT_US,
    FROZEN_US = 10 * TIMEOUT_US,
};

static bool
preferred_leads(void)
{
    return distance_leader() == PREFERRED;
}

static bool
another_leads(void)
{
    return distance_leader() != 0 && !preferred_leads();
}

static void
start_late(void *context)
{
    (void)context;
    member_stop(PREFERRED, LATE_US);
}

/* A real follower sees the connection close after the last message, and then dials in vain. */
static void
kill_leader(void)
{
    member_crash(PREFERRED, "it is killed");
    distance_run_for(ROUND_TRIP_US * 3 / 2);
    for (unsigned id = 1; id < PREFERRED; id++) {
        network_hint(id, PREFERRED);
    }
}

/* The connections stay open, as if the leader's zone had disappeared. */
static void
freeze_leader(void)
{
    member_stop(PREFERRED, FROZEN_US);
}

static struct trips *
fail_repeatedly(void (*fail)(void))
{
    static struct trips trips;
    trips.count = 0;
    for (unsigned i = 0; i < TRIALS; i++) {
        distance_run_for(SETTLED_US + chance_between(0, TIMEOUT_US));
        int64_t failed_us = events_now_us();
        fail();
        distance_run_until(another_leads);
        trips_add(&trips, failed_us);
        if (!member_up(PREFERRED)) {
            member_start(PREFERRED);
            network_renew_links();
        }
        distance_run_until(preferred_leads);
    }
    return &trips;
}

void
count_failover(struct members_options *members)
{
    members->leads_last = 1u << 1 | 1u << 2;
    event_plan(0, 0, start_late, NULL);
    distance_start(members);
    EXPECT(preferred_leads(), "a member with leads_last does not wait at a common start");
    /* The hint, the member's turn, a pre-vote, a vote, and the first entry of the term. */
    trips_expect(fail_repeatedly(kill_leader), "a failover after a kill", 50, 10);
    /* An election timer and the election. Only the best trial counts: votes may be split. */
    trips_expect(fail_repeatedly(freeze_leader), "a failover after a freeze", 0,
                 6 + 2.0 * TIMEOUT_US / ROUND_TRIP_US);
}
