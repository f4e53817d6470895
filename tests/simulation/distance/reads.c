/* Counts the round trips of linearizable reads, alone and among many. Thread: the simulator has
 * only one. */
#include "distance/cases.h"
#include "distance/distance.h"
#include "story.h"

static struct trips trips;
static int64_t asked_us[TRIPS_MAX];

static void
read_answered(void *since_us, const struct answer *answer)
{
    (void)answer;
    EXPECT(events_now_us() - *(int64_t *)since_us >= ROUND_TRIP_US,
           "a read took less than a round trip, so its round began before it arrived");
    trips_add(&trips, *(int64_t *)since_us);
}

/* Sends `count` reads at random times, on average one every `gap_us`, and waits for the answers. */
static void
read_orders(uint32_t count, int64_t gap_us)
{
    trips.count = 0;
    for (uint32_t i = 0; i < count; i++) {
        asked_us[i] = events_now_us();
        distance_ask((struct request){.kind = REQUEST_READ, .count = 1}, read_answered,
                     &asked_us[i]);
        distance_run_for(chance_between(0, 2 * gap_us));
    }
    distance_run_until(distance_is_answered);
}

void
count_reads(struct members_options *members)
{
    distance_start(members);
    distance_create(0);
    read_orders(1, 0);
    trips_expect(&trips, "a single read", 100, 1.05);
    read_orders(1000, 1000);
    trips_expect(&trips, "a read among 1,000 a second", 99, 1.2);
    read_orders(4000, 50);
    trips_expect(&trips, "a read among 20,000 a second", 99, 1.2);
}
