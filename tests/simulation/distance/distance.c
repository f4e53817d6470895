/* See distance.h and cases.h. Thread: the simulator has only one. */
#include "distance/distance.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "checks/truth.h"
#include "clients.h"
#include "commands.h"
#include "common/limits.h"
#include "distance/cases.h"
#include "faults/network.h"
#include "media/disk.h"
#include "server.h"
#include "state.h" /* Of consensus. */
#include "story.h"

enum {
    ASKED_MAX = 1 << 15, /* Calls of distance_ask() in one run. */
    PATIENCE_US = 60000000,
    CLIENT_US = 30, /* From a client to the leader. */
    SYNC_US = 100,
    MACHINE_SEED = 3, /* Selects the definition that runs with real nodes use (checks/model.h). */
};

static struct {
    distance_answered answered;
    void *context;
} asked[ASKED_MAX];
static uint32_t asked_count, answered_count;

/* -- The cluster ------------------------------------------------------------------------------- */

void
distance_run_case(const char *name, uint64_t seed, const struct world_rules *rules)
{
    static const struct {
        const char *name;
        void (*count)(struct members_options *members);
    } cases[] = {
#define ROW(name) {#name, count_##name},
        DISTANCE_CASES(ROW)
#undef ROW
    };
    struct members_options members = {.count = 3,
                                      .first_count = 3,
                                      .voters_count = 3,
                                      .log_bytes_max = QO_LOG_BYTES_MAX_DEFAULT,
                                      .in_flight_max = QO_ENTRIES_IN_FLIGHT,
                                      .queue_max = 4096,
                                      .segment_bytes = 1 << 20,
                                      .real_nodes = true,
                                      .rules = rules};
    events_start(seed);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        if (strcmp(cases[i].name, name) == 0) {
            cases[i].count(&members);
            return;
        }
    }
    finding("unknown case '%s'; distance/cases.h lists the cases", name);
}

unsigned
distance_leader(void)
{
    for (unsigned id = 1; id <= members_count(); id++) {
        bool is_frozen = member_stopped_until_us(id) > events_now_us();
        if (!is_frozen && member_leads(id) && consensus_is_ready(member_consensus(id)) &&
            server_leads(server_of(id))) {
            return id;
        }
    }
    return 0;
}

static bool
has_leader(void)
{
    return distance_leader() != 0;
}

void
distance_start(const struct members_options *members)
{
    commands_start(MACHINE_SEED);
    members_create(members);
    for (unsigned id = 1; id <= members_count(); id++) {
        for (unsigned to = 1; to <= members_count(); to++) {
            ways[id][to].delay_us_min = ways[id][to].delay_us_max = ROUND_TRIP_US / 2;
        }
        member_disk(id)->sync_us_min = member_disk(id)->sync_us_max = SYNC_US;
        member_start(id);
    }
    model_start(MACHINE_SEED);
    network_renew_links();
    distance_run_until(has_leader);
    distance_ask((struct request){.kind = REQUEST_DEFINE}, NULL, NULL);
    distance_run_until(distance_is_answered);
}

void
distance_run_for(int64_t us)
{
    int64_t until_us = events_now_us() + us;
    while (event_next(until_us)) {
    }
}

void
distance_run_until(bool (*is_done)(void))
{
    int64_t until_us = events_now_us() + PATIENCE_US;
    while (!is_done()) {
        EXPECT(event_next(until_us), "the case has not ended after %d s", PATIENCE_US / 1000000);
    }
}

/* -- Requests ---------------------------------------------------------------------------------- */

void
distance_ask(struct request request, distance_answered answered, void *context)
{
    QO_PRE(asked_count < ASKED_MAX);
    EXPECT(has_leader(), "a cluster without faults has no leader");
    asked[asked_count].answered = answered;
    asked[asked_count].context = context;
    request.client = CLIENT_DISTANCE + asked_count++;
    request.number = request.kind == REQUEST_WRITE ? asked_count : 0;
    request.floor = truth_floor();
    request.timeout_us = PATIENCE_US;
    clients_send(distance_leader(), &request, CLIENT_US);
}

void
distance_receive(const struct request *request, const struct answer *answer)
{
    uint32_t number = request->client - CLIENT_DISTANCE;
    EXPECT(answer->decided, "a request fails with %s", error_code(answer->error));
    answered_count++;
    if (asked[number].answered != NULL) {
        asked[number].answered(asked[number].context, answer);
    }
}

bool
distance_is_answered(void)
{
    return answered_count == asked_count;
}

void
distance_create(uint32_t order)
{
    const struct wish wish = {.create = true, .order = order, .key = 1000 + order};
    distance_ask((struct request){.kind = REQUEST_WRITE, .count = 1, .wishes = {wish}}, NULL, NULL);
    distance_run_until(distance_is_answered);
}

/* -- Counting ---------------------------------------------------------------------------------- */

void
trips_add(struct trips *trips, int64_t since_us)
{
    QO_PRE(trips->count < TRIPS_MAX);
    trips->us[trips->count++] = events_now_us() - since_us;
}

static int
compare_durations(const void *left, const void *right)
{
    int64_t a = *(const int64_t *)left, b = *(const int64_t *)right;
    return (a > b) - (a < b);
}

void
trips_expect(struct trips *trips, const char *work, unsigned percentile, double most)
{
    QO_PRE(trips->count > 0 && percentile <= 100);
    qsort(trips->us, trips->count, sizeof trips->us[0], compare_durations);
    uint32_t at = (trips->count - 1) * percentile / 100;
    double count = (double)trips->us[at] / ROUND_TRIP_US;
    /* Bypasses the buffer of stdout, which this process has inherited from its parent. */
    (void)dprintf(STDOUT_FILENO, "%s: %.2f round trips (p%u of %u)\n", work, count, percentile,
                  trips->count);
    EXPECT(count <= most, "%s takes %.2f round trips at p%u, but may take only %.2f", work, count,
           percentile, most);
}
