/*
 * Goal: a member gets the state that it requests, or the reason for a refusal. A checkpoint that no
 * member fetches is removed from the disk. The state is sent as a checkpoint, a consistent copy of
 * the store's files.
 * Method: a real store. The test plays the other members, and decides when background work runs.
 */
#include "support/test.h"

#include "support/leaks.h"

#include "test_host.h"
#include "unit/store/world.h"

#include "sender.h"

enum { RECEIVER = 2, OTHER = 3 };

static struct {
    struct test_host host;
    struct world *world;
    struct sender sender;
    struct consensus_status status;
    bool start_is_known;
    uint32_t differing; /* The member that has another digest, or 0. */
    /* The last message that was sent. */
    uint32_t to;
    uint8_t kind;
    uint64_t session;
    struct buf body;
} test;

/* -- The functions of consensus that the sender calls ------------------------------------------ */

const struct host *__wrap_consensus_host(const struct consensus *consensus);
const struct host *
__wrap_consensus_host(const struct consensus *consensus)
{
    (void)consensus;
    return &test.host.host;
}

void __wrap_consensus_status(const struct consensus *consensus, struct consensus_status *out);
void
__wrap_consensus_status(const struct consensus *consensus, struct consensus_status *out)
{
    (void)consensus;
    *out = test.status;
}

bool __wrap_consensus_describe_start(const struct consensus *consensus, uint64_t index,
                                     uint64_t term, struct bytes manifest, struct buf *out);
bool
__wrap_consensus_describe_start(const struct consensus *consensus, uint64_t index, uint64_t term,
                                struct bytes manifest, struct buf *out)
{
    (void)consensus;
    (void)manifest;
    assert_int_equal(index, test.world->applied.index);
    assert_int_equal(term, test.world->applied.term);
    buf_append(out, "start", 5);
    return test.start_is_known;
}

bool __wrap_consensus_is_disputed(const struct consensus *consensus, uint32_t except);
bool
__wrap_consensus_is_disputed(const struct consensus *consensus, uint32_t except)
{
    (void)consensus;
    return test.differing != 0 && test.differing != except;
}

bool __wrap_consensus_send_parcel(struct consensus *consensus, uint32_t to, uint8_t kind,
                                  struct bytes body);
bool
__wrap_consensus_send_parcel(struct consensus *consensus, uint32_t to, uint8_t kind,
                             struct bytes body)
{
    struct cursor cursor = cursor_of(body);
    (void)consensus;
    (void)kind;
    test.to = to;
    test.kind = cursor_u8(&cursor);
    test.session = cursor_le64(&cursor);
    buf_clear(&test.body);
    buf_append(&test.body, cursor.at, (size_t)(cursor.end - cursor.at));
    return true;
}

/* -- Other members ----------------------------------------------------------------------------- */

static int
open_store(void **state)
{
    (void)state;
    memset(&test, 0, sizeof test);
    test_host_open(&test.host);
    test.start_is_known = true;
    test.world = world_open(seed_init(), 0);
    for (int i = 0; i < 50; i++) {
        world_entry(test.world);
    }
    test.status.delivered_index = test.world->applied.index;
    sender_open(&test.sender, NULL, test.world->store);
    return 0;
}

static int
close_store(void **state)
{
    (void)state;
    buf_free(&test.sender.listing);
    world_close(test.world);
    buf_free(&test.body);
    return 0;
}

static bool
checkpoint_exists(void)
{
    char path[300];
    snprintf(path, sizeof path, "%s/given", test.world->directory);
    return access(path, F_OK) == 0;
}

static void
ask(uint32_t member, uint64_t session, uint64_t least)
{
    uint8_t body[8];
    put_le64(body, least);
    struct cursor rest = cursor_of(bytes_make(body, sizeof body));
    test.kind = 0;
    sender_asked(&test.sender, member, session, &rest);
}

static void
read_piece(uint32_t member, uint64_t session, uint32_t number, uint64_t offset)
{
    uint8_t body[12];
    put_le32(body, number);
    put_le64(body + 4, offset);
    struct cursor rest = cursor_of(bytes_make(body, sizeof body));
    test.kind = 0;
    sender_read(&test.sender, member, session, &rest);
}

static void
check_message(uint32_t to, uint64_t session, enum rebuild_message kind)
{
    assert_int_equal(test.to, to);
    assert_int_equal(test.session, session);
    assert_int_equal(test.kind, kind);
}

static void
check_refusal(uint32_t to, uint64_t session, enum rebuild_refusal reason)
{
    check_message(to, session, REBUILD_REFUSE);
    assert_int_equal(test.body.data[0], reason);
}

/* -- Tests ------------------------------------------------------------------------------------- */

static void
a_member_fetches_a_state(void **state)
{
    struct buf listing = {0};
    struct store_file file;
    uint32_t number = 0;
    (void)state;
    ask(RECEIVER, 7, 1);
    test_host_run(&test.host);
    check_message(RECEIVER, 7, REBUILD_OFFER);
    struct cursor offer = cursor_of(buf_bytes(&test.body));
    assert_int_equal(cursor_le64(&offer), test.world->applied.index);
    (void)cursor_bytes(&offer, sizeof(struct digest));
    uint32_t listing_size = cursor_le32(&offer);
    read_piece(RECEIVER, 7, 0, 0);
    check_message(RECEIVER, 7, REBUILD_PIECE);
    buf_append(&listing, test.body.data + 12, test.body.size - 12);
    assert_int_equal(listing.size, listing_size);
    struct cursor cursor = cursor_of(buf_bytes(&listing));
    while (cursor.at < cursor.end) {
        assert_true(listing_next(&cursor, &file));
        number++;
        if (file.size > 0) {
            read_piece(RECEIVER, 7, number, 0);
            test_host_run(&test.host);
            check_message(RECEIVER, 7, REBUILD_PIECE);
            assert_int_equal(get_le32(test.body.data), number);
            assert_int_equal(test.body.size - 12, piece_size(file.size, 0));
        }
    }
    assert_true(checkpoint_exists());
    sender_done(&test.sender, RECEIVER, 7);
    test_host_run(&test.host);
    assert_false(checkpoint_exists());
    read_piece(RECEIVER, 7, 0, 0);
    check_refusal(RECEIVER, 7, REFUSED_LOST);
    buf_free(&listing);
}

/* While the members of the cluster are changing, the sender cannot describe how the log continues
 * after the checkpoint. A receiver needs this description. */
static void
a_checkpoint_that_cannot_be_offered_is_removed(void **state)
{
    (void)state;
    test.start_is_known = false;
    ask(RECEIVER, 7, 1);
    test_host_run_one(&test.host);
    check_refusal(RECEIVER, 7, REFUSED_NOW);
    assert_true(checkpoint_exists());
    test_host_run(&test.host);
    assert_false(checkpoint_exists());
    test.start_is_known = true;
    ask(OTHER, 8, 1);
    test_host_run(&test.host);
    check_message(OTHER, 8, REBUILD_OFFER);
}

static void
a_disputed_state_is_refused(void **state)
{
    (void)state;
    test.differing = OTHER;
    ask(RECEIVER, 7, 1);
    check_refusal(RECEIVER, 7, REFUSED_DISPUTED);
    assert_int_equal(test.host.works_count, 0);
}

static void
a_state_that_is_too_old_is_refused(void **state)
{
    (void)state;
    ask(RECEIVER, 7, test.status.delivered_index + 1);
    check_refusal(RECEIVER, 7, REFUSED_BEHIND);
    assert_int_equal(test.host.works_count, 0);
    test.status.delivered_index++; /* The last committed entry is not executed yet. */
    ask(RECEIVER, 8, test.status.delivered_index);
    test_host_run(&test.host);
    check_refusal(RECEIVER, 8, REFUSED_BEHIND);
    assert_false(checkpoint_exists());
    test.status.needs_rebuild = true;
    ask(RECEIVER, 9, 1);
    check_refusal(RECEIVER, 9, REFUSED_BEHIND);
}

static void
one_member_at_a_time(void **state)
{
    (void)state;
    ask(RECEIVER, 7, 1);
    ask(OTHER, 8, 1);
    check_refusal(OTHER, 8, REFUSED_BUSY);
    test_host_run(&test.host);
    ask(OTHER, 9, 1);
    check_refusal(OTHER, 9, REFUSED_BUSY);
    read_piece(OTHER, 9, 0, 0);
    check_refusal(OTHER, 9, REFUSED_LOST);
    test.host.now_ms += IDLE_MS + 1;
    sender_tick(&test.sender);
    ask(OTHER, 10, 1);
    test_host_run(&test.host);
    check_message(OTHER, 10, REBUILD_OFFER);
}

/* If no offer arrives in time, a receiver asks again with a new session, which is the id of a
 * transfer. If creating a checkpoint takes longer than that, it must still be created only once. */
static void
an_unused_checkpoint_is_offered_again(void **state)
{
    (void)state;
    ask(RECEIVER, 7, 1);
    ask(RECEIVER, 7, 1); /* A repeated message changes nothing. */
    assert_int_equal(test.kind, 0);
    test_host_run(&test.host);
    ask(RECEIVER, 8, 1);
    check_message(RECEIVER, 8, REBUILD_OFFER);
    assert_int_equal(test.host.works_count, 0);
    read_piece(RECEIVER, 8, 0, 0);
    ask(RECEIVER, 8, 1);
    check_message(RECEIVER, 8, REBUILD_OFFER);
    assert_int_equal(test.host.works_count, 0);

    /* The receiver has begun to read, so its next session needs a new checkpoint. */
    world_entry(test.world);
    ask(RECEIVER, 9, 1);
    assert_int_equal(test.kind, 0);
    test_host_run(&test.host);
    check_message(RECEIVER, 9, REBUILD_OFFER);
    assert_int_equal(get_le64(test.body.data), test.world->applied.index);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_member_fetches_a_state, open_store, close_store),
        cmocka_unit_test_setup_teardown(a_checkpoint_that_cannot_be_offered_is_removed, open_store,
                                        close_store),
        cmocka_unit_test_setup_teardown(a_disputed_state_is_refused, open_store, close_store),
        cmocka_unit_test_setup_teardown(a_state_that_is_too_old_is_refused, open_store,
                                        close_store),
        cmocka_unit_test_setup_teardown(one_member_at_a_time, open_store, close_store),
        cmocka_unit_test_setup_teardown(an_unused_checkpoint_is_offered_again, open_store,
                                        close_store),
    };
    LEAKS_IGNORE();
    return cmocka_run_group_tests_name("rebuild/sender", tests, NULL, NULL);
}
