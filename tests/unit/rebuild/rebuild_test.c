/*
 * Goal: a member gets exactly the state of another one, over a network that loses, repeats and
 * delays messages, and does not fetch files again that it already has.
 *
 * Method: the `struct rebuild` of two members, with real stores and directories. The linker
 * replaces the functions of the consensus module that they call by those in this file (--wrap),
 * which deliver the messages. A seed determines which messages are lost, repeated and delayed.
 */
#include "support/test.h"

#include "support/leaks.h"

#include "test_host.h"
#include "unit/store/world.h"

#include "rebuild/rebuild.h"
#include "store/files.h"

enum { SENDER, RECEIVER, MEMBERS, MESSAGES_MAX = 256, STEPS_MAX = 200000 };

/* The rebuild module only passes this struct on, so the test can define its own. */
struct consensus {
    unsigned member;
};

struct message {
    unsigned to;
    unsigned delay; /* Steps until it arrives. */
    struct buf body;
};

static struct {
    struct test_host host;
    uint64_t prng;
    struct consensus consensus[MEMBERS];
    struct consensus_identity identities[MEMBERS];
    struct rebuild *rebuilds[MEMBERS];
    struct world *world; /* The sender's store and its expected content. */
    struct store *store; /* The receiver's store. */
    char directory[256];
    struct message messages[MESSAGES_MAX];
    unsigned messages_count;
    /* No message is lost, repeated or delayed, and background work runs at once. */
    bool reliable;
    uint64_t piece_bytes; /* The size of all messages with pieces of files so far. */
    bool installed, ready;
} test;

/* -- The functions of consensus that a rebuild calls ------------------------------------------- */

const struct host *__wrap_consensus_host(const struct consensus *consensus);
const struct host *
__wrap_consensus_host(const struct consensus *consensus)
{
    (void)consensus;
    return &test.host.host;
}

const struct consensus_identity *__wrap_consensus_identity(const struct consensus *consensus);
const struct consensus_identity *
__wrap_consensus_identity(const struct consensus *consensus)
{
    return &test.identities[consensus->member];
}

void __wrap_consensus_status(const struct consensus *consensus, struct consensus_status *out);
void
__wrap_consensus_status(const struct consensus *consensus, struct consensus_status *out)
{
    (void)consensus;
    *out = (struct consensus_status){.delivered_index = test.world->applied.index,
                                     .leader_id = SENDER + 1,
                                     .members_count = MEMBERS,
                                     .members = {{.id = SENDER + 1}, {.id = RECEIVER + 1}}};
}

bool __wrap_consensus_describe_start(const struct consensus *consensus, uint64_t index,
                                     uint64_t term, struct bytes manifest, struct buf *out);
bool
__wrap_consensus_describe_start(const struct consensus *consensus, uint64_t index, uint64_t term,
                                struct bytes manifest, struct buf *out)
{
    (void)consensus;
    (void)term;
    (void)manifest;
    buf_put_le64(out, index);
    return seed_below(&test.prng, 4) > 0; /* Sometimes false, as if the members were changing. */
}

void __wrap_consensus_incoming_path(const char *directory, char path_out[QO_PATH_MAX + 1]);
void
__wrap_consensus_incoming_path(const char *directory, char path_out[QO_PATH_MAX + 1])
{
    (void)snprintf(path_out, QO_PATH_MAX + 1, "%s/incoming", directory);
}

bool __wrap_consensus_prepare_install(const char *directory, struct bytes start);
bool
__wrap_consensus_prepare_install(const char *directory, struct bytes start)
{
    assert_string_equal(directory, test.directory);
    assert_int_equal(get_le64(start.data), test.world->applied.index);
    test.installed = true;
    return true;
}

bool __wrap_consensus_is_disputed(const struct consensus *consensus, uint32_t except);
bool
__wrap_consensus_is_disputed(const struct consensus *consensus, uint32_t except)
{
    (void)consensus;
    (void)except;
    return false;
}

bool __wrap_consensus_abstain(struct consensus *consensus);
bool
__wrap_consensus_abstain(struct consensus *consensus)
{
    return consensus->member == RECEIVER;
}

static void
add_message(unsigned to, struct bytes body)
{
    assert_true(test.messages_count < MESSAGES_MAX);
    struct message *message = &test.messages[test.messages_count++];
    *message = (struct message){.to = to,
                                .delay = test.reliable ? 0 : (unsigned)seed_below(&test.prng, 5)};
    buf_append(&message->body, body.data, body.size);
}

/* Of 50 messages, loses one and sends five twice, on average. */
bool __wrap_consensus_send_parcel(struct consensus *consensus, uint32_t to, uint8_t kind,
                                  struct bytes body);
bool
__wrap_consensus_send_parcel(struct consensus *consensus, uint32_t to, uint8_t kind,
                             struct bytes body)
{
    uint64_t fate = test.reliable ? 49 : seed_below(&test.prng, 50);
    (void)kind;
    assert_int_equal(to, MEMBERS - consensus->member);
    test.piece_bytes += consensus->member == SENDER && body.size > 100 ? body.size : 0;
    for (unsigned copies = fate == 0 ? 0 : fate <= 5 ? 2 : 1; copies > 0; copies--) {
        add_message(to - 1, body);
    }
    return true;
}

/* -- The members ------------------------------------------------------------------------------- */

static void
deliver_messages(void)
{
    for (unsigned i = 0; i < test.messages_count;) {
        struct message message = test.messages[i];
        if (message.delay > 0) {
            test.messages[i++].delay--;
            continue;
        }
        test.messages[i] = test.messages[--test.messages_count];
        rebuild_parcel(test.rebuilds[message.to], MEMBERS - message.to, buf_bytes(&message.body));
        buf_free(&message.body);
    }
}

static void
state_ready(void *context)
{
    (void)context;
    assert_true(test.installed);
    test.ready = true;
}

static void
open_member(unsigned member, const char *directory, struct store *store)
{
    test.consensus[member].member = member;
    test.identities[member].node_id = member + 1;
    const struct rebuild_options options = {.directory = directory,
                                            .consensus = &test.consensus[member],
                                            .store = store,
                                            .ready = state_ready};
    test.rebuilds[member] = rebuild_open(&options);
}

static int
open_members(void **state)
{
    (void)state;
    memset(&test, 0, sizeof test);
    test_host_open(&test.host);
    test.prng = seed_init();
    test.world = world_open(test.prng, 0);
    world_directory(test.directory);
    test.store = world_store(test.directory, 0);
    open_member(SENDER, test.world->directory, test.world->store);
    open_member(RECEIVER, test.directory, test.store);
    for (int i = 0; i < 100; i++) {
        world_entry(test.world);
    }
    return 0;
}

static int
close_members(void **state)
{
    (void)state;
    for (unsigned i = 0; i < test.messages_count; i++) {
        buf_free(&test.messages[i].body);
    }
    store_close(test.store);
    world_copy(test.directory, NULL);
    world_close(test.world);
    return 0;
}

/* Runs both members until the receiver has a state. Background work takes random times, unless
 * `reliable` is set. */
static void
run_rebuild(void)
{
    test.ready = test.installed = false;
    for (unsigned step = 0; !test.ready; step++) {
        assert_true(step < STEPS_MAX);
        test.host.now_ms += QO_TICK_MS;
        rebuild_tick(test.rebuilds[SENDER]);
        rebuild_tick(test.rebuilds[RECEIVER]);
        deliver_messages();
        if (test.host.works_count > 0 && (test.reliable || seed_below(&test.prng, 3) == 0)) {
            test_host_run_one(&test.host);
        }
    }
}

static void
check_state(void)
{
    char database[400];
    struct applied_point point;
    (void)snprintf(database, sizeof database, "%s/incoming/store/" STORE_DATABASE, test.directory);
    files_applied(database, WORLD_SHARDS, &point);
    assert_int_equal(point.index, test.world->applied.index);
    assert_memory_equal(&point.digest, &test.world->applied.digest, sizeof point.digest);
}

/* -- Tests ------------------------------------------------------------------------------------- */

static void
a_member_gets_the_state_of_another_one(void **state)
{
    (void)state;
    rebuild_begin(test.rebuilds[RECEIVER], test.world->applied.index);
    assert_int_equal(rebuild_progress(test.rebuilds[RECEIVER]).from, SENDER + 1);
    run_rebuild();
    check_state();
}

/* The sender forwards an operator's request (`member.change` with the action `rebuild`) to the
 * receiver. This message may be lost, so the test repeats the request. */
static void
an_operator_requests_a_rebuild(void **state)
{
    (void)state;
    do {
        assert_true(rebuild_tell(test.rebuilds[SENDER], RECEIVER + 1));
        for (int i = 0; i < 20; i++) {
            deliver_messages();
        }
    } while (rebuild_progress(test.rebuilds[RECEIVER]).from == 0);
    run_rebuild();
    check_state();
}

/* The process ends before it installs the state that it has fetched. The next process needs a newer
 * state, but most files of both states are the same, and these are not fetched again. */
static void
the_next_process_keeps_complete_files(void **state)
{
    (void)state;
    /* With an unreliable network, data that is sent again would also count in `piece_bytes`. */
    test.reliable = true;
    rebuild_begin(test.rebuilds[RECEIVER], test.world->applied.index);
    run_rebuild();
    struct rebuild_progress first = rebuild_progress(test.rebuilds[RECEIVER]);
    open_member(RECEIVER, test.directory, test.store);
    world_entry(test.world);
    test.piece_bytes = 0;
    rebuild_begin(test.rebuilds[RECEIVER], test.world->applied.index);
    run_rebuild();
    check_state();
    assert_true(first.bytes_total > 0 && test.piece_bytes > 0);
    assert_true(test.piece_bytes < first.bytes_total);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_member_gets_the_state_of_another_one, open_members,
                                        close_members),
        cmocka_unit_test_setup_teardown(an_operator_requests_a_rebuild, open_members,
                                        close_members),
        cmocka_unit_test_setup_teardown(the_next_process_keeps_complete_files, open_members,
                                        close_members),
    };
    LEAKS_IGNORE();
    return cmocka_run_group_tests_name("rebuild/rebuild", tests, NULL, NULL);
}
