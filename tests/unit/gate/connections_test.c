/*
 * Goal: at its limits, the gateway ends and evicts the right connections.
 * Method: a letter for each connection, oldest first. The other end of a socket pair shows whether
 * it was evicted.
 */
#include "support/test.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"
#include "gate_limits.h"
#include "net/connections.h"

enum { LIMIT = 4, COUNT_MAX = 16 };
enum age { FRESH, SLOW_TRANSFERS, AFTER_GRACE };

static const char letters[] = "NITSD"; /* The initials of enum connection_state. */

/* `expected` has a dot for each evicted connection, or is NULL if the next client must wait. */
static void
check_limits(struct connection_limits limits, const char *states, enum age age,
             const char *expected)
{
    struct connection *connections[COUNT_MAX];
    int pairs[COUNT_MAX][2];
    char found[COUNT_MAX + 1] = "", byte = 0;
    size_t count = strlen(states);
    int64_t now_us = clock_monotonic_us();
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pairs[i]), 0);
        connections[i] = connections_add(
            pairs[i][0], (enum connection_state)(strchr(letters, states[i]) - letters));
        for (int64_t added_us = clock_monotonic_us(); clock_monotonic_us() == added_us;) {
        }
    }
    if (age == AFTER_GRACE) {
        now_us = clock_monotonic_us() + GATE_CONNECTION_GRACE_MS * INT64_C(1000);
    } else if (age == SLOW_TRANSFERS) {
        now_us = clock_monotonic_us() + GATE_TRANSFER_GRACE_MS * INT64_C(1000);
    }
    assert_int_equal(connections_can_accept(limits, now_us), expected != NULL);
    (void)connections_evict(limits, now_us);
    for (size_t i = 0; i < count; i++) {
        bool is_open = read(pairs[i][1], &byte, 1) != 0;
        found[i] = (char)(is_open ? states[i] : '.');
        assert_int_equal(connections_set_state(connections[i], CONNECTION_SERVING), is_open);
        (void)connections_remove(connections[i]);
        (void)close(pairs[i][0]);
        (void)close(pairs[i][1]);
    }
    assert_string_equal(found, expected != NULL ? expected : states);
}

static void
check_eviction(const char *states, enum age age, const char *expected)
{
    check_limits((struct connection_limits){LIMIT, LIMIT}, states, age, expected);
}

static void
streams_and_calls_do_not_count(void **state)
{
    (void)state;
    check_eviction("SDSDNIT", AFTER_GRACE, "SDSDNIT");
    check_eviction("SDIIII", FRESH, "SD.III");
}

static void
a_burst_waits_instead_of_evicting_itself(void **state)
{
    (void)state;
    check_eviction("NNNN", FRESH, NULL);
    check_eviction("TNNI", FRESH, NULL);
    check_eviction("NIII", FRESH, "N.II");
    check_eviction("NNNN", AFTER_GRACE, ".NNN");
}

static void
only_other_transfers_displace_a_transfer(void **state)
{
    (void)state;
    check_eviction("TIII", AFTER_GRACE, "T.II");
    check_eviction("TNNN", AFTER_GRACE, "T.NN");
    check_eviction("TTTI", FRESH, NULL);
    check_eviction("TTTI", AFTER_GRACE, ".TTI");
}

static void
older_connections_without_a_request_go_first(void **state)
{
    (void)state;
    check_eviction("ITTT", FRESH, ".TTT");
    check_eviction("INNN", FRESH, ".NNN");
    check_eviction("NIII", AFTER_GRACE, ".III");
}

static void
an_excess_is_closed_gradually(void **state)
{
    (void)state;
    check_eviction("IIIIIIIIII", FRESH, "....IIIIII");
}

static void
only_many_slow_clients_displace_a_pool(void **state)
{
    (void)state;
    const struct connection_limits limits = {6, 14};
    check_limits(limits, "IIIIIIINNNNNNN", FRESH, NULL);
    check_limits(limits, "IIIIIIITNNNNNN", SLOW_TRANSFERS, NULL);
    check_limits(limits, "IIIIIIITTNNNNN", SLOW_TRANSFERS, ".IIIIIITTNNNNN");
    check_limits(limits, "IIIIIIIIIIINNN", FRESH, ".IIIIIIIIIINNN");
}

static bool
respond(struct connection *connection)
{
    assert_true(connections_set_state(connection, CONNECTION_TRANSFERRING));
    bool is_shed = connections_shed(connection, (struct connection_limits){LIMIT, 2 * LIMIT});
    assert_true(connections_set_state(connection, is_shed ? CONNECTION_DETACHED : CONNECTION_IDLE));
    return is_shed;
}

static void
responses_end_newcomers_before_the_pool(void **state)
{
    (void)state;
    struct connection *connections[2 * LIMIT];
    uint64_t before = connections_count_closures().responses;
    for (int i = 0; i <= LIMIT; i++) {
        connections[i] = connections_add(-1, CONNECTION_NEW);
        assert_int_equal(respond(connections[i]), i == LIMIT);
    }
    for (int i = LIMIT + 1; i < 2 * LIMIT; i++) {
        connections[i] = connections_add(-1, CONNECTION_NEW);
        assert_int_equal(respond(connections[0]), i - LIMIT > LIMIT / 2);
    }
    assert_int_equal(connections_count_closures().responses, before + 2);
    for (int i = 0; i < 2 * LIMIT; i++) {
        (void)connections_remove(connections[i]);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(streams_and_calls_do_not_count),
        cmocka_unit_test(a_burst_waits_instead_of_evicting_itself),
        cmocka_unit_test(only_other_transfers_displace_a_transfer),
        cmocka_unit_test(older_connections_without_a_request_go_first),
        cmocka_unit_test(an_excess_is_closed_gradually),
        cmocka_unit_test(only_many_slow_clients_displace_a_pool),
        cmocka_unit_test(responses_end_newcomers_before_the_pool),
    };
    return cmocka_run_group_tests_name("gate/connections", tests, NULL, NULL);
}
