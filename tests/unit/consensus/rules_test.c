/*
 * Goal: the shim, a layer around libraft, works around faults of libraft. It has a rule for each
 * fault (raft/shim.h). This file tests the rules for the core of libraft.
 * Method: the scenario of the fault in simulated time, three times: without the rule, where the
 * fault must appear; with only that rule; and with all rules.
 */
#include "support/test.h"

#include <string.h>

#include "raft/peek.h"
#include "world.h"

static struct world *world; /* The cluster under test. */

static void
run_ms(unsigned ms)
{
    raft_fixture_step_until_elapsed(&world->fixture, ms);
}

static bool
reaches_state(unsigned i, int state, unsigned within_ms)
{
    return raft_fixture_step_until_state_is(&world->fixture, i, state, within_ms);
}

static bool
has_leader(struct raft_fixture *fixture, void *but)
{
    const unsigned *not_this = but;
    for (unsigned i = 0; i < world->count; i++) {
        if (i != *not_this && raft_state(raft_fixture_get(fixture, i)) == RAFT_LEADER) {
            return true;
        }
    }
    return false;
}

static unsigned
wait_for_leader_except(unsigned but)
{
    unsigned i = 0;
    assert_true(raft_fixture_step_until(&world->fixture, has_leader, &but, 30000));
    while (i == but || raft_state(world_raft(world, i)) != RAFT_LEADER) {
        i++;
    }
    return i;
}

/*
 * Member 0 leads, is cut off, and is the only member that stores the entries x, y and z. When
 * member 0 is back, the new leader sends it an empty heartbeat. Before the answer arrives, a client
 * proposes entry b. The leader takes the answer as proof that member 0 has b, acknowledges b, and
 * dies. But member 0 has x, y and z.
 */
static bool
counts_a_tail_that_was_never_compared(const struct shim_rules *rules)
{
    world = world_make(3, rules, NULL);
    raft_fixture_elect(&world->fixture, 0);
    run_ms(200);
    world_propose(world, 0, 'a');
    run_ms(500);
    world_isolate(world, 0);
    for (uint32_t value = 'x'; value <= 'z'; value++) {
        world_propose(world, 0, value);
    }
    raft_fixture_set_randomized_election_timeout(&world->fixture, 0, 60000);
    assert_true(reaches_state(0, RAFT_FOLLOWER, 5000));
    world_join(world, 0);
    world_timeout(world, 0, 60000);
    unsigned leader = wait_for_leader_except(0), other = 3 - leader;
    world_cut(world, leader, other);
    world_cut(world, other, leader);
    world_propose(world, leader, 'b');
    run_ms(400);
    bool acknowledged = world_acknowledged(world, 'b');
    raft_fixture_kill(&world->fixture, leader);
    world_timeout(world, 0, 1200);
    world_timeout(world, other, 1900);
    unsigned next = wait_for_leader_except(leader);
    world_propose(world, next, 'c');
    run_ms(3000);
    return world_diverged(world) || (acknowledged && world_copies(world, 'b') < 2);
}

/*
 * Member 4 writes entry x of leader 0 to its slow disk. When the write ends, member 4 already
 * follows member 1, and sends the acknowledgement to it. Member 1 counts the acknowledgement for
 * its own entry b, which has the same index as x.
 */
static bool
counts_an_ack_for_another_leaders_entry(const struct shim_rules *rules)
{
    world = world_make(5, rules, NULL);
    raft_fixture_elect(&world->fixture, 0);
    run_ms(500);
    for (unsigned i = 1; i < 4; i++) { /* Only member 4 receives x. */
        world_cut(world, 0, i);
        world_cut(world, i, 0);
        world_timeout(world, i, i == 1 ? 1500 : 3000);
    }
    raft_fixture_set_disk_latency(&world->fixture, 4, 4500);
    world_propose(world, 0, 'x');
    run_ms(100);
    world_isolate(world, 0);
    raft_fixture_set_randomized_election_timeout(&world->fixture, 0, 60000);
    world_timeout(world, 4, 60000);
    assert_true(reaches_state(1, RAFT_LEADER, 4000));
    run_ms(120); /* The first heartbeats of member 1 have arrived. */
    world_cut(world, 1, 4);
    world_cut(world, 1, 3); /* Member 4 still reaches member 1. */
    world_cut(world, 3, 1);
    world_propose(world, 1, 'b');
    run_ms(4600 - 1500 + 400);
    bool acknowledged = world_acknowledged(world, 'b');
    raft_fixture_kill(&world->fixture, 1);
    raft_fixture_kill(&world->fixture, 2);
    raft_fixture_set_disk_latency(&world->fixture, 4, 10);
    world_join(world, 0);
    world_timeout(world, 0, 1200);
    world_timeout(world, 3, 3000);
    world_timeout(world, 4, 3000);
    run_ms(4000);
    /* Members 0, 3 and 4 are a majority, so each acknowledged write must be on one of them. */
    unsigned copies = 0;
    for (unsigned i = 0; i < world->count; i++) {
        for (uint32_t at = 0; i != 1 && i != 2 && at < world->histories[i].count; at++) {
            copies += world->histories[i].values[at] == 'b';
        }
    }
    return world_diverged(world) || (acknowledged && copies == 0);
}

/*
 * Figure 8 of the Raft paper: only member 1 has entry x of term 2, and only member 0 has entry y of
 * a later term. Member 1 leads again, copies x to member 2, counts two copies and applies x. Then
 * member 1 dies. Member 0 leads, because its last entry has a higher term, and overwrites x.
 */
static bool
commits_an_entry_of_an_old_term_by_counting(const struct shim_rules *rules)
{
    world = world_make(3, rules, NULL);
    raft_fixture_elect(&world->fixture, 1);
    run_ms(200);
    world_propose(world, 1, 'a');
    run_ms(500);
    world_isolate(world, 1);
    world_propose(world, 1, 'x');
    raft_fixture_set_randomized_election_timeout(&world->fixture, 1, 90000);
    world_timeout(world, 0, 1000);
    world_timeout(world, 2, 1900);
    assert_true(reaches_state(1, RAFT_FOLLOWER, 5000));
    assert_true(reaches_state(0, RAFT_LEADER, 30000));
    world_isolate(world, 0);
    world_propose(world, 0, 'y');
    raft_fixture_set_randomized_election_timeout(&world->fixture, 0, 90000);
    assert_true(reaches_state(0, RAFT_FOLLOWER, 5000));
    world_join(world, 1);
    world_cut(world, 0, 1);
    world_cut(world, 1, 0);
    world_timeout(world, 1, 1100);
    world_timeout(world, 2, 1700);
    (void)reaches_state(1, RAFT_LEADER, 10000);
    run_ms(2000);
    raft_fixture_kill(&world->fixture, 1);
    world_mend(world, 0, 2);
    world_mend(world, 2, 0);
    world_timeout(world, 0, 1100);
    world_timeout(world, 2, 1900);
    unsigned next = wait_for_leader_except(1);
    world_propose(world, next, 'z');
    run_ms(3000);
    for (unsigned i = 0; i < 3; i++) {
        if (raft_state(world_raft(world, i)) == RAFT_UNAVAILABLE) {
            return true;
        }
    }
    return world_diverged(world);
}

/* Writes arrive continuously, and the leader's disk is faster than a round trip to a follower. */
static bool
never_commits_under_continuous_writes(const struct shim_rules *rules)
{
    world = world_make(3, rules, NULL);
    raft_fixture_elect(&world->fixture, 0);
    run_ms(200);
    for (unsigned i = 0; i < 3; i++) {
        raft_fixture_set_disk_latency(&world->fixture, i, 1);
        raft_fixture_set_network_latency(&world->fixture, i, 5);
    }
    raft_time last = raft_fixture_time(&world->fixture), end = last + 2000;
    uint32_t value = 0;
    while (raft_fixture_time(&world->fixture) < end) {
        (void)raft_fixture_step(&world->fixture);
        if (raft_fixture_time(&world->fixture) >= last + 5) {
            last = raft_fixture_time(&world->fixture);
            value++;
            world_propose(world, 0, value);
        }
    }
    assert_true(value > 300);
    return world->acknowledged_count < value * 9 / 10;
}

/*
 * When the leader dies, member 1 has an entry in memory that is not on its disk. If it won an
 * election, it would lead with entries that it can lose in a crash.
 */
static bool
becomes_a_candidate_with_unstored_entries(const struct shim_rules *rules)
{
    world = world_make(3, rules, NULL);
    raft_fixture_elect(&world->fixture, 0);
    run_ms(500);
    raft_fixture_set_disk_latency(&world->fixture, 1, 20000);
    world_propose(world, 0, 'x');
    run_ms(100);
    raft_fixture_kill(&world->fixture, 0);
    world_timeout(world, 1, 1000);
    world_timeout(world, 2, 60000);
    bool was_candidate = reaches_state(1, RAFT_CANDIDATE, 8000);
    const struct raft *raft = world_raft(world, 1);
    return was_candidate && raft->last_stored < raft_last_index(world_raft(world, 1));
}

/*
 * Member 0 was cut off with as many uncommitted entries as a leader may have. The new leader has
 * other entries at those indexes, and searches for the last common one, starting at the end as
 * after an election. Without the rule, the search goes back by one entry per heartbeat.
 */
static bool
goes_back_one_entry_per_heartbeat(const struct shim_rules *rules)
{
    enum { HEARTBEAT_MS = 100, TAIL = QO_PROPOSALS_MAX, ALL = 3 * TAIL };
    world = world_make(3, rules, NULL);
    raft_fixture_elect(&world->fixture, 0);
    run_ms(500);
    world_isolate(world, 0);
    for (uint32_t value = 1; value <= TAIL; value++) {
        world_propose(world, 0, value);
    }
    raft_fixture_set_randomized_election_timeout(&world->fixture, 0, 60000);
    assert_true(reaches_state(0, RAFT_FOLLOWER, 5000));
    unsigned leader = wait_for_leader_except(0);
    for (uint32_t value = TAIL + 1; value <= TAIL + ALL; value++) {
        world_propose(world, leader, value);
        run_ms(100);
    }
    world_timeout(world, 0, 60000);
    world_join(world, 0);
    peek_probe_from_end(world_raft(world, leader), 1);
    raft_time begin = raft_fixture_time(&world->fixture), now = begin;
    while (world->histories[0].count < ALL && now < begin + 2 * TAIL * HEARTBEAT_MS) {
        (void)raft_fixture_step(&world->fixture);
        now = raft_fixture_time(&world->fixture);
    }
    assert_int_equal(world->histories[0].count, ALL);
    assert_false(world_diverged(world));
    return now - begin > 6 * HEARTBEAT_MS;
}

/*
 * The leader's messages stop. Member 1 starts an election after a second. Member 2 would do so
 * after a minute. Until then, member 2 refuses its vote to member 1, because it still regards
 * member 0 as the leader.
 */
static bool
waits_for_the_slowest_follower(const struct shim_rules *rules)
{
    unsigned dead = 0;
    world = world_make(3, rules, NULL);
    raft_fixture_elect(&world->fixture, dead);
    run_ms(500);
    raft_fixture_kill(&world->fixture, dead);
    world_timeout(world, 1, 1000);
    world_timeout(world, 2, 60000);
    return !raft_fixture_step_until(&world->fixture, has_leader, &dead, 5000);
}

static void
works_around_each_fault(void **state)
{
    static const struct world_fault faults[] = {
        {"clamp_acks, a tail", counts_a_tail_that_was_never_compared, {.clamp_acks = true}, {0}},
        {"clamp_acks, another leader",
         counts_an_ack_for_another_leaders_entry,
         {.clamp_acks = true},
         {0}},
        {"own_entry_first",
         commits_an_entry_of_an_old_term_by_counting,
         {.own_entry_first = true},
         {0}},
        {"step_back", goes_back_one_entry_per_heartbeat, {.step_back = true}, {0}},
        {"pace_completions",
         never_commits_under_continuous_writes,
         {.pace_completions = true},
         {0}},
        {"forget_silent", waits_for_the_slowest_follower, {.forget_silent = true}, {0}},
        {"stored_candidacy",
         becomes_a_candidate_with_unstored_entries,
         {.stored_candidacy = true},
         {0}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        world_expect_rule_works(&faults[i]);
    }
}

static void
ignore_outcome(struct raft_change *request, int status)
{
    (void)request;
    (void)status; /* The change is never committed, or its leader dies. */
}

static void
remove_member(unsigned leader, raft_id id)
{
    /* Static, because libraft uses a request after the call has returned. */
    static struct raft_change requests[WORLD_MAX];
    struct shim *shim = &world->shims[leader];
    if (shim_may_change(shim)) {
        shim_enter(shim);
        assert_int_equal(
            raft_remove(world_raft(world, leader), &requests[leader], id, ignore_outcome), 0);
        shim_leave(shim);
    }
}

/*
 * Of four members, member 0 leads and removes member 3, but no other member receives this change.
 * The others elect member 1, which removes member 0 and then reaches only member 3. Now there are
 * two majorities: members 1 and 3 in the configuration of member 1 (members 1, 2 and 3), and
 * members 0 and 2 in that of member 0 (members 0, 1 and 2).
 */
static bool
commits_with_two_majorities(const struct shim_rules *rules)
{
    world = world_make(4, rules, NULL);
    raft_fixture_elect(&world->fixture, 0);
    run_ms(500);
    world_isolate(world, 0);
    remove_member(0, 4);
    for (unsigned i = 2; i < 4; i++) {
        world_timeout(world, i, 60000);
    }
    assert_true(reaches_state(1, RAFT_LEADER, 30000));
    world_cut(world, 1, 2);
    world_cut(world, 2, 1);
    remove_member(1, 1);
    run_ms(300);
    world_propose(world, 1, 'b');
    run_ms(500);
    world_isolate(world, 1);
    world_isolate(world, 3);
    world_mend(world, 0, 2);
    world_mend(world, 2, 0);
    assert_true(reaches_state(0, RAFT_LEADER, 120000));
    run_ms(500);
    world_propose(world, 0, 'c');
    run_ms(500);
    return world_diverged(world);
}

static void
changes_members_only_after_an_entry_of_its_own_term(void **state)
{
    struct shim_rules rules = shim_rules_all;
    (void)state;
    assert_false(commits_with_two_majorities(&rules));
    rules.change_in_own_term = false;
    assert_true(commits_with_two_majorities(&rules));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(works_around_each_fault),
        cmocka_unit_test(changes_members_only_after_an_entry_of_its_own_term),
    };
    return cmocka_run_group_tests_name("consensus/rules", tests, NULL, NULL);
}
