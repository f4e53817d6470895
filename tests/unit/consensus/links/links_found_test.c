/*
 * Goal: a member distinguishes the end of another member's process from a broken network, and
 * connects again after a restart. If a member refuses a link, both sides log the reason. A link is
 * the authenticated connection between two members (links.h).
 *
 * Method: real members that stop and start, connected by sockets of this host.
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

static void
delays_between_dials_grow_and_vary(void **state)
{
    static const uint64_t most[] = {20, 40, 80, 160, 320, 500, 500, 500, 500};
    (void)state;
    for (uint32_t i = 0; i < 1000; i++) {
        uint32_t tries = i < sizeof most / sizeof most[0] ? i + 1 : i * 4000000;
        uint64_t wanted = tries == i + 1 ? most[i] : QO_LINK_RETRY_MS_MAX;
        uint64_t least_seen = UINT64_MAX, most_seen = 0;
        for (uint64_t chance = 0; chance <= QO_LINK_RETRY_MS_MAX; chance++) {
            uint64_t delay_ms = links_retry_ms(tries, chance);
            least_seen = delay_ms < least_seen ? delay_ms : least_seen;
            most_seen = delay_ms > most_seen ? delay_ms : most_seen;
        }
        assert_int_equal(most_seen, wanted);
        assert_int_equal(least_seen, wanted / 2);
    }
}

static bool
ended_process_was_reported(void *context)
{
    const struct member *member = context;
    return member->gone_count > 0;
}

static bool
has_dialled_eight_times(void *context)
{
    const struct member *member = context;
    struct links_status status;
    return links_status(member->links, 2, &status) && status.attempts >= 8;
}

static bool
a_is_up(void *context)
{
    return !is_down(context);
}

static void
reports_an_ended_process_and_finds_it_again(void **state)
{
    static struct member a, b;
    struct member *pair[2] = {&a, &b};
    uint16_t port;
    (void)state;
    member_pair(&a, &b, &loop, "127.0.0.1");
    for (int i = 0; i < 3; i++) {
        a.gone_count = 0;
        port = b.port;
        member_stop(&b);
        assert_true(world_run(&loop, ended_process_was_reported, &a));
        assert_int_equal(a.gone_member, 2);
        assert_true(world_run(&loop, has_dialled_eight_times, &a));
        assert_int_equal(a.gone_count, 1); /* Reported once, although every dial is refused. */
        member_listen(&b, &loop, 2, "127.0.0.1", port);
        member_start(&b, (struct links_options){0});
        member_meets(&b, (const struct member *const *)pair, 2);
        assert_true(world_run(&loop, a_is_up, &a));
        struct wanted wanted = {&b, 1};
        struct raft_message message = append_to(2, 1, NULL, 0);
        (void)send_from(&a, &message);
        assert_true(world_run(&loop, has_seen, &wanted));
    }
    member_stop(&a);
    member_stop(&b);
}

static uint64_t until_ms;

static bool
deadline_has_passed(void *context)
{
    (void)context;
    return uv_now(&loop) >= until_ms;
}

/* After each failed dial, a member waits longer before the next one. But if a link has lived for
 * QO_LINK_STEADY_MS and then breaks, the member dials immediately. This matters for failover,
 * because only a refused dial shows that the process of a leader has ended. */
static void
dials_immediately_after_a_short_link(void **state)
{
    static struct member a, b;
    struct member *pair[2] = {&a, &b};
    struct links_status before, after;
    (void)state;
    member_pair(&a, &b, &loop, "127.0.0.1");
    uint16_t port = b.port;
    member_stop(&b);
    assert_true(world_run(&loop, has_dialled_eight_times, &a));
    member_listen(&b, &loop, 2, "127.0.0.1", port);
    member_start(&b, (struct links_options){0});
    member_meets(&b, (const struct member *const *)pair, 2);
    assert_true(world_run(&loop, a_is_up, &a));
    until_ms = uv_now(&loop) + QO_LINK_STEADY_MS;
    assert_true(world_run(&loop, deadline_has_passed, NULL));
    assert_true(links_status(a.links, 2, &before) && before.up);
    member_stop(&b);
    assert_true(world_run(&loop, is_down, &a));
    assert_true(links_status(a.links, 2, &after));
    assert_true(after.attempts > before.attempts);
    member_stop(&a);
}

static bool
link_was_reopened(void *context)
{
    const struct member *member = context;
    struct links_status status;
    return links_status(member->links, 2, &status) && status.up && status.opened >= 2;
}

static void
reports_gone_only_for_ended_processes(void **state)
{
    static struct member a, b, never;
    struct member *pair[2] = {&a, &b};
    const struct member *three[3] = {&a, &b, &never};
    (void)state;
    never.id = 3; /* Member 3 never has a link. */
    memcpy(never.address, "127.0.0.1:1", 12);
    member_pair(&a, &b, &loop, "127.0.0.1");
    member_meets(&a, three, 3);
    /* Member b closes the link and still listens. */
    links_ended(links_peer(b.links, 1)->link, UV_ETIMEDOUT);
    assert_true(world_run(&loop, link_was_reopened, &a));
    /* Member b is removed from the configuration, and then ends. */
    member_meets(&a, (const struct member *const *)pair, 1);
    struct links_status status;
    assert_false(links_status(a.links, 2, &status));
    member_stop(&b);
    member_meets(&a, three, 3);
    assert_true(world_run(&loop, has_dialled_eight_times, &a));
    assert_int_equal(a.gone_count, 0);
    member_stop(&a);
}

/* A host name resolves to a list of addresses. This struct describes further addresses that a test
 * inserts at the front of that list. `kinds` has one letter for each inserted address. U: this host
 * cannot reach it (connecting to a broadcast address fails with ENETUNREACH). R: it refuses
 * connections. E: another error (EINVAL for a link-local address without an interface). */
struct in_front {
    const struct member *member;
    const char *kinds;
    uint16_t port;
    bool put;
};

/* Inserts the addresses into the next dial. Returns whether that dial has ended. Called in every
 * turn of the loop, so that it does not miss the time in which the dial looks up the host name. */
static bool
inserted_addresses_were_tried(void *context)
{
    struct in_front *front = context;
    struct conn *dial = links_peer(front->member->links, 2)->dial;
    if (dial == NULL || dial->state != CONN_LOOKUP || dial->addresses.count > 0) {
        return dial == NULL && front->put;
    }
    front->put = true;
    for (const char *kind = front->kinds; *kind != '\0'; kind++) {
        struct sockaddr_storage *to = &dial->addresses.list[dial->addresses.count++];
        if (*kind == 'E') {
            assert_int_equal(uv_ip6_addr("fe80::1", front->port, (struct sockaddr_in6 *)to), 0);
        } else {
            const char *host = *kind == 'U' ? "255.255.255.255" : "127.0.0.1";
            assert_int_equal(uv_ip4_addr(host, front->port, (struct sockaddr_in *)to), 0);
        }
    }
    return false;
}

/* If the address of a member is a host name, its process has ended only if all IP addresses that
 * can be dialled refuse. No local host name resolves to unusable addresses, so the test
 * inserts them during the look-up. */
static void
an_unusable_address_does_not_hide_a_refusal(void **state)
{
    static const struct {
        const char *name, *kinds;
        uint32_t gone;
    } cases[] = {
        {"only a refusal", "", 1},    {"before a refusal", "U", 1},
        {"after a refusal", "RU", 1}, {"only unusable ones", "UUUU", 0},
        {"another failure", "E", 0},  {"after another failure", "RE", 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        static struct member a, b;
        struct member *pair[2] = {&a, &b};
        print_message("%s\n", cases[i].name);
        member_listen(&a, &loop, 1, "127.0.0.1", 0);
        member_listen(&b, &loop, 2, "127.0.0.1", 0);
        (void)snprintf(b.address, sizeof b.address, "localhost:%u", (unsigned)b.port);
        member_start(&a, (struct links_options){0});
        member_start(&b, (struct links_options){0});
        member_meets(&a, (const struct member *const *)pair, 2);
        member_meets(&b, (const struct member *const *)pair, 2);
        assert_true(world_run(&loop, a_is_up, &a));
        /* From here on, b's port refuses connections. Then b closes the link. */
        assert_int_equal(shutdown(b.listener, SHUT_RDWR), 0);
        member_meets(&b, (const struct member *const *)pair, 0);
        struct in_front front = {&a, cases[i].kinds, b.port, false};
        assert_true(world_run(&loop, inserted_addresses_were_tried, &front));
        assert_int_equal(a.gone_count, cases[i].gone);
        member_stop(&a);
        member_stop(&b);
    }
}

static bool
refused_both_ways(void *context)
{
    static char text[1 << 16];
    ssize_t got = pread(*(int *)context, text, sizeof text - 1, 0);
    text[got > 0 ? got : 0] = '\0';
    const char *first = strstr(text, "text=\"member 1 belongs to cluster 'c', not to 'd'\"");
    return first != NULL &&
           strstr(first + 1, "text=\"member 1 belongs to cluster 'c', not to 'd'\"") != NULL;
}

/* Member b dials a member of another cluster. That member refuses the link and sends the reason,
 * and both log it. */
static void
both_sides_log_a_refusal(void **state)
{
    static struct member a, b;
    struct member *pair[2] = {&a, &b};
    char path[] = "links-carry-XXXXXX";
    int caught = mkstemp(path), kept = dup(STDERR_FILENO);
    (void)state;
    assert_true(caught >= 0 && kept >= 0);
    (void)unlink(path);
    member_listen(&a, &loop, 1, "127.0.0.1", 0);
    member_listen(&b, &loop, 2, "127.0.0.1", 0);
    member_start(&a, (struct links_options){.cluster_id = "c"});
    member_start(&b, (struct links_options){.cluster_id = "d"});
    assert_true(dup2(caught, STDERR_FILENO) >= 0);
    member_meets(&b, (const struct member *const *)pair, 2); /* Only b dials. */
    bool refused = world_run(&loop, refused_both_ways, &caught);
    assert_true(dup2(kept, STDERR_FILENO) >= 0);
    (void)close(caught);
    (void)close(kept);
    assert_true(refused);
    member_stop(&a);
    member_stop(&b);
}

int
main(void)
{
#define LINKS_TEST(name) cmocka_unit_test_setup_teardown(name, sending_set_up, sending_tear_down)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(delays_between_dials_grow_and_vary),
        LINKS_TEST(reports_an_ended_process_and_finds_it_again),
        LINKS_TEST(dials_immediately_after_a_short_link),
        LINKS_TEST(reports_gone_only_for_ended_processes),
        LINKS_TEST(an_unusable_address_does_not_hide_a_refusal),
        LINKS_TEST(both_sides_log_a_refusal),
    };
#undef LINKS_TEST
    return cmocka_run_group_tests_name("consensus/links/links_found", tests, NULL, NULL);
}
