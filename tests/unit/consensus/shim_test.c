/*
 * Goal: the shim, the layer between libraft and the disk and network (raft/shim.h), keeps its
 * promises about the order of callbacks, candidacies, limits and a disk that does not respond.
 * Method: the test plays both libraft and the I/O interface around the shim (shim_below.h). Cases
 * that end the process run in a child.
 */
#include "support/test.h"

#include <string.h>
#include <unistd.h>

#include "common/assert.h"
#include "shim_below.h"

/* -- Sends ------------------------------------------------------------------------------------- */

static void
sends_without_a_callback(void **state)
{
    struct raft_message message = {
        .type = RAFT_IO_TIMEOUT_NOW, .server_id = 2, .server_address = "2"};
    struct raft_io_send send;
    (void)state;
    assert_int_equal(fake->shim.io.send(&fake->shim.io, &send, &message, NULL), 0);
    assert_ptr_not_equal(fake->sends[0], &send); /* libraft may free `send` immediately. */
    fake->sends[0]->cb(fake->sends[0], 0);
    assert_int_equal(fake->completed, 0);
}

/* The leader's process ended while this member was writing entries from that leader. So libraft no
 * longer knows the leader, and addresses its answer to the member id 0, which does not exist. */
static void
drops_the_answer_to_a_forgotten_leader(void **state)
{
    struct raft_message answer = {.type = RAFT_IO_APPEND_ENTRIES_RESULT};
    struct raft_io_send send;
    (void)state;
    assert_int_equal(fake->shim.io.send(&fake->shim.io, &send, &answer, send_completed), 0);
    assert_true(fake->sends_count == 0 && fake->completed == 0);
    tick_after(50);
    assert_true(fake->completed == 1 && fake->status == 0);
}

/* -- Appends ----------------------------------------------------------------------------------- */

/* Must fail if the deliberate mistake QO_MUTANT_ACK_BEFORE_SYNC is compiled in. */
static void
reports_an_append_when_it_is_stored(void **state)
{
    struct raft_io_append first, second;
    (void)state;
    assert_int_equal(append(&first, 1), 0);
    assert_int_equal(append(&second, 1), 0);
    tick_after(50);
    tick_after(50);
    assert_int_equal(fake->completed, 0);
    finish_append(1); /* Completed out of order, but reported in order. */
    assert_int_equal(fake->completed, 0);
    finish_append(0);
    assert_int_equal(fake->completed, 2);
}

static void
reports_the_next_append_when_the_last_is_committed(void **state)
{
    struct raft_io_append first, second;
    (void)state;
    (void)lead();
    fake->raft.last_stored = fake->raft.commit_index = 5;
    assert_int_equal(append(&first, 1), 0);
    assert_int_equal(append(&second, 1), 0);
    finish_append(0);
    assert_int_equal(fake->completed, 1);
    fake->raft.last_stored = 6; /* libraft would do this in the callback. */
    finish_append(1);
    assert_int_equal(fake->completed, 1);
    fake->raft.commit_index = 6;
    tick_after(50);
    assert_int_equal(fake->completed, 2);
}

static void
truncate_committed(void)
{
    fake->raft.commit_index = 9;
    (void)fake->shim.io.truncate(&fake->shim.io, 9);
}

static void
never_truncates_committed_entries(void **state)
{
    (void)state;
    assert_int_equal(status_of_child(truncate_committed), FATAL_RAFT);
}

/* -- No candidacy while entries are being written (shim_rules.stored_candidacy) ---------------- */

static void
does_not_become_a_candidate_while_it_writes(void **state)
{
    struct raft_io_append request;
    struct raft_message now = {.type = RAFT_IO_TIMEOUT_NOW};
    struct raft_message depose = {.type = RAFT_IO_REQUEST_VOTE};
    depose.request_vote.disrupt_leader = true;
    (void)state;
    tick_after(1000);
    assert_int_equal(fake->ticked, 1);
    assert_int_equal(append(&request, 1), 0);
    tick_after(50);
    receive(now);
    receive(depose);
    assert_true(fake->ticked == 1 && fake->received == 0);
    finish_append(0);
    tick_after(50);
    receive(now);
    receive(depose);
    assert_true(fake->ticked == 2 && fake->received == 2);
    assert_int_equal(append(&request, 1), 0);
    (void)lead(); /* A leader needs its ticks for heartbeats. */
    tick_after(50);
    assert_int_equal(fake->ticked, 3);
}

/* When libraft asks for votes, it names the last entry in memory, here 9. The shim must name the
 * last entry on the disk. */
static void
names_the_last_stored_entry_as_a_candidate(void **state)
{
    struct raft_message vote = {
        .type = RAFT_IO_REQUEST_VOTE, .server_id = 2, .server_address = "2"};
    struct raft_io_send sends[3];
    const struct raft_request_vote *request = &fake->message.request_vote;
    (void)state;
    fake->raft.log.entries = entries;
    fake->raft.log.size = ENTRIES;
    fake->raft.log.back = 9;
    entries[6].term = 2;
    vote.request_vote.last_log_index = 9;
    vote.request_vote.last_log_term = 3;
    fake->raft.last_stored = 9;
    assert_int_equal(fake->shim.io.send(&fake->shim.io, &sends[0], &vote, send_completed), 0);
    assert_true(request->last_log_index == 9 && request->last_log_term == 3);
    fake->raft.last_stored = 7;
    assert_int_equal(fake->shim.io.send(&fake->shim.io, &sends[1], &vote, send_completed), 0);
    assert_true(request->last_log_index == 7 && request->last_log_term == 2);
    fake->shim.rules.stored_candidacy = false;
    assert_int_equal(fake->shim.io.send(&fake->shim.io, &sends[2], &vote, send_completed), 0);
    assert_true(request->last_log_index == 9 && request->last_log_term == 3);
}

/* -- A disk that hangs ends the process (shim_rules.watch) ------------------------------------- */

static void
wait_for_disk_too_long(void)
{
    static struct raft_io_append request;
    (void)append(&request, 1);
    for (unsigned i = 0; i < QO_APPEND_STALL_MS_MAX / 50 + 2; i++) {
        tick_after(50);
    }
}

static void
wait_for_snapshot_too_long(void)
{
    static struct raft_io_snapshot_put request;
    static struct raft_snapshot snapshot = {.index = 6, .term = 2};
    (void)fake->shim.io.snapshot_put(&fake->shim.io, 9, &request, &snapshot, NULL);
    for (unsigned i = 0; i < QO_SNAPSHOT_STALL_MS_MAX / 50 + 2; i++) {
        tick_after(50);
    }
}

static void
tick_while_raft_is_unavailable(void)
{
    fake->raft.state = RAFT_UNAVAILABLE;
    tick_after(50);
}

/* The process is stopped for an hour during an append: that says nothing about the disk. */
static void
pause_process_during_an_append(void)
{
    static struct raft_io_append request;
    (void)append(&request, 1);
    tick_after(3600 * 1000);
    tick_after(50);
}

static void
lead_slow_followers(void)
{
    (void)lead();
    fake->raft.last_stored = 100;
    for (unsigned i = 0; i < 10 * QO_APPEND_STALL_MS_MAX / 50; i++) {
        tick_after(50);
    }
}

static void
ends_the_process_if_its_own_disk_does_not_respond(void **state)
{
    (void)state;
    assert_int_equal(status_of_child(wait_for_disk_too_long), FATAL_STORAGE);
    assert_int_equal(status_of_child(wait_for_snapshot_too_long), FATAL_STORAGE);
    assert_int_equal(status_of_child(tick_while_raft_is_unavailable), FATAL_RAFT);
    assert_int_equal(status_of_child(pause_process_during_an_append), 0);
    assert_int_equal(status_of_child(lead_slow_followers), 0);
    fake->shim.rules.watch = false; /* Without the rule, the process would wait forever. */
    assert_int_equal(status_of_child(wait_for_disk_too_long), 0);
    assert_int_equal(status_of_child(tick_while_raft_is_unavailable), 0);
}

/* -- Votes, messages and snapshots ------------------------------------------------------------- */

static void
does_not_vote_right_after_its_start(void **state)
{
    struct raft_message vote = {.type = RAFT_IO_REQUEST_VOTE};
    struct raft_message ack = {.type = RAFT_IO_APPEND_ENTRIES_RESULT};
    (void)state;
    fake->now += 499;
    receive(vote);
    assert_int_equal(fake->received, 0);
    receive(ack);
    assert_int_equal(fake->received, 1);
    fake->now += 1;
    receive(vote);
    assert_int_equal(fake->received, 2);
    fake->now -= 400;
    fake->shim.rules.late_votes = false;
    receive(vote);
    assert_int_equal(fake->received, 3);
}

static void
limits_messages_and_bytes_in_flight(void **state)
{
    struct raft_progress *progress = lead();
    struct raft_io_send sends[16];
    raft_index next = 2;
    (void)state;
    for (size_t i = 0; i < ENTRIES; i++) {
        entries[i].buf.len = ENTRY_BYTES - 64;
    }
    progress->state = 1; /* libraft streams entries to member 2. */
    progress->match_index = 1;
    for (unsigned i = 0; i < 4; i++) {
        progress->next_index = 100; /* libraft assumes that it has sent all entries. */
        shim_enter(&fake->shim);
        assert_int_equal(send_entries(&sends[i], next - 1, ENTRIES, 90), 0);
        shim_leave(&fake->shim);
        assert_int_equal(fake->message.append_entries.n_entries, 4);
        assert_int_equal(fake->message.append_entries.leader_commit, next + 3);
        next += 4;
        assert_int_equal(progress->next_index, next);
    }
    shim_enter(&fake->shim); /* 16 MiB are in flight: only a heartbeat is sent. */
    assert_int_equal(send_entries(&sends[4], next - 1, ENTRIES, 90), 0);
    shim_leave(&fake->shim);
    assert_int_equal(fake->message.append_entries.n_entries, 0);
    fake->sends[0]->cb(fake->sends[0], 0);
    assert_int_equal(send_entries(&sends[5], next - 1, ENTRIES, 90), 0);
    assert_int_equal(fake->message.append_entries.n_entries, 4);
    /* Without the rule, all entries are sent at once. */
    fake->shim.rules.windows = false;
    assert_int_equal(send_entries(&sends[6], next - 1, ENTRIES, 90), 0);
    assert_int_equal(fake->message.append_entries.n_entries, ENTRIES);
}

/* A member with a slow disk keeps received entries in memory until they are stored. So the leader
 * limits the entries that the member has not stored yet. */
static void
waits_for_a_member_whose_disk_is_slow(void **state)
{
    struct raft_progress *progress = lead();
    struct raft_io_send send;
    raft_index next = 2, stored = 1;
    (void)state;
    for (size_t i = 0; i < ENTRIES; i++) {
        entries[i].buf.len = ENTRY_BYTES - 64;
    }
    progress->state = 1;
    for (unsigned i = 0; i < 1000; i++) {
        progress->match_index = stored;
        assert_int_equal(send_entries(&send, next - 1, ENTRIES, 90), 0);
        fake->sends_count = 0;
        fake->sends[0]->cb(fake->sends[0], 0); /* The message is sent. */
        next += fake->message.append_entries.n_entries;
        assert_true((next - 1 - stored) * ENTRY_BYTES <=
                    QO_LOG_BYTES_MAX_DEFAULT + QO_APPEND_BYTES_MAX);
        /* The member stores only a sixteenth as many entries as the leader could send. */
        stored += i % 4 == 0 ? 1 : 0;
    }
    assert_true(next > 400); /* The member gets more entries as it stores them. */
}

static void
commits_only_entries_that_messages_have_verified(void **state)
{
    struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES};
    message.append_entries.prev_log_index = 5;
    message.append_entries.leader_commit = 9;
    (void)state;
    receive(message);
    assert_int_equal(fake->incoming.append_entries.leader_commit, 5);
    /* Without the rule, libraft would commit its own entries up to 9, although no message has shown
     * that they equal the leader's. */
    fake->shim.rules.windows = false;
    receive(message);
    assert_int_equal(fake->incoming.append_entries.leader_commit, 9);
}

static void
snapshot_arrived(struct raft_io_snapshot_get *request, struct raft_snapshot *snapshot, int status)
{
    (void)request;
    assert_null(snapshot);
    fake->status = status;
}

static void
provides_no_snapshot_for_other_members(void **state)
{
    struct raft_io_snapshot_get get;
    (void)state;
    assert_int_equal(fake->shim.io.snapshot_get(&fake->shim.io, &get, snapshot_arrived), 0);
    assert_int_equal(fake->status, RAFT_NOTFOUND);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(sends_without_a_callback, set_up),
        cmocka_unit_test_setup(drops_the_answer_to_a_forgotten_leader, set_up),
        cmocka_unit_test_setup(reports_an_append_when_it_is_stored, set_up),
        cmocka_unit_test_setup(reports_the_next_append_when_the_last_is_committed, set_up),
        cmocka_unit_test_setup(never_truncates_committed_entries, set_up),
        cmocka_unit_test_setup(does_not_become_a_candidate_while_it_writes, set_up),
        cmocka_unit_test_setup(names_the_last_stored_entry_as_a_candidate, set_up),
        cmocka_unit_test_setup(ends_the_process_if_its_own_disk_does_not_respond, set_up),
        cmocka_unit_test_setup(does_not_vote_right_after_its_start, set_up),
        cmocka_unit_test_setup(limits_messages_and_bytes_in_flight, set_up),
        cmocka_unit_test_setup(waits_for_a_member_whose_disk_is_slow, set_up),
        cmocka_unit_test_setup(commits_only_entries_that_messages_have_verified, set_up),
        cmocka_unit_test_setup(provides_no_snapshot_for_other_members, set_up),
    };
    return cmocka_run_group_tests_name("consensus/shim", tests, NULL, NULL);
}
