/*
 * Goal: quorderctl describes the health of a cluster correctly, and calls it "healthy" only if
 * nothing is wrong.
 * Method: a table of lists of members, as a leader reports them, with the expected sentences.
 */
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#include "cluster/health.h"

/* If `applied` is null, the member did not answer quorderctl. */
#define ROW(id, role, state, applied)                                                              \
    "{\"id\":" #id ",\"role\":\"" #role "\",\"state\":\"" #state "\",\"applied_index\":" #applied  \
    "}"
#define LEADER ROW(1, voter, leader, 7)
#define FOLLOWER "," ROW(2, voter, follower, 7)
#define THIRD "," ROW(3, voter, follower, 7)
#define DEAD "," ROW(3, voter, unreachable, null)
#define CUT_OFF "," ROW(3, voter, unreachable, 5)
#define LOW(id, state)                                                                             \
    "{\"id\":" #id ",\"role\":\"voter\",\"state\":\"" #state "\",\"disk\":4,\"disk_reserve\":5}"
#define ROOMY "{\"id\":1,\"role\":\"voter\",\"state\":\"leader\",\"disk\":5,\"disk_reserve\":5}"
#define BEHIND ",{\"id\":3,\"role\":\"voter\",\"state\":\"needs_rebuild\"}"
#define SPARE(id) "," ROW(id, spare, unreachable, null)
#define DEAD_STANDBY "," ROW(4, standby, unreachable, null)

static void
the_summary_describes_the_members(void **state)
{
    (void)state;
    static const struct {
        const char *members, *leader, *text;
    } table[] = {
        {LEADER, "a:1", "healthy: the only voter responds"},
        {LEADER FOLLOWER THIRD, "a:1", "healthy: all members respond"},
        {LEADER SPARE(4), "a:1", "healthy: the only voter responds; 1 spare has no data yet"},
        {LEADER FOLLOWER THIRD SPARE(4) SPARE(5), "a:1",
         "healthy: all voters respond; 2 spares have no data yet"},
        {LEADER FOLLOWER DEAD, NULL, "no leader: 2 of the 3 voters must run and reach each other"},
        {LEADER FOLLOWER DEAD, "a:1",
         "degraded: member 3 does not respond; if one more voter fails, writes stop"},
        {LEADER FOLLOWER CUT_OFF, "a:1",
         "degraded: member 3 responds, but is cut off from the leader; "
         "if one more voter fails, writes stop"},
        {LEADER FOLLOWER BEHIND, "a:1",
         "degraded: member 3 is too far behind and is fetching a snapshot; "
         "if one more voter fails, writes stop"},
        {LEADER FOLLOWER THIRD DEAD_STANDBY, "a:1",
         "degraded: member 4 does not respond; the cluster tolerates one more failure"},
        {LOW(1, leader), "a:1", "low disk space: writes are rejected; free up space on member 1"},
        {LOW(1, leader) FOLLOWER "," LOW(3, follower), "a:1",
         "low disk space: writes are rejected; free up space on member 1 or 3"},
        {LOW(1, leader) "," LOW(2, follower) "," LOW(3, follower), "a:1",
         "low disk space: writes are rejected; free up space on member 1, 2 or 3"},
        {ROOMY FOLLOWER "," LOW(3, follower), "a:1",
         "degraded: member 3 has less free disk space than its reserve; the cluster tolerates one "
         "more failure"},
        {ROOMY "," LOW(2, follower) "," LOW(3, follower), "a:1",
         "degraded: member 2 has less free disk space than its reserve; member 3 has less free "
         "disk space than "
         "its reserve; if one more voter fails, writes stop"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct buf text = {0};
        char json[2048];
        (void)snprintf(json, sizeof json, "[%s]", table[i].members);
        json_t *members = json_loads(json, 0, NULL);
        assert_non_null(members);
        bool well = health_describe(members, table[i].leader, &text);
        buf_put_u8(&text, 0);
        assert_string_equal((const char *)text.data, table[i].text);
        assert_int_equal(well, strncmp(table[i].text, "healthy", 7) == 0);
        json_decref(members);
        buf_free(&text);
    }
}

static json_t *
answer_of(int id, int other, int differs_at)
{
    return json_pack("{si s[{si} {si si}]}", "node_id", id, "members", "id", id, "id", other,
                     "differs_at", differs_at);
}

static void
different_states_are_named_once(void **state)
{
    struct buf text = {0};
    json_t *answers = json_pack("[oooo]", answer_of(1, 2, 9), answer_of(2, 1, 9),
                                answer_of(3, 2, 5), answer_of(3, 1, 0));
    (void)state;
    health_describe_differences(answers, &text);
    buf_put_u8(&text, 0);
    assert_string_equal((const char *)text.data,
                        "; the digests of members 1 and 2 differ after entry 9"
                        "; the digests of members 2 and 3 differ after entry 5");
    json_decref(answers);
    buf_free(&text);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_summary_describes_the_members),
                                       cmocka_unit_test(different_states_are_named_once)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
