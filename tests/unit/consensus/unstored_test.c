/*
 * Goal: two rules of the shim, a layer around libraft (raft/shim.h), work.
 *   spare_unstored  A member with a slow disk receives entries from two leaders in turn. It
 *                   acknowledges only entries that are on its disk. The rule removes entries from
 *                   some messages; the member receives these entries later.
 *   spare_unsent    The memory of an entry is not freed while a former leader is still sending it.
 *
 * Method: libraft and the shim, a disk that completes a write when the test tells it to, and
 * scripted messages from leaders. Each script also runs without the rule, and the fault must appear
 * then. One test runs a whole cluster (world.h).
 */
#include "support/test.h"

#include <string.h>

#include "common/bytes.h"
#include "consensus/consensus.h"
#include "raft/peek.h"
#include "world.h"

enum { SELF = 5, COMMON = 5, INDEX_MAX = 16, OPERATIONS_MAX = 16, ELECTION_MS = 1000 };
enum { HELD_MAX = 16 };

struct operation {
    struct raft_io_append *append; /* NULL for a truncation. */
    raft_index from;
    raft_term terms[INDEX_MAX];
    const void *bytes[INDEX_MAX]; /* Keeps the entries reachable for the leak check: without the
                                     rule, libraft loses some. */
    unsigned count;
};

/* Member 5 of five voters. Its log starts with a snapshot up to COMMON. */
struct member {
    struct member *before; /* Keeps all members reachable, for the leak check. */
    struct raft_io below;
    struct shim shim;
    struct raft_fsm fsm;
    struct raft raft;
    raft_time now;
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;
    raft_index end;               /* The end of the log after all operations. */
    raft_index stored;            /* The end of the log on the disk. */
    raft_term on_disk[INDEX_MAX]; /* The term of each entry on the disk. */
    struct operation operations[OPERATIONS_MAX];
    unsigned begun, done;
    unsigned answers;
    struct raft_append_entries_result answer; /* The member's last answer. */
    raft_id answered;                         /* The receiver of that answer. */
    bool too_early; /* The member has acknowledged or applied an entry that was not on its disk. */
    bool holds;     /* If true, sends of messages with entries do not complete. */
    unsigned held;
    struct {
        struct raft_io_send *request;
        raft_io_send_cb callback;
        const void *bytes; /* The data of the message's first entry. */
    } sends[HELD_MAX];
    struct raft_io_send *sent[HELD_MAX]; /* The other sends, until their callback. */
    unsigned sent_count;
};

static struct member *member; /* The member under test. */

/* Completes all sends. Called after every event. */
static void
finish_sends(void)
{
    while (member->sent_count > 0) {
        struct raft_io_send *request = member->sent[--member->sent_count];
        request->cb(request, 0);
    }
}

/* -- The disk ---------------------------------------------------------------------------------- */

/* Returns whether the disk has this entry, and no operation in progress removes it. */
static bool
entry_is_durable(raft_index index)
{
    for (unsigned i = member->done; i < member->begun; i++) {
        if (member->operations[i].append == NULL && member->operations[i].from <= index) {
            return false;
        }
    }
    return index <= COMMON ||
           (index <= member->stored && member->on_disk[index] == peek_term(&member->raft, index));
}

static int
begin_append(struct raft_io *io, struct raft_io_append *request, const struct raft_entry entries[],
             unsigned n, raft_io_append_cb callback)
{
    struct operation *operation = &member->operations[member->begun];
    (void)io;
    assert_true(member->begun < OPERATIONS_MAX && member->end + n < INDEX_MAX);
    member->begun++;
    request->cb = callback;
    operation->append = request;
    operation->from = member->end + 1;
    operation->count = n;
    for (unsigned i = 0; i < n; i++) {
        operation->terms[i] = entries[i].term;
        operation->bytes[i] = entries[i].buf.base;
    }
    member->end += n;
    return 0;
}

static int
begin_truncate(struct raft_io *io, raft_index index)
{
    (void)io;
    assert_true(member->begun < OPERATIONS_MAX);
    member->operations[member->begun].from = index;
    member->begun++;
    member->end = index - 1;
    return 0;
}

/* Completes operations of the disk in order, up to the next append. */
static void
finish_append(void)
{
    struct raft_io_append *append = NULL;
    while (append == NULL && member->done < member->begun) {
        const struct operation *operation = &member->operations[member->done];
        member->done++;
        append = operation->append;
        memcpy(&member->on_disk[operation->from], operation->terms,
               operation->count * sizeof operation->terms[0]);
        member->stored = operation->from - 1 + operation->count;
    }
    if (append != NULL) {
        append->cb(append, 0);
        finish_sends();
    }
}

/* -- The rest of raft_io ----------------------------------------------------------------------- */

static int
init(struct raft_io *io, raft_id id, const char *address)
{
    (void)io;
    (void)id;
    (void)address;
    return 0;
}

static int
load_snapshot(struct raft_io *io, raft_term *term, raft_id *vote, struct raft_snapshot **snapshot,
              raft_index *start, struct raft_entry *entries[], size_t *count)
{
    (void)io;
    *snapshot = raft_calloc(1, sizeof **snapshot);
    (*snapshot)->index = COMMON;
    (*snapshot)->term = 1;
    (*snapshot)->configuration_index = 1;
    for (raft_id id = 1; id <= 5; id++) {
        const char address[] = {(char)('0' + id), '\0'};
        int status = raft_configuration_add(&(*snapshot)->configuration, id, address, RAFT_VOTER);
        assert_int_equal(status, 0);
    }
    (*snapshot)->bufs = raft_calloc(1, sizeof *(*snapshot)->bufs);
    (*snapshot)->bufs[0] = (struct raft_buffer){raft_calloc(1, 8), 8};
    (*snapshot)->n_bufs = 1;
    *term = 1;
    *vote = 0;
    *start = COMMON + 1;
    *entries = NULL;
    *count = 0;
    return 0;
}

static int
start_io(struct raft_io *io, unsigned ms, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
    (void)io;
    (void)ms;
    member->tick = tick;
    member->recv = recv;
    return 0;
}

static int
set_term(struct raft_io *io, raft_term term)
{
    (void)io;
    (void)term;
    return 0;
}

static int
set_vote(struct raft_io *io, raft_id vote)
{
    (void)io;
    (void)vote;
    return 0;
}

static int
send_message(struct raft_io *io, struct raft_io_send *request, const struct raft_message *message,
             raft_io_send_cb callback)
{
    (void)io;
    if (message->type == RAFT_IO_APPEND_ENTRIES_RESULT) {
        member->answers++;
        member->answered = message->server_id;
        member->answer = message->append_entries_result;
        for (raft_index i = 1; member->answer.rejected == 0 && i <= member->answer.last_log_index;
             i++) {
            member->too_early = member->too_early || !entry_is_durable(i);
        }
    }
    if (member->holds && message->type == RAFT_IO_APPEND_ENTRIES &&
        message->append_entries.n_entries > 0) {
        assert_true(member->held < HELD_MAX);
        member->sends[member->held].request = request;
        member->sends[member->held].callback = callback;
        member->sends[member->held++].bytes = message->append_entries.entries[0].buf.base;
        return 0;
    }
    assert_true(member->sent_count < HELD_MAX);
    request->cb = callback;
    member->sent[member->sent_count++] = request;
    return 0;
}

static raft_time
time_ms(struct raft_io *io)
{
    (void)io;
    return member->now;
}

static int
random_returns_minimum(struct raft_io *io, int min, int max)
{
    (void)io;
    (void)max;
    return min;
}

static int
apply(struct raft_fsm *fsm, const struct raft_buffer *buffer, void **result)
{
    (void)fsm;
    (void)buffer;
    *result = NULL;
    member->too_early = member->too_early || !entry_is_durable(member->raft.last_applied + 1);
    return 0;
}

static int
restore(struct raft_fsm *fsm, struct raft_buffer *buffer)
{
    (void)fsm;
    raft_free(buffer->base);
    return 0;
}

static void
start_member(bool rule)
{
    struct shim_hooks hooks = {0};
    struct member *before = member;
    consensus_prepare_process();
    member = mem_zalloc(sizeof *member);
    member->before = before;
    member->now = 1000000;
    member->end = member->stored = COMMON;
    member->below = (struct raft_io){
        .version = 2,
        .init = init,
        .load = load_snapshot,
        .start = start_io,
        .set_term = set_term,
        .set_vote = set_vote,
        .send = send_message,
        .append = begin_append,
        .truncate = begin_truncate,
        .time = time_ms,
        .random = random_returns_minimum,
    };
    member->fsm = (struct raft_fsm){.version = 1, .apply = apply, .restore = restore};
    shim_init(&member->shim, &member->below, &hooks);
    member->shim.rules.spare_unstored = rule;
    member->shim.rules.spare_unsent = rule;
    assert_int_equal(raft_init(&member->raft, &member->shim.io, &member->fsm, SELF, "5"), 0);
    raft_set_election_timeout(&member->raft, ELECTION_MS);
    assert_int_equal(raft_start(&member->raft), 0);
    shim_settle(&member->shim);
}

/* -- Leaders ----------------------------------------------------------------------------------- */

enum { X = 1, Y = 2 };

/* Lets leader `from` send `count` entries after `prev`, with these terms. */
static void
receive_entries(raft_id from, raft_term term, raft_index prev, raft_index commit,
                const raft_term *terms, unsigned count)
{
    struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES, .server_id = from};
    struct raft_append_entries *sent = &message.append_entries;
    message.server_address = from == X ? "1" : "2";
    sent->term = term;
    sent->prev_log_index = prev;
    sent->prev_log_term = prev == COMMON ? 1 : terms[-1];
    sent->leader_commit = commit;
    sent->n_entries = count;
    if (count > 0) {
        uint8_t *batch = raft_calloc(count, 8);
        sent->entries = raft_calloc(count, sizeof *sent->entries);
        for (unsigned i = 0; i < count; i++) {
            sent->entries[i] = (struct raft_entry){.term = terms[i],
                                                   .type = RAFT_COMMAND,
                                                   .buf = {batch + (size_t)8 * i, 8},
                                                   .batch = batch};
        }
    }
    member->now += 10;
    member->recv(&member->below, &message);
    finish_sends();
}

/* The terms in the logs of the two leaders, X and Y, from index COMMON + 1 on. */
static const raft_term log_of_x[] = {2, 2, 4, 4};
static const raft_term log_of_y[] = {3};

/* Lets leader `from` send `count` entries of its log, from `first` on. */
static void
receive_log(raft_id from, raft_term term, raft_index first, unsigned count, raft_index commit)
{
    const raft_term *log = from == X ? log_of_x : log_of_y;
    receive_entries(from, term, first - 1, commit, &log[first - COMMON - 1], count);
}

static void
receive_log_of_leader_x(void)
{
    receive_log(X, 2, 6, 2, COMMON);
}

/* Makes this member the leader of term 2. Its first entry is 6. */
static void
win_election(void)
{
    struct raft_message vote = {.type = RAFT_IO_REQUEST_VOTE_RESULT};
    vote.request_vote_result.term = 2;
    vote.request_vote_result.vote_granted = true;
    member->now += 2 * (raft_time)ELECTION_MS;
    member->tick(&member->below);
    vote.server_id = 3;
    vote.server_address = "3";
    member->recv(&member->below, &vote);
    vote.server_id = 4;
    vote.server_address = "4";
    member->recv(&member->below, &vote);
    finish_sends();
    assert_int_equal(raft_state(&member->raft), RAFT_LEADER);
}

/* Makes this member the leader, and proposes entry 7. The script assumes that X has received
 * entries 6 and 7. */
static void
lead_term_2(void)
{
    static struct raft_apply request;
    struct raft_buffer buffer = {raft_calloc(1, 8), 8};
    win_election();
    shim_enter(&member->shim);
    assert_int_equal(raft_apply(&member->raft, &request, &buffer, 1, NULL), 0);
    shim_leave(&member->shim);
    finish_sends();
}

/* -- Tests ------------------------------------------------------------------------------------- */

/*
 * The function `begin` makes the member start to write entries 6 and 7 of term 2. Before the disk
 * has them, leader Y, which does not have these entries, sends its own entry 6. Then leader X,
 * which has both, sends them again, and entry 8.
 */
static void
alternate_leaders(void (*begin)(void))
{
    begin();
    receive_log(Y, 3, 6, 1, COMMON);
    receive_log(X, 4, 6, 3, COMMON);
}

static void
finish_all(void)
{
    while (member->done < member->begun) {
        finish_append();
        receive_log(X, 4, 9, 0, COMMON); /* A heartbeat after entry 8. */
    }
}

static bool
acknowledges_entries_that_a_crash_removes(void (*begin)(void))
{
    alternate_leaders(begin);
    finish_append(); /* The first append. A truncation or entry 8 follows. */
    receive_log(X, 4, 8, 0, COMMON);
    return member->too_early;
}

static bool
acknowledges_the_next_entry_too_early(void (*begin)(void))
{
    alternate_leaders(begin);
    finish_all();
    member->too_early = false; /* Only answers after entry 8 is stored matter here. */
    receive_log(X, 4, 9, 1, 8);
    receive_log(X, 4, 10, 0, 8);
    return member->too_early;
}

static bool
applies_an_entry_too_early(void (*begin)(void))
{
    alternate_leaders(begin);
    finish_all();
    member->too_early = false;
    receive_log(X, 4, 9, 1, 8);
    receive_log(X, 4, 10, 0, 9); /* Entry 9 is committed by the others. */
    return member->raft.commit_index > 8;
}

static void
acknowledges_only_stored_entries(void **state)
{
    static const struct {
        const char *name;
        bool (*faulty)(void (*begin)(void));
        void (*begin)(void);
    } cases[] = {
        {"acknowledged, then truncated", acknowledges_entries_that_a_crash_removes,
         receive_log_of_leader_x},
        {"acknowledged, then truncated; former leader", acknowledges_entries_that_a_crash_removes,
         lead_term_2},
        {"acknowledged too early", acknowledges_the_next_entry_too_early, receive_log_of_leader_x},
        {"acknowledged too early; former leader", acknowledges_the_next_entry_too_early,
         lead_term_2},
        {"applied too early", applies_an_entry_too_early, receive_log_of_leader_x},
        {"applied too early; former leader", applies_an_entry_too_early, lead_term_2},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        start_member(false);
        if (!cases[i].faulty(cases[i].begin)) {
            fail_msg("%s: the fault does not appear without the rule", cases[i].name);
        }
        start_member(true);
        if (cases[i].faulty(cases[i].begin)) {
            fail_msg("%s: the fault appears with the rule", cases[i].name);
        }
        finish_all();
        receive_log(X, 4, 9, 1, 8); /* In the end, the member has all entries. */
        finish_all();
        receive_log(X, 4, 10, 0, 9);
        assert_int_equal(member->answer.last_log_index, 9);
        assert_int_equal(member->raft.last_stored, 9);
        assert_true(member->stored == 9 && member->raft.commit_index == 9);
    }
}

/* The rule removes only the entries of the message. The rest of the message still sets term and
 * leader and restarts the election timer. */
static void
accepts_the_rest_of_the_message_as_a_heartbeat(void **state)
{
    (void)state;
    start_member(true);
    receive_log_of_leader_x();
    unsigned answers = member->answers;
    receive_log(Y, 3, 6, 1, COMMON);
    assert_int_equal(member->raft.current_term, 3);
    assert_int_equal(member->raft.follower_state.current_leader.id, Y);
    assert_int_equal(member->raft.election_timer_start, member->now);
    assert_int_equal(member->answers, answers + 1);
    assert_int_equal(member->answered, Y);
    assert_true(member->answer.rejected == 0 && member->answer.last_log_index == COMMON);
    assert_true(member->raft.last_stored == COMMON && peek_last_index(&member->raft) == 7);
    finish_append();
    receive_log(Y, 3, 6, 1, COMMON); /* Y sends entry 6 again. */
    assert_true(peek_last_index(&member->raft) == 6 && peek_term(&member->raft, 6) == 3);
    finish_append();
    assert_true(member->answer.rejected == 0 && member->answer.last_log_index == 6);
    assert_int_equal(member->raft.last_stored, 6);
}

/* The member has stored entries 6 and 7 of leader X, but not yet entry 8. Leader Y has the same
 * entry 6 and a different entry 7, and has committed both. */
static void
removes_only_entries_that_differ(void **state)
{
    static const raft_term of_x[] = {2, 2, 2}, of_y[] = {2, 3};
    (void)state;
    start_member(true);
    /* Turns off the rule `windows`, which would also limit the commit index. */
    member->shim.rules.windows = false;
    receive_entries(X, 2, COMMON, COMMON, of_x, 2);
    finish_append();
    receive_entries(X, 2, 7, COMMON, &of_x[2], 1);
    receive_entries(Y, 3, COMMON, 7, of_y, 2);
    assert_true(member->answer.rejected == 0 && member->answer.last_log_index == 6);
    assert_int_equal(member->raft.commit_index, 6); /* Not entry 7 of X. */
    finish_append();
    receive_entries(Y, 3, COMMON, 7, of_y, 2);
    assert_int_equal(peek_term(&member->raft, 7), 3);
    assert_int_equal(member->raft.commit_index, 6);
    finish_append();
    assert_int_equal(member->raft.commit_index, 7);
    assert_false(member->too_early);
}

/* -- Rule spare_unsent ------------------------------------------------------------------------- */

/* Memory that is never really freed, so that a second free can be counted. */
static const void *watched;
static unsigned watched_freed;

static void
free_watched(void *data, void *memory)
{
    (void)data;
    if (memory != NULL && memory == watched) {
        watched_freed++;
    } else {
        mem_free(memory);
    }
}

static void *
allocate(void *data, size_t size)
{
    (void)data;
    return mem_zalloc(size);
}

static void *
allocate_array(void *data, size_t count, size_t size)
{
    (void)data;
    return mem_zalloc(count * size);
}

static void *
reallocate(void *data, void *memory, size_t size)
{
    (void)data;
    return mem_realloc(memory, size);
}

/* The member was the leader, and its links are still sending its entry 6. Then it receives a
 * different entry 6 from Y, its own entry 6 from X, and a third one from Y. */
static bool
frees_entries_in_flight(bool rule)
{
    static const raft_term other[] = {5};
    static struct raft_heap heap = {
        .malloc = allocate, .free = free_watched, .calloc = allocate_array, .realloc = reallocate};
    start_member(rule);
    raft_heap_set(&heap);
    member->shim.rules.spare_unstored = true;
    member->holds = true;
    win_election();
    member->now += ELECTION_MS / 2;
    member->tick(&member->below);
    finish_sends();
    assert_true(member->held >= 2);
    watched = member->sends[0].bytes;
    watched_freed = 0;
    receive_log(Y, 3, 6, 0, COMMON); /* It becomes a follower. */
    while (member->done < member->begun) {
        finish_append();
    }
    receive_log(Y, 3, 6, 1, COMMON); /* No write is in progress when entry 6 is truncated. */
    finish_append();
    receive_log(X, 4, 6, 2, COMMON);
    finish_append();
    receive_entries(Y, 5, COMMON, COMMON, other, 1);
    finish_append();
    assert_int_equal(peek_term(&member->raft, 6), 5);
    unsigned early = 0;
    for (unsigned i = 0; i < member->held; i++) {
        assert_ptr_equal(member->sends[i].bytes, watched);
        early += watched_freed;
        member->sends[i].callback(member->sends[i].request, 0);
    }
    return early != 0 || watched_freed != 1;
}

static void
keeps_the_memory_of_entries_in_flight(void **state)
{
    (void)state;
    if (!frees_entries_in_flight(false)) {
        fail_msg("the fault does not appear without the rule");
    }
    assert_false(frees_entries_in_flight(true));
    receive_log(X, 6, 6, 3, COMMON); /* The removed entries are sent again. */
    finish_append();
    receive_log(X, 6, 9, 0, COMMON);
    assert_true(member->answer.rejected == 0 && member->answer.last_log_index == 8);
}

/* -- A whole cluster --------------------------------------------------------------------------- */

static struct world *world;

static bool
has_caught_up(struct raft_fixture *fixture, void *argument)
{
    (void)fixture;
    (void)argument;
    return world->histories[4].count == world->histories[1].count;
}

/* Leader 0 sends the entries x and y only to member 4, whose disk is slow. Then members 2 and 3
 * elect member 1, which has other entries. */
static void
receives_the_removed_entries_again(void **state)
{
    enum { DISK_MS = 8000, HEARTBEAT_MS = 100 };
    (void)state;
    world = world_make(5, &shim_rules_all, NULL);
    raft_fixture_elect(&world->fixture, 0);
    raft_fixture_step_until_elapsed(&world->fixture, 500);
    for (unsigned i = 1; i < 4; i++) { /* Only member 4 receives x and y. */
        world_cut(world, 0, i);
        world_cut(world, i, 0);
        world_timeout(world, i, i == 1 ? 1500 : 3000);
    }
    raft_fixture_set_disk_latency(&world->fixture, 4, DISK_MS);
    raft_time begin = raft_fixture_time(&world->fixture);
    world_propose(world, 0, 'x');
    world_propose(world, 0, 'y');
    raft_fixture_step_until_elapsed(&world->fixture, 100);
    raft_index written = raft_last_index(world_raft(world, 4));
    world_isolate(world, 0);
    raft_fixture_set_randomized_election_timeout(&world->fixture, 0, 60000);
    assert_true(raft_fixture_step_until_state_is(&world->fixture, 1, RAFT_LEADER, 4000));
    raft_fixture_set_disk_latency(&world->fixture, 4, 1);
    for (uint32_t value = 'a'; value <= 'c'; value++) {
        world_propose(world, 1, value);
        raft_fixture_step_until_elapsed(&world->fixture, 500);
    }
    assert_true(world_acknowledged(world, 'c'));
    assert_true(raft_fixture_time(&world->fixture) < begin + DISK_MS);
    const struct raft *slow = world_raft(world, 4);
    assert_int_equal(slow->follower_state.current_leader.id, 2);
    assert_true(raft_last_index(world_raft(world, 4)) == written);
    assert_int_equal(world_copies(world, 'a'), 3);
    unsigned left = (unsigned)(begin + DISK_MS - raft_fixture_time(&world->fixture));
    assert_true(
        raft_fixture_step_until(&world->fixture, has_caught_up, NULL, left + 6 * HEARTBEAT_MS));
    assert_int_equal(world_copies(world, 'c'), 4);
    assert_false(world_diverged(world));
    assert_int_equal(raft_state(world_raft(world, 1)), RAFT_LEADER);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(acknowledges_only_stored_entries),
        cmocka_unit_test(accepts_the_rest_of_the_message_as_a_heartbeat),
        cmocka_unit_test(removes_only_entries_that_differ),
        cmocka_unit_test(receives_the_removed_entries_again),
        cmocka_unit_test(keeps_the_memory_of_entries_in_flight),
    };
    return cmocka_run_group_tests_name("consensus/unstored", tests, NULL, NULL);
}
