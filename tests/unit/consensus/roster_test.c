/*
 * Goal: a node compares its clock, the digest of its state and its level with exactly those members
 * that are in the configuration in its log, even if other members report a newer list. After a
 * restart, it still knows the reported members. The digest is a running hash of all results, and
 * the level is the set of enabled features (common/level.h).
 *
 * Method: the data of a node that does not run. The test sets the configuration in its log, and
 * delivers the reports of other members. The node stores these in a real directory.
 */
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/directory.h"
#include "raft/configuration.h"
#include "state.h"

static void
check_count(void *context, const struct transport_member *members, uint32_t count)
{
    (void)context;
    (void)members;
    assert_true(count <= QO_MEMBERS_MAX);
}

static uint64_t
applied(void *context)
{
    (void)context;
    return 0;
}

static void
build_node(struct consensus *consensus)
{
    static const struct transport transport = {.members = check_count};
    static const struct host host;
    consensus->raft.id = 1;
    consensus->environment.transport = &transport;
    consensus->client.applied = applied;
    clocks_init(&consensus->clocks, &host, &transport, 1);
    digests_init(&consensus->digests, &transport, 1);
    levels_init(&consensus->levels, &transport, 1, 1);
}

static void
free_node(struct consensus *consensus)
{
    raft_configuration_close(&consensus->raft.configuration);
    raft_configuration_close(&consensus->shim.committed);
}

/* Puts a configuration with the members 1 to 10, except member `one`, into the log at `index`. */
static void
set_configuration_without(struct consensus *consensus, uint32_t one, uint64_t index)
{
    struct raft_configuration *members = &consensus->raft.configuration;
    raft_configuration_close(members);
    raft_configuration_init(members);
    for (uint32_t id = 1; id <= QO_MEMBERS_MAX + 1; id++) {
        char address[16];
        (void)snprintf(address, sizeof address, "m%u:1", id);
        assert_true(id == one || raft_configuration_add(members, id, address, RAFT_VOTER) == 0);
    }
    consensus->raft.configuration_index = index;
}

/* A cluster with the highest number of members replaces member 9 by member 10. Other members report
 * this before the log of this node contains it. */
static void
follows_the_log_of_a_full_cluster(void **state)
{
    static struct consensus consensus;
    struct member_list *reported = &consensus.roster.reported;
    (void)state;
    build_node(&consensus);
    set_configuration_without(&consensus, 10, 1);
    configuration_copy(&consensus.raft.configuration, &consensus.shim.committed);
    consensus.shim.committed_at = 1;
    roster_settle(&consensus);
    for (uint32_t id = 1; id <= QO_MEMBERS_MAX + 1; id++) {
        reported->list[reported->count].id = id;
        reported->count += id == 9 ? 0 : 1;
    }
    reported->at = 5;
    roster_settle(&consensus);
    set_configuration_without(&consensus, 9, 5);
    roster_settle(&consensus);
    assert_int_equal(consensus.clocks.members_count, QO_MEMBERS_MAX);
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        assert_int_not_equal(consensus.clocks.members[i].id, 9);
        assert_int_not_equal(consensus.digests.members[i].id, 9);
        assert_int_not_equal(consensus.levels.members[i].id, 9);
    }
    free_node(&consensus);
}

/* Starts a node whose log has members 1 and 2 only. */
static void
start_node(struct consensus *consensus, const char *directory, uint64_t origin)
{
    struct raft_configuration *members = &consensus->raft.configuration;
    *consensus = (struct consensus){0};
    build_node(consensus);
    consensus->environment.directory = directory;
    consensus->environment.identity =
        (struct consensus_identity){.node_id = 1, .joined_index = 1, .joined_origin = origin};
    raft_configuration_init(members);
    assert_int_equal(raft_configuration_add(members, 1, "m1:1", RAFT_VOTER), 0);
    assert_int_equal(raft_configuration_add(members, 2, "m2:1", RAFT_VOTER), 0);
    consensus->raft.configuration_index = 1;
    configuration_copy(members, &consensus->shim.committed);
    consensus->shim.committed_at = 1;
    roster_start(consensus, 1);
    roster_settle(consensus);
}

static void
report_member_3(struct consensus *consensus)
{
    struct buf body = {0};
    buf_put_le64(&body, 5);
    buf_put_le32(&body, 3);
    buf_put_bytes16(&body, bytes_text("m3:1"));
    news_receive_members(consensus, buf_bytes(&body));
    buf_free(&body);
    roster_settle(consensus);
}

/* Member 2 reports that member 3 exists, which this node's log does not show yet. If member 2 is
 * removed afterwards, only member 3 can send the missing entries. This node accepts entries only
 * from members that it knows, so it must remember the report. */
static void
remembers_reported_members(void **state)
{
    static struct consensus consensus;
    char directory[] = "roster-XXXXXX";
    (void)state;
    assert_non_null(mkdtemp(directory));
    start_node(&consensus, directory, 7);
    assert_int_equal(consensus.roster.count, 2);
    report_member_3(&consensus);
    assert_int_equal(consensus.roster.count, 3);
    free_node(&consensus);

    start_node(&consensus, directory, 7);
    assert_int_equal(consensus.roster.count, 3);
    assert_int_equal(consensus.roster.list[0].id, 3);
    assert_string_equal(consensus.roster.list[0].address, "m3:1");
    free_node(&consensus);

    /* `quorderd recover` gives the cluster a new origin, the number that identifies it. Reports
     * from the old cluster are then ignored. */
    start_node(&consensus, directory, 8);
    assert_int_equal(consensus.roster.count, 2);
    free_node(&consensus);
    assert_true(tree_remove(directory));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(follows_the_log_of_a_full_cluster),
                                       cmocka_unit_test(remembers_reported_members)};
    return cmocka_run_group_tests_name("consensus/roster", tests, NULL, NULL);
}
