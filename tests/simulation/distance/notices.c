/* Counts the round trips from a receipt until the other members know of the commit, for which
 * their feeds and `local` reads wait. Also checks that a client that writes in a loop causes no
 * extra messages (consensus/leading/notices.c). Thread: the simulator has only one. */
#include "distance/cases.h"
#include "distance/distance.h"
#include "faults/network.h"
#include "media/disk.h"
#include "state.h" /* Of consensus. */
#include "story.h"

enum {
    STANDBY = 4,
    WRITES = 8, /* So few that no order expires, which would be another write. */
    /* So slow that the first notice of a commit arrives before the entry is stored. */
    SLOW_SYNC_US = ROUND_TRIP_US * 9 / 8,
};

static uint64_t written_index;
static uint32_t orders_count;

static bool
all_know_the_commit(void)
{
    for (unsigned id = 1; id <= members_count(); id++) {
        if (member_consensus(id)->delivered_index < written_index) {
            return false;
        }
    }
    return true;
}

static void
write_rarely(const char *work, double most)
{
    static struct trips trips;
    trips.count = 0;
    for (unsigned i = 0; i < WRITES; i++) {
        distance_run_for(chance_between(50000, 100000));
        distance_create(orders_count++);
        int64_t receipt_us = events_now_us();
        written_index = member_log_last(distance_leader());
        distance_run_until(all_know_the_commit);
        trips_add(&trips, receipt_us);
    }
    trips_expect(&trips, work, 100, most);
}

static void
write_in_a_loop(void)
{
    distance_create(orders_count++);
    uint64_t before = network_heartbeats();
    for (unsigned i = 0; i < WRITES; i++) {
        distance_create(orders_count++);
    }
    uint64_t heartbeats = network_heartbeats() - before;
    EXPECT(heartbeats == 0, "%d writes in a loop cause %llu heartbeats", WRITES,
           (unsigned long long)heartbeats);
}

void
count_notices(struct members_options *members)
{
    members->count = members->first_count = STANDBY;
    distance_start(members);
    write_rarely("from a receipt to the followers and a standby", 0.7);
    write_in_a_loop();
    member_disk(STANDBY)->sync_us_min = member_disk(STANDBY)->sync_us_max = SLOW_SYNC_US;
    write_rarely("from a receipt to a standby with a slow disk", 1.8);
}
