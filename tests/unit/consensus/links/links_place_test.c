/*
 * Goal: of all processes that claim to be a member, only the one at that member's address gets a
 * link. Any other process is refused, and receives the reason. The refused process exits only if
 * the reason comes from a member that knows the cluster's secret. A removed member is notified. A
 * link is the authenticated connection between two members (links.h).
 *
 * Method: members that are connected by sockets of this host. Two of the members have the same
 * id. Where a test needs a member that breaks the protocol, it sends the bytes itself.
 */
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "link_state.h"
#include "links_world.h"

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

static struct links_options
with_secret(const char *secret)
{
    return (struct links_options){.secret = bytes_text(secret)};
}

/* Starts members 1 and 2 with the same secret. They dial each other. */
static void
start_pair(struct member *one, struct member *two)
{
    const struct member *pair[2] = {one, two};
    member_listen(one, &loop, 1, "127.0.0.1", 0);
    member_listen(two, &loop, 2, "127.0.0.1", 0);
    member_start(one, with_secret("open sesame"));
    member_start(two, with_secret("open sesame"));
    member_meets(one, pair, 2);
    member_meets(two, pair, 2);
}

static bool
pair_is_up(void *context)
{
    struct member *const *pair = context;
    return member_up(pair[0], pair[1]->id) && member_up(pair[1], pair[0]->id);
}

static bool
was_reported_as_a_copy(void *context)
{
    return ((const struct member *)context)->copied_by != 0;
}

static bool
is_removed(void *context)
{
    return ((const struct member *)context)->removed_by != 0;
}

static uint64_t
process_at_other_end(const struct member *member, uint32_t other)
{
    return links_peer(member->links, other)->link->theirs.process;
}

/* Starts a copy of member 1, and in the second round a copy of member 2. Of two members, the one
 * with the lower id decides which connection becomes their link (links.h). So the copy decides in
 * the first round, but not in the second. */
static void
a_copy_is_refused_without_disturbing_others(void **state)
{
    static struct member members[2], copy;
    struct member *pair[2] = {&members[0], &members[1]};
    (void)state;
    for (uint32_t i = 0; i < 2; i++) {
        const struct member *all[2] = {&members[0], &members[1]};
        start_pair(&members[0], &members[1]);
        assert_true(world_run(&loop, pair_is_up, pair));
        const struct conn *link = links_peer(members[1 - i].links, i + 1)->link;
        member_listen(&copy, &loop, i + 1, "127.0.0.1", 0);
        member_start(&copy, with_secret("open sesame"));
        member_meets(&copy, all, 2);
        assert_true(world_run(&loop, was_reported_as_a_copy, &copy));
        assert_int_equal(copy.copied_by, 2 - i);
        assert_ptr_equal(links_peer(members[1 - i].links, i + 1)->link, link);
        assert_true(pair_is_up(pair));
        assert_int_equal(copy.seen_count + members[0].copied_by + members[1].copied_by, 0);
        member_stop(&copy);
        member_stop(&members[0]);
        member_stop(&members[1]);
    }
}

static bool
was_refused(void *context)
{
    const struct member *member = context;
    struct links_status status;
    return links_status(member->links, 1, &status) && status.attempts >= 3;
}

/* A process claims to be member 2, but does not listen at the address of member 2, so it is
 * refused. It may be member 2 itself after a move. So it ends only when another process answers at
 * that address. */
static void
waits_while_no_process_is_at_its_address(void **state)
{
    static struct member one, two, copy;
    struct member *pair[2] = {&one, &two};
    const struct member *all[2] = {&one, &two};
    (void)state;
    member_listen(&two, &loop, 2, "127.0.0.1", 0);
    uint16_t port = two.port;
    member_stop(&two);
    member_listen(&one, &loop, 1, "127.0.0.1", 0);
    member_start(&one, with_secret("open sesame"));
    member_meets(&one, all, 2);
    member_listen(&copy, &loop, 2, "127.0.0.1", 0);
    member_start(&copy, with_secret("open sesame"));
    member_meets(&copy, all, 2);
    assert_true(world_run(&loop, was_refused, &copy));
    assert_false(member_up(&one, 2));
    assert_false(member_up(&copy, 1));
    assert_int_equal(copy.copied_by, 0);

    member_listen(&two, &loop, 2, "127.0.0.1", port);
    member_start(&two, with_secret("open sesame"));
    member_meets(&two, all, 2);
    assert_true(world_run(&loop, pair_is_up, pair));
    assert_true(world_run(&loop, was_reported_as_a_copy, &copy));
    assert_int_equal(process_at_other_end(&one, 2), two.links->process);
    assert_int_equal(two.copied_by, 0);
    member_stop(&copy);
    member_stop(&one);
    member_stop(&two);
}

/* The process at the address of member 2 does not know the secret. So it does not prove that the
 * real member 2, which listens elsewhere, is a copy. */
static void
a_stranger_at_its_address_ends_no_member(void **state)
{
    static struct member one, two, stranger;
    const struct member *all[2] = {&one, &stranger};
    (void)state;
    member_listen(&one, &loop, 1, "127.0.0.1", 0);
    member_listen(&two, &loop, 2, "127.0.0.1", 0);
    member_listen(&stranger, &loop, 2, "127.0.0.1", 0);
    member_start(&one, with_secret("open sesame"));
    member_start(&two, with_secret("open sesame"));
    member_start(&stranger, with_secret("open barley"));
    member_meets(&stranger, all, 2);
    member_meets(&one, all, 2);
    member_meets(&two, all, 2);
    assert_true(world_run(&loop, was_refused, &two));
    assert_false(member_up(&one, 2));
    assert_int_equal(two.copied_by, 0);
    member_stop(&one);
    member_stop(&two);
    member_stop(&stranger);
}

static bool
try_accept(void *context)
{
    struct raw *raw = context;
    raw->fd = accept(raw->fd, NULL, NULL);
    return raw->fd >= 0;
}

/* A process without the secret claims to be member 1, and reports that member 2 is a copy or was
 * removed. */
static void
ignores_refusals_from_a_process_without_the_secret(void **state)
{
    static struct member one, two;
    const struct member *all[2] = {&one, &two};
    const uint8_t reasons[2] = {REFUSED_COPY, REFUSED_REMOVED};
    (void)state;
    member_listen(&one, &loop, 1, "127.0.0.1", 0);
    (void)uv_poll_stop(&one.incoming);
    member_listen(&two, &loop, 2, "127.0.0.1", 0);
    member_start(&two, with_secret("open sesame"));
    member_meets(&two, all, 2);
    for (uint32_t i = 0; i < 2; i++) {
        struct raw raw = {.fd = one.listener};
        while (!try_accept(&raw)) {
            raw.fd = one.listener;
            (void)uv_run(&loop, UV_RUN_ONCE);
        }
        raw_send_frame(&raw, FRAME_REFUSAL, bytes_make(&reasons[i], 1));
        assert_true(raw_ends(&raw, &loop));
        raw_close(&raw);
    }
    assert_int_equal(two.copied_by + two.removed_by, 0);
    member_stop(&one);
    member_stop(&two);
}

static void
a_removed_member_is_notified(void **state)
{
    static struct member one, two, five;
    struct member *pair[2] = {&one, &two};
    const struct member *old[3] = {&one, &two, &five};
    (void)state;
    start_pair(&one, &two);
    assert_true(world_run(&loop, pair_is_up, pair));
    member_listen(&five, &loop, 5, "127.0.0.1", 0);
    member_start(&five, with_secret("open barley"));
    links_removed(one.links, 5);
    member_meets(&five, old, 1);
    assert_true(world_run(&loop, was_refused, &five));
    assert_int_equal(five.removed_by, 0); /* Member 5 does not know the secret. */
    member_stop(&five);

    member_listen(&five, &loop, 5, "127.0.0.1", 0);
    member_start(&five, with_secret("open sesame"));
    links_removed(one.links, 4);
    member_meets(&five, old, 1);
    assert_true(world_run(&loop, was_refused, &five));
    assert_int_equal(five.removed_by, 0); /* Ids above 4 may belong to new members. */
    links_removed(one.links, 5);
    assert_true(world_run(&loop, is_removed, &five));
    assert_int_equal(five.removed_by, 1);
    assert_int_equal(five.copied_by, 0);
    member_stop(&five);
    member_stop(&one);
    member_stop(&two);
}

/* A member of an older build that is refused receives only frames that it knows. */
static void
refuses_with_frames_that_every_build_knows(void **state)
{
    static struct member one, two;
    struct member *pair[2] = {&one, &two};
    struct raw raw;
    struct frame frame;
    (void)state;
    start_pair(&one, &two);
    assert_true(world_run(&loop, pair_is_up, pair));
    raw_dial(&raw, one.port);
    LIST_EACH (struct conn, conn, &two.links->conns, in_links) {
        raw.own = conn->own;
        break;
    }
    raw.own.to = 1;
    raw.own.process++;
    assert_true(raw_greet(&raw, &loop));
    raw_prove(&raw, bytes_text("open sesame"));
    assert_true(raw_frame(&raw, &loop, &frame));
    assert_int_equal(frame.type, FRAME_PROOF);
    assert_true(raw_frame(&raw, &loop, &frame));
    assert_int_equal(frame.type, FRAME_REFUSAL);
    assert_int_equal(frame.payload.data[0], REFUSED_COPY);
    assert_true(raw_ends(&raw, &loop));
    raw_close(&raw);
    member_stop(&one);
    member_stop(&two);
}

static bool
has_waiting_connection(void *context)
{
    const struct member *member = context;
    LIST_EACH (struct conn, conn, &member->links->conns, in_links) {
        if (conn->state == CONN_PLACE) {
            return true;
        }
    }
    return false;
}

static bool
has_no_waiting_connection(void *context)
{
    return !has_waiting_connection(context);
}

/* The previous process of member 2 exits while member 1 checks its place. */
static void
a_restart_is_not_logged_as_a_copy(void **state)
{
    static struct member one, two;
    struct member *pair[2] = {&one, &two};
    struct raw raw;
    (void)state;
    start_pair(&one, &two);
    assert_true(world_run(&loop, pair_is_up, pair));
    raw_dial(&raw, one.port);
    raw.own = links_peer(two.links, 1)->link->own;
    raw.own.process++;
    assert_true(raw_greet(&raw, &loop));
    raw_prove(&raw, bytes_text("open sesame"));
    raw_close(&raw);
    assert_true(world_run(&loop, has_waiting_connection, &one));
    assert_true(world_run(&loop, has_no_waiting_connection, &one));
    assert_int_equal(links_peer(one.links, 2)->copy_lines.next_us, 0);
    member_stop(&one);
    member_stop(&two);
}

static bool
has_checked_its_own_address(void *context)
{
    const struct member *member = context;
    const struct peer *own = &member->links->own;
    return own->dial == NULL && (own->answering == member->links->process || own->tries >= 2);
}

/* Member 1 gets a list of members, in three rounds. As the address of member 1, the list has first
 * the correct one, then that of member 2, and then one at which no process listens. */
static void
checks_its_own_address(void **state)
{
    static struct member one, two;
    struct member wrong = {.id = 1};
    const struct member *lists[3][2] = {{&one, &two}, {&wrong, &two}, {&wrong, &two}};
    (void)state;
    for (uint32_t i = 0; i < 3; i++) {
        member_listen(&one, &loop, 1, "127.0.0.1", 0);
        member_listen(&two, &loop, 2, "127.0.0.1", 0);
        member_start(&one, (struct links_options){0});
        member_start(&two, (struct links_options){0});
        (void)snprintf(wrong.address, sizeof wrong.address, "%s",
                       i == 1 ? two.address : "127.0.0.1:1");
        member_meets(&one, lists[i], 2);
        assert_true(world_run(&loop, has_checked_its_own_address, &one));
        assert_int_equal(one.links->own.answering == one.links->process, i == 0);
        member_stop(&one);
        member_stop(&two);
    }
}

/* Member 1 has started, but its port is not open yet. */
static void
dials_only_after_its_port_is_open(void **state)
{
    static struct member one, two;
    struct member *pair[2] = {&one, &two};
    const struct member *members[2] = {&one, &two};
    struct links_status status;
    (void)state;
    member_listen(&one, &loop, 1, "127.0.0.1", 0);
    member_listen(&two, &loop, 2, "127.0.0.1", 0);
    member_start(&one, (struct links_options){.waits_for_port = true});
    member_start(&two, (struct links_options){0});
    member_meets(&one, members, 2);
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    assert_true(links_status(one.links, 2, &status));
    assert_int_equal(status.attempts, 0);
    assert_int_equal(one.links->own.tries, 0);
    links_port_opened(one.links);
    assert_true(links_status(one.links, 2, &status));
    assert_int_equal(status.attempts, 1);
    member_meets(&two, members, 2);
    assert_true(world_run(&loop, pair_is_up, pair));
    assert_true(world_run(&loop, has_checked_its_own_address, &one));
    assert_int_equal(one.links->own.answering, one.links->process);
    member_stop(&one);
    member_stop(&two);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_copy_is_refused_without_disturbing_others),
        TEST(waits_while_no_process_is_at_its_address),
        TEST(a_stranger_at_its_address_ends_no_member),
        TEST(ignores_refusals_from_a_process_without_the_secret),
        TEST(a_removed_member_is_notified),
        TEST(refuses_with_frames_that_every_build_knows),
        TEST(a_restart_is_not_logged_as_a_copy),
        TEST(checks_its_own_address),
        TEST(dials_only_after_its_port_is_open),
    };
    return cmocka_run_group_tests_name("consensus/links/links_place", tests, NULL, NULL);
}
