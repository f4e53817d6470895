/*
 * Goal: /readyz reports a node as ready only if it can answer a linearizable read.
 * Method: a table of states of a cluster with three voters and a standby, a member without a vote.
 */
#include "support/test.h"

#include <stdbool.h>
#include <string.h>

#include "common/limits.h"
#include "status/health.h"

enum { NODE = 1, OTHER = 2, APPLIED = 1000 };

struct health_case {
    const char *name;
    uint32_t leader_id;
    uint32_t reachable; /* The number of reachable voters, including this node. */
    uint64_t committed;
    bool ready, needs_rebuild;
    const char *fault; /* A part of the expected text; NULL if the node is ready. */
};

static struct consensus_status
make_status(const struct health_case *c)
{
    struct consensus_status status = {.leader_id = c->leader_id,
                                      .committed_index = c->committed,
                                      .needs_rebuild = c->needs_rebuild,
                                      .members_count = 4};
    for (uint32_t i = 0; i < status.members_count; i++) {
        status.members[i].id = i + 1;
        status.members[i].role = i < 3 ? CONSENSUS_VOTER : CONSENSUS_STANDBY;
        status.members[i].reachable = i < c->reachable || i == 3;
    }
    return status;
}

static void
finds_why_a_node_is_not_ready(void **state)
{
    static const struct health_case cases[] = {
        {"a leader", NODE, 3, APPLIED, true, false, NULL},
        {"a leader with a majority", NODE, 2, APPLIED, true, false, NULL},
        {"a leader without a majority", NODE, 1, APPLIED, true, false, "cannot reach a majority"},
        {"a new leader", NODE, 3, APPLIED, false, false, "just become the leader"},
        {"a follower", OTHER, 1, APPLIED, false, false, NULL},
        {"a follower that is a little behind", OTHER, 1, APPLIED + QO_FAILOVER_BEHIND_ENTRIES,
         false, false, NULL},
        {"a follower that is far behind", OTHER, 1, APPLIED + QO_FAILOVER_BEHIND_ENTRIES + 1, false,
         false, "catching up"},
        {"no leader", 0, 1, APPLIED, false, false, "no leader"},
        {"a rebuild", OTHER, 1, APPLIED, false, true, "being rebuilt"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct consensus_status status = make_status(&cases[i]);
        const char *fault = health_find_fault(&status, NODE, APPLIED, cases[i].ready, true);
        if ((fault == NULL) != (cases[i].fault == NULL) ||
            (fault != NULL && strstr(fault, cases[i].fault) == NULL)) {
            fail_msg("%s: %s", cases[i].name, fault == NULL ? "ready" : fault);
        }
    }
}

static void
a_started_node_first_executes_the_log(void **state)
{
    struct consensus_status status = {
        .leader_id = OTHER, .committed_index = APPLIED, .term_begun = true};
    (void)state;
    assert_true(health_has_caught_up(&status, APPLIED));
    assert_true(health_has_caught_up(&status, APPLIED - QO_READY_BEHIND_ENTRIES));
    assert_false(health_has_caught_up(&status, APPLIED - QO_READY_BEHIND_ENTRIES - 1));
    /* The leader has entries that this node does not have yet. */
    status.leader_committed_index = APPLIED + QO_READY_BEHIND_ENTRIES + 1;
    assert_false(health_has_caught_up(&status, APPLIED));
    status.leader_committed_index = 0;
    /* More entries may be committed than this node knows. */
    status.term_begun = false;
    assert_false(health_has_caught_up(&status, APPLIED));
    assert_non_null(health_find_fault(&status, NODE, APPLIED, false, false));
}

static void
a_stall_needs_waiting_entries_and_a_leader(void **state)
{
    struct commit_stall stall = {0};
    struct consensus_status status = {
        .leader_id = OTHER, .committed_index = APPLIED, .last_index = APPLIED};
    (void)state;
    health_measure_stall(&stall, &status);
    health_measure_stall(&stall, &status);
    assert_int_equal(stall.ms, 0); /* An idle log. */
    status.last_index += 5;
    health_measure_stall(&stall, &status);
    health_measure_stall(&stall, &status);
    assert_int_equal(stall.ms, 2 * QO_TICK_MS);
    status.leader_committed_index = APPLIED + 1; /* Only this node is slow. */
    health_measure_stall(&stall, &status);
    assert_int_equal(stall.ms, 0);
    status.leader_id = 0;
    health_measure_stall(&stall, &status);
    assert_int_equal(stall.ms, 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_why_a_node_is_not_ready),
        cmocka_unit_test(a_started_node_first_executes_the_log),
        cmocka_unit_test(a_stall_needs_waiting_entries_and_a_leader),
    };
    return cmocka_run_group_tests_name("server/health", tests, NULL, NULL);
}
