/*
 * Goal: under random network faults, no two members apply different entries, no acknowledged entry
 * is lost, and a healed cluster catches up.
 *
 * Method: clusters of three and five members in simulated time, each from one seed. A run has
 * network partitions in one or both directions, slow links, slow disks, and writes at every member
 * that considers itself the leader. Then the network heals, and a last write must reach all
 * members. QO_SEED repeats a run; QO_CAMPAIGN sets the number of runs. tests/simulation covers
 * crashes and lost writes.
 */
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "support/seed.h"
#include "world.h"

enum { SEEDS = SEED_ROUNDS(250), SEEDS_MIN = 10, FAULTS_MS = 25000, HEALED_MS = 60000 };
static const int64_t budget_us = 25000000; /* Real time. A slow host runs fewer seeds. */

static struct world *world; /* The cluster under test. */

/* Counts what has happened in all runs together. If these numbers were too low, the test would
 * prove little. */
struct coverage {
    uint32_t acknowledged, refused, unanswered, cuts, terms;
};

static void
heal_network(void)
{
    for (unsigned i = 0; i < world->count; i++) {
        world_join(world, i);
        raft_fixture_set_network_latency(&world->fixture, i, 5);
    }
}

static void
add_fault(uint64_t *chance, struct coverage *coverage)
{
    unsigned i = (unsigned)seed_below(chance, world->count);
    unsigned j = (unsigned)((i + 1 + seed_below(chance, world->count - 1)) % world->count);
    switch (seed_below(chance, 5)) {
    case 0:
        world_isolate(world, i);
        coverage->cuts++;
        break;
    case 1:
        world_cut(world, i, j);
        coverage->cuts++;
        break;
    case 2:
        world_cut(world, i, j);
        world_cut(world, j, i);
        break;
    case 3:
        raft_fixture_set_network_latency(&world->fixture, i, 1 + (unsigned)seed_below(chance, 200));
        break;
    default:
        heal_network();
        break;
    }
}

static void
propose_everywhere(uint32_t *value)
{
    for (unsigned i = 0; i < world->count; i++) {
        if (raft_state(world_raft(world, i)) == RAFT_LEADER) {
            (*value)++;
            world_propose(world, i, *value);
        }
    }
}

/* Checks that no member's commit index decreases, and that the entry at this index is on the
 * member's disk. */
static void
check_commit_indexes(raft_index seen[WORLD_MAX])
{
    for (unsigned i = 0; i < world->count; i++) {
        const struct raft *raft = world_raft(world, i);
        assert_true(raft->commit_index >= seen[i] && raft->commit_index <= raft->last_stored);
        seen[i] = raft->commit_index;
    }
}

/* Runs for FAULTS_MS with faults and writes. */
static void
run_faults(uint64_t *chance, struct coverage *coverage, uint32_t *value)
{
    raft_time fault_at = 2000, write_at = 0, now = 0;
    raft_index seen[WORLD_MAX] = {0};
    while (now < FAULTS_MS) {
        (void)raft_fixture_step(&world->fixture);
        check_commit_indexes(seen);
        now = raft_fixture_time(&world->fixture);
        if (now >= fault_at) {
            add_fault(chance, coverage);
            fault_at = now + 100 + seed_below(chance, 1500);
        }
        if (now >= write_at) {
            propose_everywhere(value);
            write_at = now + 5 + seed_below(chance, 60);
        }
    }
}

static bool
all_members_have_value(struct raft_fixture *fixture, void *value)
{
    (void)fixture;
    return world_copies(world, *(uint32_t *)value) == world->count;
}

/* Returns whether a write after healing reaches all members. */
static bool
catches_up(uint32_t *value)
{
    raft_time end = raft_fixture_time(&world->fixture) + HEALED_MS;
    heal_network();
    while (raft_fixture_time(&world->fixture) < end) {
        raft_fixture_step_until_elapsed(&world->fixture, 2000);
        propose_everywhere(value);
        if (raft_fixture_step_until(&world->fixture, all_members_have_value, value, 3000)) {
            return true;
        }
    }
    return false;
}

static const char *
run_seed(uint64_t seed, struct coverage *coverage)
{
    uint64_t chance = seed;
    uint32_t value = 0;
    world = world_make(seed % 4 == 0 ? 5 : 3, &shim_rules_all, &chance);
    for (unsigned i = 0; i < world->count; i++) {
        raft_set_pre_vote(world_raft(world, i), true);
        raft_fixture_set_disk_latency(&world->fixture, i, 1 + (unsigned)seed_below(&chance, 10));
        raft_fixture_set_network_latency(&world->fixture, i, 1 + (unsigned)seed_below(&chance, 30));
    }
    run_faults(&chance, coverage, &value);
    bool level = catches_up(&value);
    coverage->acknowledged += world->acknowledged_count;
    coverage->refused += world->refused_count;
    coverage->unanswered += world->proposed_count - world->acknowledged_count;
    coverage->terms += (uint32_t)world_raft(world, 0)->current_term;
    if (world_diverged(world)) {
        return "two members applied different entries";
    }
    if (!level) {
        return "not caught up after healing";
    }
    for (uint32_t i = 0; i < world->acknowledged_count; i++) {
        if (world_copies(world, world->acknowledged[i]) != world->count) {
            return "an acknowledged entry is missing";
        }
    }
    return NULL;
}

static void
loses_nothing_under_network_faults(void **state)
{
    struct coverage coverage = {0};
    uint64_t seed = seed_init();
    const char *count = getenv("QO_CAMPAIGN");
    unsigned seeds = count != NULL ? (unsigned)strtoul(count, NULL, 10) : SEEDS;
    int64_t end_us = clock_monotonic_us() + budget_us;
    unsigned done = 0;
    (void)state;
    while (done < seeds && (done < SEEDS_MIN || count != NULL || clock_monotonic_us() < end_us)) {
        const char *fault = run_seed(seed + done, &coverage);
        if (fault != NULL) {
            fail_msg("%s: replay with QO_CAMPAIGN=1 QO_SEED=%llu", fault,
                     (unsigned long long)(seed + done));
        }
        done++;
    }
    (void)printf("%u seeds: %u acknowledged, %u without an answer, %u cuts, %u terms\n", done,
                 coverage.acknowledged, coverage.unanswered, coverage.cuts, coverage.terms);
    if (done >= SEEDS_MIN) {
        assert_true(coverage.acknowledged > 100 * done && coverage.unanswered > done);
        assert_true(coverage.cuts > done && coverage.terms > 2 * done);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(loses_nothing_under_network_faults),
    };
    return cmocka_run_group_tests_name("consensus/campaign", tests, NULL, NULL);
}
