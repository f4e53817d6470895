/*
 * Goal: the shim, a layer around libraft, follows its rules for changes of members (raft/shim.h).
 * Without a rule, libraft makes the mistake that the rule prevents.
 *
 * Method: single calls of the shim with a struct raft that the test sets (shim_below.h).
 */
#include "support/test.h"

#include "shim_below.h"

#include "raft/configuration.h"
#include "raft/shim_parts.h"
#include "state.h"

/* Returns a configuration with members 1 to `count`. The first `voters` of them vote. */
static struct raft_configuration
members(unsigned count, unsigned voters)
{
    static const char *const addresses[] = {"", "a:1", "a:2", "a:3", "a:4"};
    struct raft_configuration configuration;
    raft_configuration_init(&configuration);
    for (unsigned id = 1; id <= count; id++) {
        int role = id <= voters ? RAFT_VOTER : RAFT_STANDBY;
        assert_int_equal(raft_configuration_add(&configuration, id, addresses[id], role), 0);
    }
    return configuration;
}

static struct raft_entry
change_entry(unsigned count, unsigned voters)
{
    struct raft_configuration configuration = members(count, voters);
    struct raft_entry entry = {.term = 3, .type = RAFT_CHANGE};
    assert_int_equal(raft_configuration_encode(&configuration, &entry.buf), 0);
    raft_configuration_close(&configuration);
    return entry;
}

/* Loads the log of member 1, which has two configurations: entry 1 with three voters, and entry 3,
 * in which only the first `voters` members vote. The member does not know whether entry 3 is
 * committed. */
static void
load_log(unsigned voters)
{
    struct raft *raft = &fake->raft;
    static struct raft_entry log[4];
    raft_free(log[0].buf.base); /* From the previous test. */
    raft_free(log[2].buf.base);
    log[0] = change_entry(3, 3);
    log[1] = log[3] = entries[0];
    log[2] = change_entry(3, voters);
    raft->id = 1;
    raft->address = (char *)(uintptr_t) "a:1";
    raft->configuration = members(3, voters);
    raft->configuration_index = 3;
    raft->commit_index = 1;
    raft->log.entries = log;
    raft->log.size = 4;
    raft->log.back = 3;
    shim_members_loaded(&fake->shim, NULL, 1, log, 3);
    shim_members_start(&fake->shim);
}

static void
treats_a_loaded_configuration_as_uncommitted(void **state)
{
    (void)state;
    load_log(2);
    assert_int_equal(fake->raft.configuration_uncommitted_index, 3);
    assert_int_equal(fake->raft.configuration_index, 1);
    assert_int_equal(configuration_voters(&fake->shim.committed), 3);
    (void)set_up(NULL);
    /* Without the rule, libraft treats entry 3 as committed. */
    fake->shim.rules.doubt_loaded = false;
    load_log(2);
    assert_int_equal(fake->raft.configuration_uncommitted_index, 0);
}

/* The configuration of entry 4 is committed. But after a restart, libraft applies that of entry 3
 * again. The shim must keep the newer one. */
static void
never_returns_to_an_older_configuration(void **state)
{
    (void)state;
    load_log(2);
    fake->shim.committed_at = 4;
    fake->raft.configuration_index = 3;
    shim_keep_committed(&fake->shim);
    assert_int_equal(fake->shim.committed_at, 4);
    assert_int_equal(configuration_voters(&fake->shim.committed), 3);
}

/* The leader of term `term` sends a different entry 3, which has term 4. In the leader's log, entry
 * 2 has the term `before`. */
static void
receive_other_entry(raft_term term, raft_term before)
{
    struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES};
    struct raft_entry *list = raft_calloc(1, sizeof *list);
    *list = (struct raft_entry){.term = 4, .type = RAFT_COMMAND};
    message.append_entries = (struct raft_append_entries){.term = term,
                                                          .prev_log_index = 2,
                                                          .prev_log_term = before,
                                                          .entries = list,
                                                          .n_entries = 1};
    receive(message);
    raft_free(list);
}

static void
restores_the_committed_configuration(void **state)
{
    (void)state;
    load_log(2);
    receive_other_entry(2, 3); /* Rejected: the leader's term is over. */
    receive_other_entry(4, 2); /* Rejected: the previous entry differs. */
    assert_int_equal(configuration_voters(&fake->raft.configuration), 2);
    receive_other_entry(4, 3);
    assert_int_equal(configuration_voters(&fake->raft.configuration), 3);
    assert_int_equal(fake->raft.configuration_uncommitted_index, 0);
    (void)set_up(NULL);
    /* Without the rule, libraft itself has to read the configuration from entry 1. */
    fake->shim.rules.restore_members = false;
    load_log(2);
    receive_other_entry(4, 3);
    assert_int_equal(fake->raft.configuration_uncommitted_index, 3);
}

/* In the configuration of its own log, this member has no vote. But the candidate may have a newer
 * configuration, in which it does. */
static void
votes_by_its_log_alone(void **state)
{
    struct raft_message vote = {.type = RAFT_IO_REQUEST_VOTE};
    vote.request_vote = (struct raft_request_vote){.term = 4, .candidate_id = 2};
    (void)state;
    fake->now += 500;
    fake->raft.id = 3;
    fake->raft.configuration = members(3, 2);
    receive(vote);
    assert_true(fake->voted);
    assert_int_equal(fake->raft.configuration.n, 3);
    fake->shim.rules.vote_by_log = false;
    receive(vote);
    assert_false(fake->voted);
}

/* The log of a member that loses its vote may be the only one that is long enough to win an
 * election. So the member must start elections until the loss is committed. */
static void
starts_elections_until_the_loss_of_its_vote_is_committed(void **state)
{
    (void)state;
    load_log(3);
    fake->raft.id = 3;
    raft_configuration_close(&fake->raft.configuration);
    fake->raft.configuration = members(3, 2);
    tick_after(50);
    assert_true(fake->voted);
    assert_int_equal(configuration_voters(&fake->raft.configuration), 2);
    /* Only one other voter remains. libraft would not ask it, so this member starts no election. */
    fake->raft.configuration.servers[1].role = RAFT_STANDBY;
    tick_after(50);
    assert_false(fake->voted);
    fake->raft.configuration.servers[1].role = RAFT_VOTER;
    fake->shim.rules.stand_voteless = false;
    tick_after(50);
    assert_false(fake->voted);
    fake->shim.rules.stand_voteless = true;
    fake->raft.configuration_uncommitted_index = 0; /* The change is committed. */
    fake->raft.configuration_index = fake->shim.committed_at;
    tick_after(50);
    assert_false(fake->voted);
}

/* In a crash, this member may have lost entries of its last term that other members still have. As
 * the sole voter, it must not write other entries in the same term. */
static void
starts_a_new_term_as_the_sole_voter(void **state)
{
    (void)state;
    load_log(1);
    assert_true(fake->raft.current_term == 4 && fake->term == 4);
    assert_true(fake->raft.voted_for == 1 && fake->vote == 1);
    fake->raft.follower_state.randomized_election_timeout = 700;
    fake->raft.election_timer_start = fake->now;
    tick_after(699);
    assert_int_equal(fake->raft.current_term, 4);
    tick_after(1);
    assert_int_equal(fake->raft.current_term, 5);
    (void)set_up(NULL);
    fake->shim.rules.own_term_alone = false;
    load_log(1);
    assert_int_equal(fake->raft.current_term, 3);
}

static void
reuses_the_slots_of_former_members(void **state)
{
    (void)state;
    for (raft_id id = 2; id < 2 + SHIM_PEERS_MAX; id++) {
        assert_non_null(shim_peer(&fake->shim, id));
    }
    /* The shim keeps its data about each member in a slot, and all slots are in use. Without the
     * rule, a new member gets no slot, so that no other rule applies to it. */
    fake->shim.rules.reuse_slots = false;
    assert_null(shim_peer(&fake->shim, 100));
    fake->shim.rules.reuse_slots = true;
    assert_non_null(shim_peer(&fake->shim, 100));
}

static void
takes_no_snapshot_while_a_configuration_is_not_committed(void **state)
{
    struct consensus *consensus = mem_zalloc(sizeof *consensus);
    struct raft_buffer *buffers = NULL;
    unsigned count = 0;
    (void)state;
    snapshots_init(consensus, 1000);
    struct raft_fsm *fsm = &consensus->snapshots.fsm;
    consensus->shim.rules = shim_rules_all;
    consensus->raft.configuration_uncommitted_index = 7;
    assert_int_equal(fsm->snapshot(fsm, &buffers, &count), RAFT_BUSY);
    consensus->shim.rules.settled_snapshots = false;
    assert_int_equal(fsm->snapshot(fsm, &buffers, &count), 0);
    mem_free(consensus);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(treats_a_loaded_configuration_as_uncommitted, set_up),
        cmocka_unit_test_setup(never_returns_to_an_older_configuration, set_up),
        cmocka_unit_test_setup(restores_the_committed_configuration, set_up),
        cmocka_unit_test_setup(votes_by_its_log_alone, set_up),
        cmocka_unit_test_setup(starts_elections_until_the_loss_of_its_vote_is_committed, set_up),
        cmocka_unit_test_setup(starts_a_new_term_as_the_sole_voter, set_up),
        cmocka_unit_test_setup(reuses_the_slots_of_former_members, set_up),
        cmocka_unit_test_setup(takes_no_snapshot_while_a_configuration_is_not_committed, set_up),
    };
    return cmocka_run_group_tests_name("consensus/shim_members", tests, NULL, NULL);
}
