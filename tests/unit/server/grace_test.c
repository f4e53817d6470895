/* Tests the rules for the grace period after an outage. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/limits.h"
#include "timeouts/grace.h"

#define SECOND INT64_C(1000000)
#define MAX_US (30 * SECOND)

static int64_t
interrupt(struct grace *grace, int64_t us)
{
    return grace_advance(grace, grace->term + 1, grace->writable_us + us, MAX_US);
}

/* Lets the leader write for some seconds. */
static void
serve(struct grace *grace, int seconds)
{
    for (int i = 0; i < seconds; i++) {
        assert_int_equal(grace_advance(grace, grace->term, grace->writable_us + SECOND, MAX_US), 0);
    }
}

static void
grace_is_as_long_as_the_outage(void **state)
{
    struct grace grace = {0};
    (void)state;
    assert_int_equal(interrupt(&grace, 10 * SECOND), 10 * SECOND);
    serve(&grace, 9);
    assert_int_equal(grace.left_us, SECOND);
    serve(&grace, 1);
    assert_int_equal(grace.left_us, 0);
    assert_int_equal(interrupt(&grace, 3600 * SECOND), 3600 * SECOND);
    assert_int_equal(grace.left_us, MAX_US);
}

static void
a_failover_starts_and_extends_nothing(void **state)
{
    struct grace grace = {0};
    const int64_t longest_us = QO_OUTAGE_MS_MIN * INT64_C(1000) - 1;
    (void)state;
    assert_int_equal(interrupt(&grace, longest_us), 0);
    assert_int_equal(grace.left_us, 0);
    (void)interrupt(&grace, 10 * SECOND);
    assert_int_equal(interrupt(&grace, longest_us), 0);
    assert_int_equal(grace.left_us, 10 * SECOND - longest_us);
}

static void
recurring_outages_do_not_starve_timeouts(void **state)
{
    struct grace grace = {0};
    int64_t served_us = 0;
    (void)state;
    do {
        (void)interrupt(&grace, 5 * SECOND);
        serve(&grace, 1);
        served_us += SECOND;
    } while (grace.left_us > 0 && served_us <= MAX_US);
    assert_int_equal(served_us, MAX_US);
    (void)interrupt(&grace, 5 * SECOND);
    assert_int_equal(grace.left_us, 5 * SECOND);
}

static void
a_leader_applies_its_own_setting(void **state)
{
    struct grace grace = {.left_us = 20 * SECOND, .spent_us = 5 * SECOND};
    (void)state;
    (void)grace_advance(&grace, 1, 60 * SECOND, 0);
    assert_int_equal(grace.left_us, 0);
}

static void
a_replaced_leader_is_ignored(void **state)
{
    struct grace grace = {.term = 3, .writable_us = 5 * SECOND};
    (void)state;
    grace_merge(&grace, &(struct grace){.term = 2, .writable_us = 9 * SECOND, .left_us = SECOND});
    grace_merge(&grace, &(struct grace){.term = 3, .writable_us = 4 * SECOND, .left_us = SECOND});
    assert_int_equal(grace.left_us, 0);
    grace_merge(&grace, &(struct grace){.term = 3, .writable_us = 6 * SECOND, .left_us = SECOND});
    assert_int_equal(grace.left_us, SECOND);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(grace_is_as_long_as_the_outage),
        cmocka_unit_test(a_failover_starts_and_extends_nothing),
        cmocka_unit_test(recurring_outages_do_not_starve_timeouts),
        cmocka_unit_test(a_leader_applies_its_own_setting),
        cmocka_unit_test(a_replaced_leader_is_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
