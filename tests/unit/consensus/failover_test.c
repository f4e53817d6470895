/*
 * Goal: a leader whose process has ended is replaced at once, a new cluster elects one at once, and
 * a wrong hint has no effect. A *hint* tells a follower that the leader's process has probably
 * ended (leading/failover.h). A member *stands* when it starts an election.
 *
 * Method: a cluster in simulated time whose timeouts are too long to elect a leader during a test.
 */
#include "support/test.h"

#include "leading/failover.h"
#include "support/seed.h"
#include "world.h"

enum { LATE_MS = 5000, SOON_MS = 1000 };

static struct world *world;
static uint64_t chance;
static unsigned leader, lowest; /* `lowest` is the follower with the lowest id. */

static void
run_ms(unsigned ms)
{
    raft_fixture_step_until_elapsed(&world->fixture, ms);
}

static bool
has_other_leader(struct raft_fixture *fixture, void *but)
{
    const unsigned *not_this = but;
    unsigned found = 0;
    for (unsigned i = 0; i < world->count; i++) {
        found += i != *not_this && raft_state(raft_fixture_get(fixture, i)) == RAFT_LEADER;
    }
    return found > 0;
}

/* Starts a cluster and waits until its leader has committed an entry. */
static void
start_cluster(unsigned count)
{
    unsigned nobody = count;
    world = world_make(count, &shim_rules_all, &chance);
    for (unsigned i = 0; i < count; i++) {
        raft_set_pre_vote(world_raft(world, i), true);
    }
    assert_true(raft_fixture_step_until(&world->fixture, has_other_leader, &nobody, 30000));
    run_ms(500);
    leader = 0;
    while (raft_state(world_raft(world, leader)) != RAFT_LEADER) {
        leader++;
    }
    lowest = leader == 0 ? 1 : 0;
    world_propose(world, leader, 'a');
    run_ms(500);
    for (unsigned i = 0; i < count; i++) {
        assert_int_equal(world_copies(world, 'a'), count);
        if (i != leader) {
            world_raft(world, i)->follower_state.randomized_election_timeout = LATE_MS;
        }
    }
    run_ms(LATE_MS);
}

static void
report_gone(unsigned of)
{
    for (unsigned i = 0; i < world->count; i++) {
        if (i != of) {
            failover_member_gone(&world->shims[i], of + 1, false);
        }
    }
}

static void
replaces_a_dead_leader_within_some_heartbeats(void **state)
{
    (void)state;
    for (unsigned count = 3; count <= 5; count += 2) {
        start_cluster(count);
        raft_term term = world_raft(world, leader)->current_term;
        raft_fixture_kill(&world->fixture, leader);
        report_gone(leader);
        assert_true(raft_fixture_step_until(&world->fixture, has_other_leader, &leader, SOON_MS));
        assert_int_equal(raft_state(world_raft(world, lowest)), RAFT_LEADER);
        assert_int_equal(world_raft(world, lowest)->current_term, term + 1);
    }
}

/* The member with the lowest id normally starts the first election. Here it has a backlog of
 * entries to execute, so as a leader it could not serve requests before it has caught up. */
static void
lets_others_stand_first_if_it_has_a_backlog(void **state)
{
    unsigned last;
    (void)state;
    for (unsigned count = 3; count <= 5; count += 2) {
        start_cluster(count);
        last = leader == count - 1 ? count - 2 : count - 1;
        raft_fixture_kill(&world->fixture, leader);
        for (unsigned i = 0; i < count; i++) {
            if (i != leader) {
                failover_member_gone(&world->shims[i], leader + 1, i != last);
            }
        }
        assert_true(raft_fixture_step_until(&world->fixture, has_other_leader, &leader, SOON_MS));
        assert_int_equal(raft_state(world_raft(world, last)), RAFT_LEADER);
    }
}

static void
stands_soon_if_all_have_a_backlog(void **state)
{
    (void)state;
    start_cluster(3);
    raft_fixture_kill(&world->fixture, leader);
    for (unsigned i = 0; i < 3; i++) {
        if (i != leader) {
            failover_member_gone(&world->shims[i], leader + 1, true);
        }
    }
    assert_true(raft_fixture_step_until(&world->fixture, has_other_leader, &leader, SOON_MS));
    assert_int_equal(raft_state(world_raft(world, lowest)), RAFT_LEADER);
}

/* The election timer of the member with the lowest id expires first. But this member is marked as
 * unfit to lead (`stands_last` in raft/shim.h), so it should lead only if no other member does. */
static void
lets_others_lead_if_one_of_them_can(void **state)
{
    unsigned other;
    (void)state;
    for (unsigned alone = 0; alone <= 1; alone++) {
        start_cluster(3);
        other = 3 - leader - lowest;
        raft_fixture_kill(&world->fixture, leader);
        world->shims[lowest].stands_last = true;
        world_timeout(world, lowest, 1000);
        world_timeout(world, other, alone ? 60000 : 1500);
        assert_true(raft_fixture_step_until(&world->fixture, has_other_leader, &leader, LATE_MS));
        assert_int_equal(raft_state(world_raft(world, alone ? lowest : other)), RAFT_LEADER);
    }
}

static void
waits_for_the_timeout_without_a_hint(void **state)
{
    (void)state;
    start_cluster(3);
    raft_fixture_kill(&world->fixture, leader);
    assert_false(
        raft_fixture_step_until(&world->fixture, has_other_leader, &leader, LATE_MS - 500));
}

/* The member with the lowest id cannot win, because its log is too short. */
static void
lets_the_next_member_stand_if_the_first_cannot_win(void **state)
{
    (void)state;
    start_cluster(3);
    world_cut(world, leader, lowest);
    world_propose(world, leader, 'b');
    run_ms(300);
    assert_int_equal(world_copies(world, 'b'), 2);
    raft_fixture_kill(&world->fixture, leader);
    report_gone(leader);
    assert_true(raft_fixture_step_until(&world->fixture, has_other_leader, &leader, SOON_MS));
    assert_int_equal(raft_state(world_raft(world, 3 - leader - lowest)), RAFT_LEADER);
}

static void
changes_nothing_if_the_leader_is_alive(void **state)
{
    (void)state;
    start_cluster(3);
    raft_term term = world_raft(world, leader)->current_term;
    failover_member_gone(&world->shims[lowest], leader + 1, false);
    run_ms(5 * SOON_MS);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(world_raft(world, i)->current_term, term);
    }
    assert_int_equal(raft_state(world_raft(world, leader)), RAFT_LEADER);
    assert_int_equal(world_raft(world, lowest)->follower_state.current_leader.id, leader + 1);
}

/* The leader is killed while the followers write its last entry. Each repetition kills it, and
 * gives the hint, one millisecond later. A follower that stores an entry between the hint and the
 * election knows no leader, so it acknowledges the entry to no member. */
static void
forgets_a_leader_while_its_entries_are_written(void **state)
{
    enum { WRITE_MS = 30 };
    (void)state;
    for (unsigned ms = 0; ms < 2 * WRITE_MS; ms++) {
        start_cluster(3);
        raft_fixture_set_disk_latency(&world->fixture, lowest, WRITE_MS);
        world_propose(world, leader, 'b');
        run_ms(ms);
        raft_fixture_kill(&world->fixture, leader);
        report_gone(leader);
        assert_true(raft_fixture_step_until(&world->fixture, has_other_leader, &leader, SOON_MS));
    }
}

/* The cluster has never had a leader, so there is none to wait for. */
static void
elects_at_once_in_a_new_cluster(void **state)
{
    unsigned nobody;
    (void)state;
    for (unsigned count = 3; count <= 5; count += 2) {
        nobody = count;
        world = world_make(count, &shim_rules_all, &chance);
        for (unsigned i = 0; i < count; i++) {
            raft_set_pre_vote(world_raft(world, i), true);
            world_timeout(world, i, LATE_MS);
        }
        /* To end a timer early, failover_member_linked() moves its start into the past, but not
         * before time 0. So some time must have passed. */
        run_ms(LATE_MS - 1);
        for (unsigned i = 0; i < count; i++) {
            world_raft(world, i)->election_timer_start = LATE_MS - 1;
            failover_member_linked(&world->shims[i]);
        }
        assert_true(raft_fixture_step_until(&world->fixture, has_other_leader, &nobody, SOON_MS));
        assert_int_equal(raft_state(world_raft(world, 0)), RAFT_LEADER);
    }
}

static void
waits_if_there_may_be_a_leader(void **state)
{
    (void)state;
    start_cluster(3);
    raft_time start = world_raft(world, lowest)->election_timer_start;
    failover_member_linked(&world->shims[lowest]);
    assert_true(world_raft(world, lowest)->election_timer_start == start);
}

static void
ignores_a_member_that_it_does_not_follow(void **state)
{
    (void)state;
    start_cluster(3);
    const struct raft *raft = world_raft(world, lowest);
    raft_time start = raft->election_timer_start;
    failover_member_gone(&world->shims[lowest], 3 - leader - lowest + 1, false);
    failover_member_gone(&world->shims[leader], lowest + 1, false);
    assert_int_equal(raft->follower_state.current_leader.id, leader + 1);
    assert_true(raft->election_timer_start == start);
    assert_int_equal(raft_state(world_raft(world, leader)), RAFT_LEADER);
}

int
main(void)
{
    chance = seed_init();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replaces_a_dead_leader_within_some_heartbeats),
        cmocka_unit_test(lets_others_stand_first_if_it_has_a_backlog),
        cmocka_unit_test(stands_soon_if_all_have_a_backlog),
        cmocka_unit_test(lets_others_lead_if_one_of_them_can),
        cmocka_unit_test(waits_for_the_timeout_without_a_hint),
        cmocka_unit_test(lets_the_next_member_stand_if_the_first_cannot_win),
        cmocka_unit_test(changes_nothing_if_the_leader_is_alive),
        cmocka_unit_test(forgets_a_leader_while_its_entries_are_written),
        cmocka_unit_test(elects_at_once_in_a_new_cluster),
        cmocka_unit_test(waits_if_there_may_be_a_leader),
        cmocka_unit_test(ignores_a_member_that_it_does_not_follow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
