/*
 * Goal: a transfer of the leadership soon ends with the requested leader, or the old one continues
 * to lead, and the outcome is reported correctly. The shim, a layer around libraft, works around
 * faults of libraft with its rules for transfers (raft/shim.h).
 * Method: a cluster in simulated time. If the test turns a rule off, the fault that the rule
 * prevents must appear.
 */
#include "support/test.h"

#include <string.h>

#include "leading/transfer.h"
#include "raft/peek.h"
#include "shim_below.h"
#include "state.h"
#include "world.h"

enum { HEARTBEAT_MS = 100 };

static struct world *world;
static struct transfer transfer;
static struct {
    unsigned times;
    uint32_t leader_id;
    const char *why;
} outcome;

static void
run_ms(unsigned ms)
{
    raft_fixture_step_until_elapsed(&world->fixture, ms);
}

static void
transfer_ended(void *context, uint32_t leader_id, const char *why)
{
    (void)context;
    outcome.times++;
    outcome.leader_id = leader_id;
    outcome.why = why;
}

static bool
leads(unsigned i)
{
    return raft_state(world_raft(world, i)) == RAFT_LEADER;
}

/* Starts a cluster in which member 0 leads, has committed an entry and reaches all others. */
static void
start_cluster(unsigned count, const struct shim_rules *rules)
{
    world = world_make(count, rules, NULL);
    raft_fixture_elect(&world->fixture, 0);
    run_ms(300);
    world_propose(world, 0, 'a');
    run_ms(1500);
    assert_true(leads(0));
    transfer_init(&transfer, &world->shims[0], NULL);
    memset(&outcome, 0, sizeof outcome);
}

/* The disk of member 1, whose id is 2, is too slow for a transfer. */
static void
start_cluster_with_slow_member_1(void)
{
    start_cluster(3, &shim_rules_all);
    raft_fixture_set_disk_latency(&world->fixture, 1, 5000);
    world_propose(world, 0, 'b');
    run_ms(100);
}

static bool
has_ended(struct raft_fixture *fixture, void *context)
{
    (void)fixture;
    (void)context;
    transfer_settle(&transfer);
    return outcome.times > 0;
}

/* Transfers the leadership to member `id`, or to any member if it is 0. Returns the duration in
 * ms. */
static raft_time
transfer_to(raft_id id)
{
    raft_time begin = raft_fixture_time(&world->fixture);
    assert_int_equal(transfer_begin(&transfer, id, transfer_ended, NULL), QO_OK);
    assert_true(raft_fixture_step_until(&world->fixture, has_ended, NULL, 10000));
    assert_int_equal(outcome.times, 1);
    return raft_fixture_time(&world->fixture) - begin;
}

/* -- Transfers --------------------------------------------------------------------------------- */

static void
transfers_to_the_requested_member(void **state)
{
    (void)state;
    for (unsigned count = 3; count <= 5; count += 2) {
        start_cluster(count, &shim_rules_all);
        world_propose(world, 0, 'b');
        assert_true(transfer_to(3) < 5 * HEARTBEAT_MS);
        assert_true(outcome.why == NULL && outcome.leader_id == 3 && leads(2));
        run_ms(500);
        assert_int_equal(world_copies(world, 'b'), count);
    }
}

static void
transfers_to_the_member_that_misses_the_fewest_entries(void **state)
{
    (void)state;
    start_cluster(3, &shim_rules_all);
    raft_fixture_set_disk_latency(&world->fixture, 1, 60000);
    world_propose(world, 0, 'b');
    run_ms(100);
    assert_true(transfer_to(0) < 5 * HEARTBEAT_MS);
    assert_true(outcome.why == NULL && outcome.leader_id == 3 && leads(2));
}

/* A libraft leader commits only entries that are on its own disk. The disk of the old leader is
 * slow, so it does not commit its last entry, and the transfer must not wait for that. */
static void
does_not_wait_for_the_disk_of_the_old_leader(void **state)
{
    (void)state;
    for (unsigned count = 3; count <= 5; count += 2) {
        start_cluster(count, &shim_rules_all);
        raft_fixture_set_disk_latency(&world->fixture, 0, 60000);
        world_propose(world, 0, 'b');
        run_ms(100);
        assert_true(world_raft(world, 0)->last_stored < raft_last_index(world_raft(world, 0)));
        assert_true(transfer_to(0) < 5 * HEARTBEAT_MS);
        assert_true(outcome.why == NULL && outcome.leader_id != 1);
        run_ms(500);
        assert_int_equal(world_copies(world, 'b'), count - 1);
    }
}

/* The answers of the target take so long that it always seems to miss many entries. */
static void
transfers_to_a_distant_member_under_load(void **state)
{
    enum { LATENCY_MS = 100, STEP_MS = 20, BURST = QO_PROPOSALS_MAX + 1 };
    (void)state;
    start_cluster(3, &shim_rules_all);
    raft_fixture_set_network_latency(&world->fixture, 2, LATENCY_MS);
    assert_int_equal(transfer_begin(&transfer, 3, transfer_ended, NULL), QO_OK);
    for (unsigned ms = 0; !transfer_holds(&transfer); ms += STEP_MS) {
        assert_true(ms < QO_TRANSFER_HOLD_MS);
        for (unsigned i = 0; i < BURST; i++) {
            world_propose(world, 0, 'b');
        }
        transfer_settle(&transfer);
        run_ms(STEP_MS);
    }
    assert_true(raft_fixture_step_until(&world->fixture, has_ended, NULL, 10000));
    assert_true(outcome.why == NULL && leads(2));
}

static void
rejects_members_that_cannot_lead(void **state)
{
    (void)state;
    start_cluster(3, &shim_rules_all);
    /* Id 1 is the leader itself, and id 4 does not exist. */
    assert_int_equal(transfer_begin(&transfer, 1, transfer_ended, NULL), QO_NOT_FOUND);
    assert_int_equal(transfer_begin(&transfer, 4, transfer_ended, NULL), QO_NOT_FOUND);
    assert_int_equal(transfer_begin(&transfer, 2, transfer_ended, NULL), QO_OK);
    assert_int_equal(transfer_begin(&transfer, 3, transfer_ended, NULL), QO_OVERLOADED);
    world = world_make(1, &shim_rules_all, NULL);
    run_ms(100);
    assert_true(leads(0));
    transfer_init(&transfer, &world->shims[0], NULL);
    assert_int_equal(transfer_begin(&transfer, 0, transfer_ended, NULL), QO_NOT_FOUND);
}

static void
continues_to_lead_if_the_target_cannot(void **state)
{
    (void)state;
    start_cluster_with_slow_member_1();
    (void)transfer_to(2);
    assert_string_equal(outcome.why, "it did not become the leader");
    assert_true(outcome.leader_id == 1 && leads(0));
    world_propose(world, 0, 'c');
    assert_int_equal(world->refused_count, 0);
    world_isolate(world, 2);
    run_ms(1200); /* Id 3 does not respond any more; id 2 still does. */
    memset(&outcome, 0, sizeof outcome);
    assert_int_equal(transfer_to(3), 0);
    assert_string_equal(outcome.why, "it does not respond");
}

static void
continues_to_lead_if_the_target_loses_its_vote(void **state)
{
    (void)state;
    start_cluster_with_slow_member_1();
    assert_int_equal(transfer_begin(&transfer, 2, transfer_ended, NULL), QO_OK);
    transfer_settle(&transfer);
    assert_int_equal(outcome.times, 0);
    world_raft(world, 0)->configuration.servers[1].role = RAFT_STANDBY;
    transfer_settle(&transfer);
    assert_int_equal(outcome.times, 1);
    assert_string_equal(outcome.why, "it is no longer a voter");
    assert_true(outcome.leader_id == 1 && leads(0));
    world_raft(world, 0)->configuration.servers[1].role = RAFT_VOTER;
}

/* Another member wins the election before the target. */
static void
reports_another_leader(void **state)
{
    (void)state;
    start_cluster_with_slow_member_1();
    assert_int_equal(transfer_begin(&transfer, 2, transfer_ended, NULL), QO_OK);
    struct raft_transfer request;
    shim_enter(&world->shims[0]);
    assert_int_equal(raft_transfer(world_raft(world, 0), &request, 3, NULL), 0);
    shim_leave(&world->shims[0]);
    assert_true(raft_fixture_step_until(&world->fixture, has_ended, NULL, 10000));
    assert_string_equal(outcome.why, "another member is now the leader");
    assert_true(outcome.leader_id == 3 && leads(2));
}

static bool
has_stepped_down(struct raft_fixture *fixture, void *context)
{
    return has_ended(fixture, context) || !leads(0);
}

/* The votes for the target are lost, so the cluster needs a second election. */
static void
waits_for_a_second_election(void **state)
{
    (void)state;
    start_cluster(3, &shim_rules_all);
    world_cut(world, 2, 1);
    assert_int_equal(transfer_begin(&transfer, 2, transfer_ended, NULL), QO_OK);
    for (unsigned i = 0; i < 3; i++) {
        world_timeout(world, i, i == 1 ? 1500 : 1900); /* The target tries again first. */
    }
    while (raft_state(world_raft(world, 1)) != RAFT_CANDIDATE) {
        transfer_settle(&transfer);
        (void)raft_fixture_step(&world->fixture);
    }
    world_cut(world, 0, 1);
    assert_true(raft_fixture_step_until(&world->fixture, has_stepped_down, NULL, 1000));
    assert_false(
        raft_fixture_step_until(&world->fixture, has_ended, NULL, QO_TRANSFER_LOOK_MS + 200));
    world_mend(world, 0, 1);
    world_mend(world, 2, 1);
    assert_true(raft_fixture_step_until(&world->fixture, has_ended, NULL, 10000));
    assert_true(outcome.why == NULL && outcome.leader_id == 2 && leads(1));
}

/* -- Rules ------------------------------------------------------------------------------------- */

/* Sends the signal to start an election (TimeoutNow), as leader `from` would. */
static void
signal_member(unsigned from, unsigned to)
{
    struct raft *raft = world_raft(world, to);
    struct shim *shim = &world->shims[to];
    struct raft_message message = {
        .type = RAFT_IO_TIMEOUT_NOW,
        .server_id = from + 1,
        .server_address = world_raft(world, from)->address,
        .timeout_now = {.term = raft->current_term,
                        .last_log_index = raft_last_index(raft),
                        .last_log_term = peek_term(raft, raft_last_index(raft))},
    };
    shim_enter(shim);
    shim->recv(&shim->io, &message);
    shim_leave(shim);
    shim_settle(shim);
}

/* Member 0 starts a transfer to member 1, which does not receive the signal. */
static void
begin_lost_transfer(struct raft_transfer *request)
{
    world_cut(world, 0, 1);
    shim_enter(&world->shims[0]);
    assert_int_equal(raft_transfer(world_raft(world, 0), request, 2, NULL), 0);
    shim_leave(&world->shims[0]);
    run_ms(30);
    world_mend(world, 0, 1);
}

static const struct shim_rules *rules_of_both;

/* Member 2 starts an election first and gets the vote of member 0. Then member 1 starts one in the
 * same term. */
static void
start_two_elections(void)
{
    struct raft_transfer request;
    start_cluster(3, rules_of_both);
    begin_lost_transfer(&request);
    world_cut(world, 1, 2);
    world_cut(world, 2, 1);
    signal_member(0, 2);
    run_ms(5);
    signal_member(0, 1);
    run_ms(100);
}

/* libraft's simulated cluster ends the process if a term has two leaders. */
static bool
votes_twice_in_a_term(const struct shim_rules *rules)
{
    rules_of_both = rules;
    return status_of_child(start_two_elections) != 0;
}

/* Member 0 has started a transfer. Member 2 leads, and soon after that member 0 leads again.
 * Without the rule, member 0 still waits for the end of the transfer and rejects proposals. */
static bool
starts_a_term_without_proposals(const struct shim_rules *rules)
{
    struct raft_transfer request;
    start_cluster(3, rules);
    begin_lost_transfer(&request);
    signal_member(0, 2);
    run_ms(150);
    assert_true(leads(2));
    signal_member(2, 0);
    run_ms(100);
    assert_true(leads(0));
    world_propose(world, 0, 'b');
    return world->refused_count > 0;
}

/* The target gets the signal while it is still writing an entry to its disk. */
static bool
signals_once_and_too_early(const struct shim_rules *rules)
{
    start_cluster(3, rules);
    world_propose(world, 0, 'b');
    (void)transfer_to(2);
    return outcome.why != NULL;
}

static void
works_around_each_fault(void **state)
{
    static const struct world_fault faults[] = {
        {"vote_once", votes_twice_in_a_term, {.vote_once = true}, {0}},
        {"end_transfers", starts_a_term_without_proposals, {.end_transfers = true}, {0}},
        {"transfer_stored",
         signals_once_and_too_early,
         {.stored_candidacy = true, .transfer_stored = true},
         {.stored_candidacy = true}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        world_expect_rule_works(&faults[i]);
    }
}

static void
does_not_lead_without_a_log(void **state)
{
    static struct consensus waiting = {.without_log = true};
    (void)state;
    assert_int_equal(consensus_transfer(&waiting, 0, transfer_ended, NULL), QO_NOT_LEADER);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(transfers_to_the_requested_member),
        cmocka_unit_test(transfers_to_the_member_that_misses_the_fewest_entries),
        cmocka_unit_test(does_not_wait_for_the_disk_of_the_old_leader),
        cmocka_unit_test(transfers_to_a_distant_member_under_load),
        cmocka_unit_test(rejects_members_that_cannot_lead),
        cmocka_unit_test(continues_to_lead_if_the_target_cannot),
        cmocka_unit_test(continues_to_lead_if_the_target_loses_its_vote),
        cmocka_unit_test(reports_another_leader),
        cmocka_unit_test(waits_for_a_second_election),
        cmocka_unit_test(works_around_each_fault),
        cmocka_unit_test(does_not_lead_without_a_log),
    };
    return cmocka_run_group_tests_name("consensus/transfer", tests, NULL, NULL);
}
