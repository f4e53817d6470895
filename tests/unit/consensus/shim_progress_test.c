/*
 * Goal: the shim, a layer around libraft (raft/shim.h), has rules for the search for the first
 * entry at which two logs differ, and for elections. These rules work in all cases. If a rule is
 * off, libraft's own behaviour is unchanged.
 *
 * Method: single calls of the shim, without libraft (shim_below.h).
 */
#include "support/test.h"

#include "shim_below.h"

/* Returns a message with the first `n` entries of a log, in memory that libraft takes over. Entry i
 * has term i. */
static struct raft_message
message_from_index_1(unsigned n)
{
    struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES};
    struct raft_entry *list = raft_calloc(n, sizeof *list);
    uint8_t *batch = raft_calloc(n, 8);
    for (unsigned i = 0; i < n; i++) {
        list[i] = (struct raft_entry){
            .term = i + 1, .type = RAFT_COMMAND, .buf = {batch + (size_t)8 * i, 8}, .batch = batch};
    }
    message.append_entries.entries = list;
    message.append_entries.n_entries = n;
    message.append_entries.leader_commit = n;
    return message;
}

static void
free_incoming_entries(void)
{
    raft_free(fake->incoming.append_entries.entries[0].batch);
    raft_free(fake->incoming.append_entries.entries);
}

static void
removes_committed_entries_from_a_message(void **state)
{
    const struct raft_append_entries *incoming = &fake->incoming.append_entries;
    (void)state;
    fake->raft.log.offset = 10; /* The snapshot includes the whole log. */
    fake->raft.log.snapshot.last_index = 10;
    fake->raft.log.snapshot.last_term = 2;
    fake->raft.commit_index = 10;
    receive(message_from_index_1(12));
    assert_true(incoming->prev_log_index == 10 && incoming->prev_log_term == 2);
    assert_int_equal(incoming->n_entries, 2);
    assert_true(incoming->entries[0].term == 11 && incoming->entries[1].term == 12);
    assert_int_equal(incoming->leader_commit, 12);
    free_incoming_entries();
    receive(message_from_index_1(7)); /* No entry is left: a heartbeat. */
    assert_true(incoming->prev_log_index == 10 && incoming->prev_log_term == 2);
    assert_true(incoming->n_entries == 0 && incoming->entries == NULL);
    /* Without the rule, libraft would append all 12 entries after entry 10. */
    fake->shim.rules.skip_committed = false;
    receive(message_from_index_1(12));
    assert_true(incoming->prev_log_index == 0 && incoming->n_entries == 12);
    free_incoming_entries();
}

static void
adopts_the_term_from_a_request_for_a_pre_vote(void **state)
{
    struct raft_message vote = {.type = RAFT_IO_REQUEST_VOTE};
    vote.request_vote = (struct raft_request_vote){
        .term = 20, .candidate_id = 2, .last_log_index = 7, .last_log_term = 5, .pre_vote = true};
    (void)state;
    fake->now += 500;
    fake->raft.state = RAFT_CANDIDATE; /* In term 3. */
    receive(vote);
    assert_int_equal(fake->received, 2);
    assert_true(fake->first_vote.term == 19 && !fake->first_vote.pre_vote);
    assert_true(fake->first_vote.last_log_index == 0 && fake->first_vote.candidate_id == 2);
    assert_true(fake->incoming.request_vote.term == 20 && fake->incoming.request_vote.pre_vote);
    fake->raft.current_term = 19; /* libraft has adopted the term. */
    receive(vote);
    assert_int_equal(fake->received, 3);
    fake->raft.current_term = 3;
    fake->raft.state = RAFT_FOLLOWER;
    fake->raft.follower_state.current_leader.id = 1; /* An active leader is not deposed. */
    fake->raft.election_timer_start = fake->now;
    fake->now += fake->raft.election_timeout - 1;
    receive(vote);
    assert_int_equal(fake->received, 4);
    assert_int_equal(fake->raft.follower_state.current_leader.id, 1);
    /* After an election timeout without a message, the member no longer has a leader, even if the
     * former leader itself asks for the vote. */
    fake->now++;
    vote.server_id = vote.request_vote.candidate_id = 1;
    receive(vote);
    assert_int_equal(fake->raft.follower_state.current_leader.id, 0);
    assert_int_equal(fake->received, 6);
}

/* After a failed send, libraft would continue after the last entry that the member has acknowledged
 * in this term. There may be no such entry, so the shim starts again at the end of the log. */
static void
probes_from_the_end_after_a_failed_send(void **state)
{
    struct raft_progress *progress = lead();
    struct raft_io_send sends[3];
    (void)state;
    set_log_after(10);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(send_entries(&sends[i], 0, 0, 0), 0);
        progress->next_index = 1;
        fake->shim.rules.probe_from_end = i < 2;
        fake->sends[i]->cb(fake->sends[i], i == 0 ? 0 : RAFT_NOCONNECTION);
        assert_int_equal(progress->next_index, i == 1 ? 21 : 1);
    }
}

/* Member 2's log ends with entry 15; this leader's log has entries 11 to 20. Because member 2's
 * acknowledgements were lost, libraft would start at entry 1. The leader's log no longer has that
 * entry, so libraft wants to send a snapshot. */
static void
continues_where_a_member_says_that_its_log_ends(void **state)
{
    enum { PROBE, PIPELINE, SNAPSHOT };
    static const struct {
        const char *name;
        int before, after;
        raft_index match, last, next;
        raft_term term;
        bool accepted, off;
    } cases[] = {
        {"its last entry is in the log", SNAPSHOT, PROBE, 0, 15, 16, 3, false, false},
        {"its last entry is the last of the snapshot", SNAPSHOT, PROBE, 0, 10, 11, 3, false, false},
        {"its log is longer than the leader's", SNAPSHOT, PROBE, 0, 99, 21, 3, false, false},
        {"it needs entries that were removed", SNAPSHOT, SNAPSHOT, 0, 9, 1, 3, false, false},
        {"the answer has another term", SNAPSHOT, SNAPSHOT, 0, 15, 1, 2, false, false},
        {"it has acknowledged later entries", SNAPSHOT, SNAPSHOT, 17, 15, 1, 3, false, false},
        {"it accepts the entries", SNAPSHOT, SNAPSHOT, 0, 15, 1, 3, true, false},
        {"libraft sends entries", PIPELINE, PIPELINE, 0, 15, 1, 3, false, false},
        {"without the rule", SNAPSHOT, SNAPSHOT, 0, 15, 1, 3, false, true},
    };
    struct raft_progress *progress = lead();
    (void)state;
    set_log_after(10);
    fake->raft.log.snapshot.last_index = 10;
    fake->raft.log.snapshot.last_term = 2;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        progress->state = (unsigned short)cases[i].before;
        progress->match_index = cases[i].match;
        progress->next_index = 1;
        fake->shim.rules.believe_refusals = !cases[i].off;
        answer(cases[i].term, cases[i].accepted ? 0 : 30, cases[i].last);
        if (progress->state != cases[i].after || progress->next_index != cases[i].next) {
            fail_msg("%s: state %u, next %llu", cases[i].name, progress->state,
                     progress->next_index);
        }
    }
    assert_int_equal(fake->received, sizeof cases / sizeof cases[0]);
}

static raft_index reported_last;

static void
report_behind(void *context, raft_id member, raft_index last)
{
    (void)context;
    assert_int_equal(member, 2);
    reported_last = last;
}

/* This leader's log has entries 11 to 20. The term of entry 10 is unknown. */
static void
reports_members_that_need_a_rebuild(void **state)
{
    enum { PROBE, PIPELINE, SNAPSHOT };
    static const struct {
        const char *name;
        int before;
        raft_index match, rejected, last, reported;
        raft_term term;
    } cases[] = {
        {"its log ends before this one starts", SNAPSHOT, 0, 20, 8, 8, 3},
        {"its log ends just before this one", SNAPSHOT, 0, 20, 10, 10, 3},
        {"its log ends within this one", SNAPSHOT, 0, 20, 11, 0, 3},
        {"the logs differ from the first entry on", PROBE, 0, 11, 15, 15, 3},
        {"the logs differ from a later entry on", PROBE, 0, 12, 15, 0, 3},
        {"the first entry is missing", PROBE, 0, 11, 10, 0, 3},
        {"it has accepted entries since", PROBE, 15, 11, 15, 0, 3},
        {"the answer has another term", PROBE, 0, 11, 15, 0, 2},
    };
    struct raft_progress *progress = lead();
    (void)state;
    fake->shim.hooks.behind = report_behind;
    set_log_after(10);
    fake->raft.log.snapshot.last_index = 15;
    fake->raft.log.snapshot.last_term = 2;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        progress->state = (unsigned short)cases[i].before;
        progress->match_index = cases[i].match;
        progress->next_index = 1;
        reported_last = 0;
        answer(cases[i].term, cases[i].rejected, cases[i].last);
        if (reported_last != cases[i].reported) {
            fail_msg("%s: reported %llu", cases[i].name, reported_last);
        }
    }
}

/* The leader's log starts with entry 101. Member 2 rejects an index that its own log has, so the
 * logs differ there. libraft would search for the last common entry by going back one entry per
 * heartbeat. To go back faster, the shim lowers `last_log_index` in the member's answer. */
static void
steps_back_many_entries_after_a_rejection(void **state)
{
    static const struct {
        const char *name;
        raft_index match, rejected, last, expected;
        raft_term term;
        bool off;
    } cases[] = {
        {"by the number of entries in flight", 0, 220, 300, 220 - QO_PROPOSALS_MAX - 1, 3, false},
        {"not before the last acknowledged entry", 190, 220, 300, 190, 3, false},
        {"not before the start of the log", 0, 130, 300, 101, 3, false},
        {"no change at the first entry of the log", 0, 101, 300, 300, 3, false},
        {"no change for a shorter log", 0, 220, 219, 219, 3, false},
        {"no change in another term", 0, 220, 300, 300, 2, false},
        {"no change if the entries are accepted", 0, 0, 300, 300, 3, false},
        {"without the rule", 0, 220, 300, 300, 3, true},
    };
    struct raft_progress *progress = lead();
    (void)state;
    fake->raft.log.offset = 100;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        progress->match_index = cases[i].match;
        fake->shim.rules.step_back = !cases[i].off;
        answer(cases[i].term, cases[i].rejected, cases[i].last);
        if (fake->incoming.append_entries_result.last_log_index != cases[i].expected) {
            fail_msg("%s: %llu", cases[i].name,
                     fake->incoming.append_entries_result.last_log_index);
        }
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(removes_committed_entries_from_a_message, set_up),
        cmocka_unit_test_setup(adopts_the_term_from_a_request_for_a_pre_vote, set_up),
        cmocka_unit_test_setup(probes_from_the_end_after_a_failed_send, set_up),
        cmocka_unit_test_setup(continues_where_a_member_says_that_its_log_ends, set_up),
        cmocka_unit_test_setup(reports_members_that_need_a_rebuild, set_up),
        cmocka_unit_test_setup(steps_back_many_entries_after_a_rejection, set_up),
    };
    return cmocka_run_group_tests_name("consensus/shim_progress", tests, NULL, NULL);
}
