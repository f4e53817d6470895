/*
 * Goal: each message on a link, the connection of two members, arrives complete, once and in order,
 * or its callback reports a failure. A member that does not read occupies a limited amount of
 * memory. Links also carry notes (small messages that may be lost) and parcels (data of other
 * modules); see links.h.
 *
 * Method: real members over sockets of this host, by IPv4, IPv6 and name. To stop a member from
 * reading, a test does not run the member's loop.
 */
#include "support/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "link_state.h"
#include "links_sending.h"
#include "support/seed.h"

/* Returns whether b has a link to member 1. */
static bool
b_is_up(void *context)
{
    const struct member *b = context;
    struct links_status status;
    return links_status(b->links, 1, &status) && status.up;
}

/* -- Data that arrives ------------------------------------------------------------------------- */

static void
carries_messages(const char *host, const char *name)
{
    static struct member a, b;
    struct member *pair[2] = {&a, &b};
    uint8_t data[24] = "some bytes of an entry";
    struct raft_entry entry = {.term = 3, .type = RAFT_COMMAND, .buf = {data, sizeof data}};
    member_pair(&a, &b, &loop, host);
    if (name != NULL) { /* The address changes to a name, and the link breaks. */
        (void)snprintf(a.address, sizeof a.address, "%s:%u", name, a.port);
        (void)snprintf(b.address, sizeof b.address, "%s:%u", name, b.port);
        member_meets(&a, (const struct member *const *)pair, 2);
        member_meets(&b, (const struct member *const *)pair, 2);
        uint16_t port = a.port;
        member_stop(&a);
        member_listen(&a, &loop, 1, host, port);
        member_start(&a, (struct links_options){0});
        member_meets(&a, (const struct member *const *)pair, 2);
    }
    struct raft_message messages[6] = {
        append_to(1, 8, &entry, 1),
        {.type = RAFT_IO_APPEND_ENTRIES_RESULT, .server_id = 1},
        {.type = RAFT_IO_REQUEST_VOTE, .server_id = 1},
        {.type = RAFT_IO_REQUEST_VOTE_RESULT, .server_id = 1},
        {.type = RAFT_IO_TIMEOUT_NOW, .server_id = 1},
        append_to(1, 9, NULL, 0),
    };
    messages[1].append_entries_result.last_log_index = 77;
    messages[2].request_vote = (struct raft_request_vote){4, 2, 5, 6, false, false};
    messages[3].request_vote_result.term = 12;
    messages[4].timeout_now.last_log_index = 13;
    struct wanted wanted = {&a, 0};
    /* Sends one message at a time, because votes and acknowledgements can overtake entries. */
    for (int i = 0; i < 6; i++) {
        const struct sending *sending;
        do {                                            /* Until the link is there. */
            assert_true(world_run(&loop, b_is_up, &b)); /* Looking up a name takes longer. */
            sending = send_from(&b, &messages[i]);
            assert_true(world_run(&loop, all_told, NULL));
        } while (sending->status == RAFT_NOCONNECTION && sends_count < SENDS_MAX);
        assert_int_equal(sending->status, 0);
        wanted.count++;
        assert_true(world_run(&loop, has_seen, &wanted));
        assert_int_equal(a.seen[i].type, messages[i].type);
        assert_int_equal(a.seen[i].from, 2);
    }
    assert_int_equal(a.seen_count, 6);
    assert_int_equal(a.seen[0].bytes, sizeof data);
    assert_int_equal(a.seen[1].index, 77);
    assert_int_equal(a.seen[2].index, 5);
    assert_int_equal(a.seen[3].term, 12);
    assert_int_equal(a.seen[4].index, 13);
    assert_int_equal(a.seen[5].index, 9);
    member_stop(&a);
    member_stop(&b);
}

static void
carries_every_message_over_ipv4(void **state)
{
    (void)state;
    carries_messages("127.0.0.1", NULL);
}

static void
carries_every_message_over_ipv6(void **state)
{
    (void)state;
    carries_messages("::1", NULL);
}

static void
carries_every_message_to_a_name(void **state)
{
    (void)state;
    carries_messages("127.0.0.1", "localhost");
}

/* Messages are sent in bursts. Some are larger than QO_LINK_PART_BYTES or than one write. */
static void
appends_stay_complete_and_in_order(void **state)
{
    static struct member a, b;
    static uint8_t bulk[QO_MIB(2)];
    static struct raft_entry entries[400];
    uint64_t seed = seed_init(), hashes[400] = {0};
    struct wanted wanted = {&b, 400};
    (void)state;
    for (size_t i = 0; i < sizeof bulk; i++) {
        bulk[i] = (uint8_t)seed_next(&seed);
    }
    member_pair(&a, &b, &loop, "127.0.0.1");
    for (uint32_t i = 0; i < 400; i++) {
        static const size_t most[4] = {64, 5000, 200000, sizeof bulk};
        struct raft_entry *entry = &entries[i];
        *entry = (struct raft_entry){.term = 3, .type = RAFT_COMMAND};
        entry->buf.len = 1 + seed_below(&seed, most[seed_below(&seed, 4)]);
        entry->buf.base = bulk + seed_below(&seed, sizeof bulk - entry->buf.len + 1);
        hashes[i] = hash_xxh64(bytes_make(entry->buf.base, entry->buf.len));
        struct raft_message message = append_to(2, i + 1, entry, 1);
        (void)send_from(&a, &message);
        if (i % 5 == 4) {
            assert_true(world_run(&loop, all_told, NULL));
        }
    }
    assert_true(world_run(&loop, has_seen, &wanted));
    for (uint32_t i = 0; i < 400; i++) {
        assert_int_equal(b.seen[i].index, i + 1);
        assert_true(b.seen[i].hash == hashes[i]);
        assert_int_equal(sends[i].status, 0);
    }
    member_stop(&a);
    member_stop(&b);
}

static bool
note_has_arrived(void *context)
{
    const struct member *member = context;
    return member->notes_count > 0;
}

static bool
three_parcels_have_arrived(void *context)
{
    const struct member *member = context;
    return member->parcels_count == 3;
}

static void
parcels_stay_complete_and_in_order(void **state)
{
    static struct member a, b;
    static uint8_t body[QO_LINK_PARCEL_BYTES_MAX];
    static const size_t sizes[] = {0, QO_LINK_PART_BYTES, QO_LINK_PARCEL_BYTES_MAX};
    struct digest expected = {0};
    (void)state;
    for (size_t i = 0; i < sizeof body; i++) {
        body[i] = (uint8_t)(i * i >> 7);
    }
    member_pair(&a, &b, &loop, "127.0.0.1");
    for (size_t i = 0; i < 3; i++) {
        expected = hash_digest(expected, bytes_make(body, sizes[i]));
        assert_true(a.transport.parcel(a.transport.context, 2, 9, bytes_make(body, sizes[i])));
    }
    assert_true(world_run(&loop, three_parcels_have_arrived, &b));
    assert_memory_equal(&b.parcels, &expected, sizeof expected);
    assert_false(a.transport.parcel(a.transport.context, 7, 9, BYTES_NONE)); /* Not a member. */
    member_stop(&b);
    member_stop(&a);
}

static void
limits_waiting_parcels(void **state)
{
    static struct member a, b;
    static uint8_t body[QO_LINK_PARCEL_BYTES_MAX];
    uint32_t taken = 0;
    (void)state;
    member_pair(&a, &b, &loop, "127.0.0.1");
    assert_int_equal(a.links_up, 1);
    while (a.transport.parcel(a.transport.context, 2, 9, bytes_make(body, sizeof body))) {
        taken++;
        assert_true(taken <= QO_LINK_PARCELS_BYTES_MAX / sizeof body);
    }
    assert_true(taken > 0);
    member_stop(&b);
    member_stop(&a);
}

static bool
lost_a_link(void *context)
{
    return ((const struct member *)context)->links_down > 0;
}

/* The code that uses the links may count the open ones. If the loss of a removed member's link were
 * not reported, that count would stay too high, and leave no room for later members. */
static void
reports_the_lost_link_of_a_removed_member(void **state)
{
    static struct member a, b;
    const struct member *alone = &a;
    (void)state;
    member_pair(&a, &b, &loop, "127.0.0.1");
    member_meets(&a, &alone, 1);
    /* The callback does not run inside member_meets(). */
    assert_int_equal(a.links_down, 0);
    assert_true(world_run(&loop, lost_a_link, &a));
    assert_int_equal(a.links_up, 1);
    assert_int_equal(a.links_down, 1);
    member_stop(&a);
    member_stop(&b);
}

static void
carries_notes_while_there_is_a_link(void **state)
{
    static struct member a, b;
    uint8_t body[QO_LINK_NOTE_BYTES_MAX];
    (void)state;
    memset(body, 'n', sizeof body);
    member_pair(&a, &b, &loop, "127.0.0.1");
    a.transport.note(a.transport.context, 2, 200, bytes_make(body, sizeof body));
    assert_true(world_run(&loop, note_has_arrived, &b));
    assert_int_equal(b.note_kind, 200);
    assert_int_equal(b.note_bytes, sizeof body);
    assert_memory_equal(b.note, body, sizeof body);
    b.notes_count = 0;
    b.transport.note(b.transport.context, 1, 1, BYTES_NONE);
    assert_true(world_run(&loop, note_has_arrived, &a));
    assert_int_equal(a.note_bytes, 0);
    a.transport.note(a.transport.context, 7, 1, BYTES_NONE); /* Not a member. */
    member_stop(&b);
    a.transport.note(a.transport.context, 2, 1, BYTES_NONE);
    member_stop(&a);
}

/* -- Data that does not arrive ----------------------------------------------------------------- */

static void
reports_messages_that_it_cannot_send(void **state)
{
    static struct member a, b;
    static uint8_t bulk[QO_MIB(2)];
    struct raft_entry entries[3];
    (void)state;
    for (int i = 0; i < 3; i++) {
        entries[i] = (struct raft_entry){.term = 1, .type = RAFT_COMMAND};
        entries[i].buf.base = bulk;
        entries[i].buf.len = sizeof bulk;
    }
    member_pair(&a, &b, &loop, "127.0.0.1");
    struct raft_message snapshot = {.type = RAFT_IO_INSTALL_SNAPSHOT, .server_id = 2};
    struct raft_message large = append_to(2, 1, entries, 3), foreign = append_to(5, 1, NULL, 0);
    struct raft_message nobody = append_to(2, 1, NULL, 0);
    const struct sending *invalid = send_from(&a, &snapshot), *big = send_from(&a, &large);
    const struct sending *stranger = send_from(&a, &foreign);
    assert_true(world_run(&loop, all_told, NULL));
    assert_int_equal(invalid->status, RAFT_INVALID);
    assert_int_equal(big->status, RAFT_TOOBIG);
    assert_int_equal(stranger->status, RAFT_INVALID);
    member_stop(&b);
    while (member_up(&a, 2)) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    const struct sending *lost = send_from(&a, &nobody);
    assert_true(world_run(&loop, all_told, NULL));
    assert_int_equal(lost->status, RAFT_NOCONNECTION);
    /* The callbacks of waiting messages run when the links close. */
    const struct sending *last = send_from(&a, &nobody);
    member_stop(&a);
    assert_true(last->done);
}

static void
closes_on_invalid_frames_and_messages(void **state)
{
    static struct member one;
    struct member two = {.id = 2, .address = "127.0.0.1:1"};
    const struct member *all[2] = {&one, &two};
    uint8_t first[6] = {0xff, 0xff, 0xff, 0x7f}, small_first[6] = {5}, order[8] = {1};
    uint8_t vote[48] = {RAFT_IO_REQUEST_VOTE}, snapshot[32] = {RAFT_IO_INSTALL_SNAPSHOT};
    uint8_t long_note[QO_LINK_NOTE_BYTES_MAX + 2] = {1};
    vote[16] = 3; /* The candidate is member 3. */
    const struct {
        const char *name;
        uint8_t type;
        struct bytes payload;
        bool damage;
    } cases[] = {
        {"a flipped bit", FRAME_NOTE, bytes_text("x"), true},
        {"an unknown type", 99, BYTES_NONE, false},
        {"a second opening", FRAME_OPEN, bytes_make(order, 8), false},
        {"a part without a message", FRAME_PART, bytes_text("x"), false},
        {"a message of 2 GiB", FRAME_FIRST, bytes_make(first, 6), false},
        {"a first part of a small message", FRAME_FIRST, bytes_make(small_first, 6), false},
        {"an empty message", FRAME_MESSAGE, BYTES_NONE, false},
        {"a snapshot", FRAME_MESSAGE, bytes_make(snapshot, sizeof snapshot), false},
        {"a vote for another member", FRAME_MESSAGE, bytes_make(vote, sizeof vote), false},
        {"an empty note", FRAME_NOTE, BYTES_NONE, false},
        {"a long note", FRAME_NOTE, bytes_make(long_note, sizeof long_note), false},
    };
    (void)state;
    member_listen(&one, &loop, 1, "127.0.0.1", 0);
    member_start(&one, (struct links_options){0});
    member_meets(&one, all, 2);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct raw raw;
        struct buf out = {0};
        print_message("%s\n", cases[i].name);
        raw_dial(&raw, one.port);
        member_saw(&one, 2, i);
        raw.own = (struct hello){.version = HELLO_VERSION, .from = 2, .to = 1, .process = i};
        raw.own.cluster_id[0] = 'c';
        assert_true(raw_open(&raw, &loop, BYTES_NONE));
        assert_true(member_up(&one, 2));
        frame_put(&out, (enum frame_type)cases[i].type, cases[i].payload);
        out.data[out.size - 1] ^= cases[i].damage ? 0x10 : 0;
        raw_send(&raw, buf_bytes(&out));
        assert_true(raw_ends(&raw, &loop));
        assert_false(member_up(&one, 2));
        buf_free(&out);
        raw_close(&raw);
    }
    assert_int_equal(one.seen_count, 0);
    assert_int_equal(one.notes_count, 0);
    /* This member has closed the connections, so it does not report the other one as gone. */
    assert_int_equal(one.gone_count, 0);
    member_stop(&one);
}

/* Two members with a link and separate loops: a member does not read while its loop does not run.
 */
static void
start_pair_on_separate_loops(struct member *a, struct member *b, uv_loop_t *other,
                             uint32_t peer_timeout_ms)
{
    struct member *pair[2] = {a, b};
    assert_int_equal(uv_loop_init(other), 0);
    member_listen(a, &loop, 1, "127.0.0.1", 0);
    member_listen(b, other, 2, "127.0.0.1", 0);
    member_start(a, (struct links_options){.peer_timeout_ms = peer_timeout_ms});
    member_start(b, (struct links_options){0});
    member_meets(a, (const struct member *const *)pair, 2);
    member_meets(b, (const struct member *const *)pair, 2);
    while (!member_up(a, 2) || !member_up(b, 1)) {
        (void)uv_run(&loop, UV_RUN_NOWAIT);
        (void)uv_run(other, UV_RUN_NOWAIT);
    }
}

/* After start_pair_on_separate_loops() the loop of member 2 no longer runs. Soon the buffers of its
 * socket are full.
 */
static void
a_member_that_does_not_read_occupies_limited_memory(void **state)
{
    static struct member a, b;
    static uv_loop_t other;
    static uint8_t bulk[QO_MIB(1)];
    struct raft_entry entry = {.term = 1, .type = RAFT_COMMAND, .buf = {bulk, sizeof bulk}};
    struct links_status status = {0};
    uint32_t busy = 0, sent = 0, lost = 0;
    uint64_t most = 0;
    (void)state;
    start_pair_on_separate_loops(&a, &b, &other, 2000);
    for (int i = 0; i < 200; i++) { /* 200 MiB. */
        struct raft_message message = append_to(2, (uint64_t)i + 1, &entry, 1);
        (void)send_from(&a, &message);
        (void)uv_run(&loop, UV_RUN_NOWAIT);
        if (links_status(a.links, 2, &status) && status.queued_bytes > most) {
            most = status.queued_bytes;
        }
    }
    assert_true(world_run(&loop, is_down, &a)); /* The kernel gives up after 2 s. */
    assert_true(world_run(&loop, all_told, NULL));
    for (uint32_t i = 0; i < sends_count; i++) {
        sent += sends[i].status == 0;
        busy += sends[i].status == RAFT_BUSY;
        lost += sends[i].status == RAFT_NOCONNECTION;
    }
    print_message("of 200 MiB: %u MiB in the kernels, at most %.1f MiB here, %u refused, %u lost\n",
                  sent, (double)most / 1048576, busy, lost);
    assert_true(most <= QO_LINK_QUEUE_BYTES_MAX && most > QO_LINK_QUEUE_BYTES_MAX / 2);
    assert_true(busy > 100);
    assert_int_equal(sent + busy + lost, 200);
    assert_int_equal(a.gone_count, 0); /* It does not answer, but its process has not ended. */
    member_stop(&a);
    member_stop(&b);
    assert_true(world_close(&other));
}

/* Votes overtake all entries in the queue of the link. While entries wait, each heartbeat is sent
 * twice (links.h), and one of the copies overtakes them too. Only the entries that are already in
 * the kernels' buffers arrive earlier. */
static void
votes_and_heartbeats_overtake_bulk_data(void **state)
{
    /* At most AHEAD entries may arrive before the vote and the heartbeat. Measured: 2 entries, and
     * 29 without TCP_NOTSENT_LOWAT. */
    enum { BULK = 60, AHEAD = 8 };
    static struct member a, b;
    static uv_loop_t other;
    static uint8_t bulk[QO_KIB(128)];
    struct raft_entry entry = {.term = 1, .type = RAFT_COMMAND, .buf = {bulk, sizeof bulk}};
    /* Besides the entries, the vote and two copies of the heartbeat arrive (links.h). */
    struct wanted wanted = {&b, BULK + 3};
    struct links_status before = {0}, status = {0};
    uint32_t ahead = 0, passed = 0;
    (void)state;
    start_pair_on_separate_loops(&a, &b, &other, WORLD_WAIT_MS);
    for (uint32_t i = 0; i < BULK; i++) {
        struct raft_message message = append_to(2, i + 1, &entry, 1);
        (void)send_from(&a, &message);
    }
    do { /* Until the buffers of the kernels are full. */
        before = status;
        (void)uv_run(&loop, UV_RUN_NOWAIT);
        assert_true(links_status(a.links, 2, &status));
    } while (status.queued_bytes != before.queued_bytes);
    struct raft_message heartbeat = append_to(2, BULK, NULL, 0);
    struct raft_message vote = {.type = RAFT_IO_REQUEST_VOTE, .server_id = 2};
    vote.request_vote = (struct raft_request_vote){4, 1, 5, 6, false, false};
    (void)send_from(&a, &heartbeat);
    (void)send_from(&a, &vote);
    while (!has_seen(&wanted)) {
        assert_true(member_up(&a, 2)); /* Without the link, the loop would never end. */
        (void)uv_run(&loop, UV_RUN_NOWAIT);
        (void)uv_run(&other, UV_RUN_NOWAIT);
    }
    for (uint32_t i = 0; passed < 2; i++) {
        bool bulky = b.seen[i].type == RAFT_IO_APPEND_ENTRIES && b.seen[i].entries > 0;
        ahead += bulky;
        passed += !bulky;
    }
    print_message("%u of %u entries of 128 KiB came before them\n", ahead, BULK);
    assert_true(ahead <= AHEAD);
    member_stop(&a);
    member_stop(&b);
    assert_true(world_close(&other));
}

int
main(void)
{
#define LINKS_TEST(name) cmocka_unit_test_setup_teardown(name, sending_set_up, sending_tear_down)
    const struct CMUnitTest tests[] = {
        LINKS_TEST(carries_every_message_over_ipv4),
        LINKS_TEST(carries_every_message_over_ipv6),
        LINKS_TEST(carries_every_message_to_a_name),
        LINKS_TEST(appends_stay_complete_and_in_order),
        LINKS_TEST(parcels_stay_complete_and_in_order),
        LINKS_TEST(limits_waiting_parcels),
        LINKS_TEST(reports_the_lost_link_of_a_removed_member),
        LINKS_TEST(carries_notes_while_there_is_a_link),
        LINKS_TEST(reports_messages_that_it_cannot_send),
        LINKS_TEST(closes_on_invalid_frames_and_messages),
        LINKS_TEST(a_member_that_does_not_read_occupies_limited_memory),
        LINKS_TEST(votes_and_heartbeats_overtake_bulk_data),
    };
#undef LINKS_TEST
    return cmocka_run_group_tests_name("consensus/links/links_carry", tests, NULL, NULL);
}
