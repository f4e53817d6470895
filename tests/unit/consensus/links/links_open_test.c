/*
 * Goal: a connection becomes a link only between members of one cluster that know its secret. This
 * is checked in the *opening*: both sides send a hello, which describes them, and then a proof that
 * they know the secret. Each refusal names the cause. Two members keep exactly one link, in
 * whatever order they dial: the member with the lower id, the *decider*, chooses the connection and
 * sends `open` (links.h).
 * Method: real members over sockets of this host. Where a test needs a member that breaks the
 * protocol, it sends the bytes itself.
 */
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/entropy.h"
#include "files/path.h"
#include "link_state.h"
#include "links/incarnations.h"
#include "links_world.h"
#include "support/seed.h"

enum { ROUNDS = 60 };

static uv_loop_t loop;

static int
set_up(void **state)
{
    (void)state;
    return uv_loop_init(&loop);
}

static int
tear_down(void **state)
{
    (void)state;
    return world_close(&loop) ? 0 : -1;
}

static struct hello
valid_hello(void)
{
    struct hello hello = {.version = HELLO_VERSION, .from = 2, .to = 1, .process = 7};
    memcpy(hello.cluster_id, "c", 2);
    return hello;
}

/* Starts member 1 of cluster "c". The address that it has for member 2 leads to a closed port. */
static void
start_one(struct member *one, struct links_options options)
{
    struct member two = {.id = 2, .address = "127.0.0.1:1"};
    const struct member *all[2] = {one, &two};
    member_listen(one, &loop, 1, "127.0.0.1", 0);
    member_start(one, options);
    member_meets(one, all, 2);
    member_saw(one, 2, valid_hello().process);
}

/* -- Refusals ---------------------------------------------------------------------------------- */

static void
refusals_name_the_cause(void **state)
{
    static struct member one;
    struct {
        const char *name;
        uint8_t reason, version;
        uint32_t from, to;
        const char *cluster;
        bool has_secret;
        const char *text;
    } const cases[] = {
        {"version", REFUSED_VERSION, 9, 2, 1, "c", true,
         "member 1 uses version 2 of the link protocol, not 9"},
        {"cluster", REFUSED_CLUSTER, HELLO_VERSION, 2, 1, "other", true,
         "member 1 belongs to cluster 'c', not to 'other'"},
        {"member", REFUSED_MEMBER, HELLO_VERSION, 2, 3, "c", true,
         "this is member 1, not 3: the address of a member is wrong"},
        {"stranger", REFUSED_STRANGER, HELLO_VERSION, 5, 1, "c", true,
         "member 1 does not expect member 5 there: it is not in the configuration, or has the "
         "address of another member"},
        {"itself", REFUSED_STRANGER, HELLO_VERSION, 1, 1, "c", true,
         "member 1 does not expect member 1 there: it is not in the configuration, or has the "
         "address of another member"},
        {"no secret", REFUSED_SECRET_MISSING, HELLO_VERSION, 2, 1, "c", false,
         "member 1 has a cluster secret, but member 2 does not"},
    };
    (void)state;
    start_one(&one, (struct links_options){.secret = bytes_text("open sesame")});
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct raw raw;
        struct frame frame;
        char text[HELLO_TEXT_MAX + 1];
        print_message("%s\n", cases[i].name);
        raw_dial(&raw, one.port);
        raw.own = valid_hello();
        raw.own.version = cases[i].version;
        raw.own.from = cases[i].from;
        raw.own.to = cases[i].to;
        raw.own.has_secret = cases[i].has_secret;
        (void)snprintf(raw.own.cluster_id, sizeof raw.own.cluster_id, "%s", cases[i].cluster);
        raw_send_hello(&raw);
        assert_true(raw_frame(&raw, &loop, &frame));
        assert_int_equal(frame.type, FRAME_REFUSAL);
        assert_int_equal(frame.payload.data[0], cases[i].reason);
        hello_clean(bytes_make(frame.payload.data + 1, frame.payload.size - 1), text);
        assert_string_equal(text, cases[i].text);
        assert_true(raw_ends(&raw, &loop));
        raw_close(&raw);
    }
    member_stop(&one);
}

/* `origin` identifies the creation of a cluster, and members link only if their origins are equal.
 * If clusters that began with different members were linked, two majorities could form. */
static void
needs_the_same_origin(void **state)
{
    static struct member one;
    struct raw raw;
    struct frame frame;
    (void)state;
    start_one(&one, (struct links_options){.origin = 17});
    for (uint64_t origin = 17; origin <= 18; origin++) {
        raw_dial(&raw, one.port);
        raw.own = valid_hello();
        raw.own.origin = origin;
        raw_send_hello(&raw);
        assert_true(raw_frame(&raw, &loop, &frame));
        assert_int_equal(frame.type, origin == 17 ? FRAME_HELLO : FRAME_REFUSAL);
        assert_true(origin == 17 || frame.payload.data[0] == REFUSED_ORIGIN);
        raw_close(&raw);
    }
    member_stop(&one);
}

static void
needs_the_same_directory(void **state)
{
    static struct member one;
    static struct incarnations known = {.count = 1, .known = {{2, 5}}};
    (void)state;
    start_one(&one, (struct links_options){.incarnations = &known});
    for (uint64_t incarnation = 6; incarnation >= 5; incarnation--) {
        struct raw raw;
        struct frame frame;
        raw_dial(&raw, one.port);
        raw.own = valid_hello();
        raw.own.incarnation = incarnation;
        raw_send_hello(&raw);
        assert_true(raw_frame(&raw, &loop, &frame));
        assert_int_equal(frame.type, incarnation == 5 ? FRAME_HELLO : FRAME_REFUSAL);
        assert_true(incarnation == 5 || frame.payload.data[0] == REFUSED_INCARNATION);
        raw_close(&raw);
    }
    member_stop(&one);
}

/* Opens an empty list of incarnations (the numbers of the other members' data directories) in a new
 * directory. */
static void
open_incarnations(struct incarnations *known)
{
    char directory[] = "links-XXXXXX";
    assert_non_null(mkdtemp(directory));
    incarnations_open(known, directory);
}

static void
remove_incarnations(const struct incarnations *known)
{
    char path[QO_PATH_MAX];
    path_in(known->directory, "incarnations", path);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(known->directory), 0);
}

/* A member accepts another one only with the data directory that it remembers. If it remembered
 * directories without a valid proof, a stranger could lock out the real member. */
static void
remembers_only_proved_members(void **state)
{
    static struct member one;
    static struct incarnations known;
    (void)state;
    open_incarnations(&known);
    start_one(&one,
              (struct links_options){.secret = bytes_text("open sesame"), .incarnations = &known});
    for (uint32_t right = 0; right < 2; right++) {
        struct raw raw;
        raw_dial(&raw, one.port);
        raw.own = valid_hello();
        raw.own.has_secret = true;
        raw.own.incarnation = 6 + right;
        bool opened = raw_open(&raw, &loop, bytes_text(right == 1 ? "open sesame" : "open barley"));
        assert_int_equal(opened, right == 1);
        assert_int_equal(known.count, right);
        raw_close(&raw);
    }
    assert_false(incarnations_differ(&known, 2, 7));
    assert_true(incarnations_differ(&known, 2, 6));
    member_stop(&one);
    remove_incarnations(&known);
}

/* Two processes with different directories claim to be member 2. Both hellos arrive before the
 * first proof. */
static void
accepts_one_of_two_directories_at_the_same_time(void **state)
{
    static struct member one;
    static struct incarnations known;
    struct raw raws[2];
    struct frame frame;
    (void)state;
    open_incarnations(&known);
    start_one(&one, (struct links_options){.incarnations = &known});
    for (uint32_t i = 0; i < 2; i++) {
        raw_dial(&raws[i], one.port);
        raws[i].own = valid_hello();
        raws[i].own.incarnation = 6 + i;
        assert_true(raw_greet(&raws[i], &loop));
    }
    for (uint32_t i = 0; i < 2; i++) {
        raw_prove(&raws[i], BYTES_NONE);
        assert_true(raw_frame(&raws[i], &loop, &frame));
        assert_int_equal(frame.type, i == 0 ? FRAME_PROOF : FRAME_REFUSAL);
    }
    assert_int_equal(frame.payload.data[0], REFUSED_INCARNATION);
    raw_close(&raws[0]);
    raw_close(&raws[1]);
    member_stop(&one);
    remove_incarnations(&known);
}

static void
needs_the_secret(void **state)
{
    static struct member one;
    struct raw raw;
    struct frame frame;
    (void)state;
    start_one(&one, (struct links_options){.secret = bytes_text("open sesame")});
    raw_dial(&raw, one.port);
    raw.own = valid_hello();
    raw.own.has_secret = true;
    assert_false(raw_open(&raw, &loop, bytes_text("open barley")));
    assert_false(member_up(&one, 2));
    raw_close(&raw);

    /* raw_open() does not return the reason of the refusal, so the test does the same steps
     * itself. */
    raw_dial(&raw, one.port);
    raw.own = valid_hello();
    raw.own.has_secret = true;
    raw_send_hello(&raw);
    assert_true(raw_frame(&raw, &loop, &frame));
    uint8_t proof[32] = {0};
    raw_send_frame(&raw, FRAME_PROOF, bytes_make(proof, sizeof proof));
    assert_true(raw_frame(&raw, &loop, &frame));
    assert_int_equal(frame.type, FRAME_REFUSAL);
    assert_int_equal(frame.payload.data[0], REFUSED_SECRET_WRONG);
    assert_true(frame.payload.size > 30 &&
                memcmp(frame.payload.data + 1, "members 1 and 2 have different", 30) == 0);
    raw_close(&raw);

    raw_dial(&raw, one.port);
    raw.own = valid_hello();
    raw.own.has_secret = true;
    assert_true(raw_open(&raw, &loop, bytes_text("open sesame")));
    assert_true(member_up(&one, 2));
    raw_close(&raw);
    member_stop(&one);
}

/* A recorded proof is invalid on another connection. On the same connection, the side that dialled
 * and the side that accepted need different proofs. */
static void
a_proof_is_valid_for_one_connection_and_role(void **state)
{
    struct hello hello = valid_hello();
    uint8_t dial[HELLO_BYTES], accept[HELLO_BYTES];
    (void)state;
    entropy_fill(hello.nonce, sizeof hello.nonce);
    hello_write(&hello, dial);
    entropy_fill(hello.nonce, sizeof hello.nonce);
    hello_write(&hello, accept);
    struct sha256 proof = hello_prove(bytes_text("s"), true, dial, accept, BYTES_NONE);
    struct sha256 same = hello_prove(bytes_text("s"), true, dial, accept, BYTES_NONE);
    struct sha256 role = hello_prove(bytes_text("s"), false, dial, accept, BYTES_NONE);
    struct sha256 none = hello_prove(BYTES_NONE, true, dial, accept, BYTES_NONE);
    accept[40] ^= 1;
    struct sha256 nonce = hello_prove(bytes_text("s"), true, dial, accept, BYTES_NONE);
    assert_true(hash_equal_secret(&proof, &same));
    assert_false(hash_equal_secret(&proof, &role));
    assert_false(hash_equal_secret(&proof, &none));
    assert_false(hash_equal_secret(&proof, &nonce));
}

/* Test case 2 of RFC 4231. */
static void
proves_by_hmac_sha_256(void **state)
{
    const struct bytes parts[2] = {bytes_text("what do ya want "), bytes_text("for nothing?")};
    struct sha256 mac = hash_hmac_sha256(bytes_text("Jefe"), parts, 2);
    char hex[2 * sizeof mac.bytes + 1];
    (void)state;
    hash_hex(bytes_make(mac.bytes, sizeof mac.bytes), hex);
    assert_string_equal(hex, "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
}

static void
closes_connections_without_an_opening(void **state)
{
    static struct member one;
    static uint8_t noise[4096];
    uint64_t seed = seed_init();
    struct hello hello = valid_hello();
    uint8_t bad[HELLO_PREFIX_BYTES + 1 + HELLO_BYTES];
    (void)state;
    start_one(&one, (struct links_options){0});
    memcpy(bad, hello_prefix, HELLO_PREFIX_BYTES);
    bad[HELLO_PREFIX_BYTES] = HELLO_BYTES;
    hello_write(&hello, bad + HELLO_PREFIX_BYTES + 1);
    bad[sizeof bad - 1] = 'x'; /* Invalid, because the padding of the cluster id must be zero. */
    for (int i = 0; i < 12; i++) {
        struct raw raw;
        for (size_t n = 0; n < sizeof noise; n++) {
            noise[n] = (uint8_t)seed_next(&seed);
        }
        raw_dial(&raw, one.port);
        if (i % 3 == 0) {
            raw_send(&raw, bytes_make(noise, sizeof noise));
        } else if (i % 3 == 1) {
            raw_send(&raw, bytes_make(bad, sizeof bad));
        } else { /* A valid hello, then random bytes instead of the proof. */
            raw.own = valid_hello();
            raw_send_hello(&raw);
            raw_send(&raw, bytes_make(noise, sizeof noise));
        }
        assert_true(raw_ends(&raw, &loop));
        raw_close(&raw);
    }
    assert_false(member_up(&one, 2));
    assert_int_equal(one.seen_count, 0);
    member_stop(&one);
}

/* Four connections, each of which stops sending at another step of the opening. */
static void
ends_an_opening_that_stops(void **state)
{
    static struct member one;
    struct raw raws[4];
    struct frame frame;
    (void)state;
    start_one(&one, (struct links_options){.opening_ms = 100});
    for (int i = 0; i < 4; i++) {
        raw_dial(&raws[i], one.port);
        raws[i].own = valid_hello();
    }
    raw_send(&raws[1], bytes_make(hello_prefix, 7));
    raw_send(&raws[2], bytes_make(hello_prefix, HELLO_PREFIX_BYTES));
    raw_send_hello(&raws[3]);
    assert_true(raw_frame(&raws[3], &loop, &frame));
    for (int i = 0; i < 4; i++) {
        assert_true(raw_ends(&raws[i], &loop));
        raw_close(&raws[i]);
    }
    assert_int_equal(one.links->openings, 0);
    member_stop(&one);
}

static bool
own_address_is_checked(void *context)
{
    const struct links *links = ((const struct member *)context)->links;
    return links->own.dial == NULL && uv_is_active((const uv_handle_t *)&links->own.retry) == 0 &&
           links->openings == 0;
}

static bool
openings_are_at_the_limit(void *context)
{
    const struct member *one = context;
    return one->links->openings == QO_LINK_OPENINGS_MAX;
}

static void
limits_openings_and_still_accepts_members(void **state)
{
    static struct member one;
    struct raw crowd[QO_LINK_OPENINGS_MAX], late;
    (void)state;
    start_one(&one, (struct links_options){0});
    /* The member's dial to its own address is an opening too, and would displace another one. */
    assert_true(world_run(&loop, own_address_is_checked, &one));
    for (uint32_t i = 0; i < QO_LINK_OPENINGS_MAX; i++) {
        raw_dial(&crowd[i], one.port);
    }
    assert_true(world_run(&loop, openings_are_at_the_limit, &one));
    raw_dial(&late, one.port);
    late.own = valid_hello();
    assert_true(raw_open(&late, &loop, BYTES_NONE));
    assert_true(raw_ends(&crowd[0], &loop));
    assert_true(member_up(&one, 2));
    assert_int_equal(one.links->openings, QO_LINK_OPENINGS_MAX - 1);
    for (uint32_t i = 0; i < QO_LINK_OPENINGS_MAX; i++) {
        raw_close(&crowd[i]);
    }
    raw_close(&late);
    member_stop(&one);
}

/* -- Exactly one link -------------------------------------------------------------------------- */

static uint32_t
conns_of(const struct member *member)
{
    uint32_t count = 0;
    LIST_EACH (struct conn, conn, &member->links->conns, in_links) {
        count++;
    }
    return count;
}

/* Returns whether both members have the same link, and no other connection. */
static bool
have_exactly_one_link(void *context)
{
    struct member *const *pair = context;
    struct peer *a = links_peer(pair[0]->links, pair[1]->id);
    struct peer *b = links_peer(pair[1]->links, pair[0]->id);
    return a->link != NULL && b->link != NULL && a->link->link_number == b->link->link_number &&
           conns_of(pair[0]) == 1 && conns_of(pair[1]) == 1;
}

static void
one_of_two_simultaneous_dials_remains(void **state)
{
    static struct member a, b;
    struct member *pair[2] = {&a, &b};
    (void)state;
    for (int i = 0; i < ROUNDS; i++) {
        member_listen(&a, &loop, 1, "127.0.0.1", 0);
        member_listen(&b, &loop, 2, "127.0.0.1", 0);
        member_start(&a, (struct links_options){0});
        member_start(&b, (struct links_options){0});
        member_meets(pair[i % 2], (const struct member *const *)pair, 2);
        member_meets(pair[1 - i % 2], (const struct member *const *)pair, 2);
        assert_true(world_run(&loop, have_exactly_one_link, pair));
        /* Exactly one link also remains after a link has broken on both sides at the same time. */
        links_ended(links_peer(a.links, 2)->link, UV_ETIMEDOUT);
        links_ended(links_peer(b.links, 1)->link, UV_ETIMEDOUT);
        assert_true(world_run(&loop, have_exactly_one_link, pair));
        member_stop(&a);
        member_stop(&b);
    }
}

/* Member 2 has restarted. Member 1, the decider, has not noticed that, and still has the link to
 * the former process. */
static void
the_other_side_replaces_a_dead_link_of_the_decider(void **state)
{
    static struct member one;
    struct raw old, young;
    (void)state;
    start_one(&one, (struct links_options){0});
    raw_dial(&old, one.port);
    old.own = valid_hello();
    assert_true(raw_open(&old, &loop, BYTES_NONE));
    raw_dial(&young, one.port);
    young.own = valid_hello();
    young.own.process = 8; /* The number of the new process. */
    member_saw(&one, 2, 8);
    assert_true(raw_open(&young, &loop, BYTES_NONE));
    assert_true(raw_ends(&old, &loop));
    assert_true(member_up(&one, 2));
    assert_int_equal(links_peer(one.links, 2)->link->theirs.process, 8);
    raw_close(&old);
    raw_close(&young);
    member_stop(&one);
}

/* The decider numbers its links, and sends the number in the `open` frame. The other member keeps
 * the link with the highest number, in whatever order these frames arrive. */
static void
a_late_open_does_not_replace_a_newer_one(void **state)
{
    static struct member nine;
    struct member two = {.id = 2, .address = "127.0.0.1:1"};
    const struct member *all[2] = {&nine, &two};
    struct raw raws[2];
    struct frame frame;
    (void)state;
    member_listen(&nine, &loop, 9, "127.0.0.1", 0);
    member_start(&nine, (struct links_options){0});
    member_meets(&nine, all, 2);
    member_saw(&nine, 2, valid_hello().process);
    for (int i = 0; i < 2; i++) {
        raw_dial(&raws[i], nine.port);
        raws[i].own = valid_hello();
        raws[i].own.to = 9;
        assert_true(raw_greet(&raws[i], &loop));
        raw_prove(&raws[i], BYTES_NONE);
        assert_true(raw_frame(&raws[i], &loop, &frame));
        assert_int_equal(frame.type, FRAME_PROOF);
        assert_false(member_up(&nine, 2)); /* There is no link before the decider's `open`. */
    }
    uint8_t order[8] = {6};
    raw_send_frame(&raws[1], FRAME_OPEN, bytes_make(order, sizeof order));
    uint8_t note[1] = {3};
    raw_send_frame(&raws[1], FRAME_NOTE, bytes_make(note, sizeof note));
    while (nine.notes_count == 0) {
        assert_true(uv_run(&loop, UV_RUN_ONCE) != 0);
    }
    order[0] = 5;
    raw_send_frame(&raws[0], FRAME_OPEN, bytes_make(order, sizeof order));
    assert_true(raw_ends(&raws[0], &loop));
    assert_true(member_up(&nine, 2));
    assert_int_equal(links_peer(nine.links, 2)->link->link_number, 6);
    raw_close(&raws[0]);
    raw_close(&raws[1]);
    member_stop(&nine);
}

static bool
try_accept(void *context)
{
    struct raw *raw = context;
    int fd = accept(raw->fd, NULL, NULL);
    if (fd >= 0) {
        (void)close(raw->fd);
        raw->fd = fd;
    }
    return fd >= 0;
}

static bool
try_receive_hello(void *context)
{
    struct raw *raw = context;
    uint8_t bytes[HELLO_PREFIX_BYTES + 1 + HELLO_BYTES];
    if (recv(raw->fd, bytes, sizeof bytes, MSG_DONTWAIT) != (ssize_t)sizeof bytes) {
        return false;
    }
    memcpy(raw->their_bytes, bytes + sizeof bytes - HELLO_BYTES, HELLO_BYTES);
    return true;
}

static bool
link_number_is_two(void *context)
{
    const struct member *nine = context;
    const struct conn *link = links_peer(nine->links, 2)->link;
    return link != NULL && link->link_number == 2;
}

/* A member keeps a connection on which it has sent its proof: the decider may already have chosen
 * this connection and closed all others. */
static void
keeps_its_dial_after_sending_the_proof(void **state)
{
    static struct member nine, two;
    const struct member *all[2] = {&nine, &two};
    struct raw dialled = {0}, first;
    struct frame frame;
    (void)state;
    member_listen(&nine, &loop, 9, "127.0.0.1", 0);
    member_listen(&two, &loop, 2, "127.0.0.1", 0); /* Only its port is needed. */
    (void)uv_poll_stop(&two.incoming);
    dialled.fd = dup(two.listener);
    member_start(&nine, (struct links_options){0});
    member_meets(&nine, all, 2);
    assert_true(world_run(&loop, try_accept, &dialled));
    assert_true(world_run(&loop, try_receive_hello, &dialled));
    dialled.own = valid_hello();
    dialled.own.to = 9;
    hello_write(&dialled.own, dialled.own_bytes);
    raw_send_frame(&dialled, FRAME_HELLO, bytes_make(dialled.own_bytes, HELLO_BYTES));
    assert_true(raw_frame(&dialled, &loop, &frame));
    assert_int_equal(frame.type, FRAME_PROOF);

    raw_dial(&first, nine.port); /* The decider opens a connection that it dialled itself ... */
    first.own = dialled.own;
    assert_true(raw_open(&first, &loop, BYTES_NONE));
    while (!member_up(&nine, 2)) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    assert_non_null(links_peer(nine.links, 2)->dial); /* ... while member 9 keeps its own dial. */
    struct sha256 proof =
        hello_prove(BYTES_NONE, false, dialled.their_bytes, dialled.own_bytes, BYTES_NONE);
    uint8_t order[8] = {2};
    raw_send_frame(&dialled, FRAME_PROOF, bytes_make(proof.bytes, sizeof proof.bytes));
    raw_send_frame(&dialled, FRAME_OPEN, bytes_make(order, sizeof order));
    assert_true(world_run(&loop, link_number_is_two, &nine));
    assert_true(raw_ends(&first, &loop));
    raw_close(&first);
    raw_close(&dialled);
    member_stop(&two);
    member_stop(&nine);
}

static void
recognises_valid_addresses(void **state)
{
    const struct {
        const char *address;
        bool valid;
    } cases[] = {
        {"127.0.0.1:7400", true},  {"node-1.example:1", true}, {"[::1]:7400", true},
        {"[fe80::1]:65535", true}, {"::1:7400", false},        {"[::1]", false},
        {"[::g]:7400", false},     {"[]:7400", false},         {"host", false},
        {"host:", false},          {":7400", false},           {"host:0", false},
        {"host:65536", false},     {"host:7400x", false},      {"host:+7", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        print_message("%s\n", cases[i].address);
        assert_int_equal(links_address_valid(cases[i].address), cases[i].valid);
    }
}

static void
recognises_an_opening_by_its_first_bytes(void **state)
{
    uint8_t bytes[LINKS_PREFIX_BYTES + 5];
    (void)state;
    memset(bytes, 0, sizeof bytes);
    memcpy(bytes, "\x94\x00\x01\xa9peer.link\x91\xc4", LINKS_PREFIX_BYTES);
    for (size_t size = 0; size <= sizeof bytes; size++) {
        assert_true(links_may_be_opening(bytes_make(bytes, size)));
    }
    for (size_t i = 0; i < LINKS_PREFIX_BYTES; i++) {
        bytes[i] ^= 1;
        assert_false(links_may_be_opening(bytes_make(bytes, sizeof bytes)));
        assert_false(links_may_be_opening(bytes_make(bytes, i + 1)));
        bytes[i] ^= 1;
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(refusals_name_the_cause, set_up, tear_down),
        cmocka_unit_test_setup_teardown(needs_the_same_origin, set_up, tear_down),
        cmocka_unit_test_setup_teardown(needs_the_same_directory, set_up, tear_down),
        cmocka_unit_test_setup_teardown(remembers_only_proved_members, set_up, tear_down),
        cmocka_unit_test_setup_teardown(accepts_one_of_two_directories_at_the_same_time, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(needs_the_secret, set_up, tear_down),
        cmocka_unit_test(a_proof_is_valid_for_one_connection_and_role),
        cmocka_unit_test(proves_by_hmac_sha_256),
        cmocka_unit_test_setup_teardown(closes_connections_without_an_opening, set_up, tear_down),
        cmocka_unit_test_setup_teardown(ends_an_opening_that_stops, set_up, tear_down),
        cmocka_unit_test_setup_teardown(limits_openings_and_still_accepts_members, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(one_of_two_simultaneous_dials_remains, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_other_side_replaces_a_dead_link_of_the_decider, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_late_open_does_not_replace_a_newer_one, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(keeps_its_dial_after_sending_the_proof, set_up, tear_down),
        cmocka_unit_test(recognises_valid_addresses),
        cmocka_unit_test(recognises_an_opening_by_its_first_bytes),
    };
    return cmocka_run_group_tests_name("consensus/links/links_open", tests, NULL, NULL);
}
