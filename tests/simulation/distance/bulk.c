/* Counts the round trips of a bulk job, and of a light client next to it. Thread: the simulator has
 * only one. */
#include "distance/cases.h"
#include "distance/distance.h"

enum {
    /* As many operations as in 32 batches of 100. */
    BULK_IN_FLIGHT = 3200 / MODEL_GROUP_MAX,
    BULK_REQUESTS = 8 * BULK_IN_FLIGHT,
    BULK_COUNTED = 3 * BULK_IN_FLIGHT, /* The last ones, after the window has grown. */
    LIGHT_GAP_US = 10000,
};

static struct trips bulk_trips, light_trips;
static int64_t bulk_asked_us[BULK_REQUESTS], light_asked_us[TRIPS_MAX];
static uint32_t bulk_count, light_count;

static void bulk_answered(void *since_us, const struct answer *answer);

static void
ask_bulk(void)
{
    bulk_asked_us[bulk_count] = events_now_us();
    distance_ask((struct request){.kind = REQUEST_WRITE, .count = MODEL_GROUP_MAX}, bulk_answered,
                 &bulk_asked_us[bulk_count++]);
}

static void
bulk_answered(void *since_us, const struct answer *answer)
{
    (void)answer;
    if ((int64_t *)since_us >= &bulk_asked_us[BULK_REQUESTS - BULK_COUNTED]) {
        trips_add(&bulk_trips, *(int64_t *)since_us);
    }
    if (bulk_count < BULK_REQUESTS) {
        ask_bulk();
    }
}

static void
light_answered(void *since_us, const struct answer *answer)
{
    (void)answer;
    trips_add(&light_trips, *(int64_t *)since_us);
}

void
count_bulk(struct members_options *members)
{
    distance_start(members);
    distance_create(1); /* The requests name the order 0, so they are refused quickly. */
    while (bulk_count < BULK_IN_FLIGHT) {
        ask_bulk();
    }
    while (bulk_count < BULK_REQUESTS && light_count < TRIPS_MAX) {
        light_asked_us[light_count] = events_now_us();
        const struct request light = {
            .kind = REQUEST_WRITE, .count = 1, .connection = 1 + light_count};
        distance_ask(light, light_answered, &light_asked_us[light_count++]);
        distance_run_for(chance_between(0, INT64_C(2) * LIGHT_GAP_US));
    }
    distance_run_until(distance_is_answered);
    trips_expect(&bulk_trips, "a write among 3,200 bulk operations", 50, 2);
    trips_expect(&light_trips, "a light write next to them", 50, 1.2);
}
