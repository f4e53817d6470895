/*
 * Goal: the leader's time never goes back and never stops. If it is behind the clocks of a
 * majority, it jumps forward. If it is ahead of them, it runs at 90 % of their speed until they
 * have caught up.
 *
 * Method: a majority's clock that is right, behind, ahead or unknown, and random reading times.
 */
#include "support/test.h"

#include "leader_clock.h"
#include "support/seed.h"

enum { READINGS = 20000, SECOND = 1000000 };
static const int64_t wall = 1700000000000000, start = 5000000;

struct clock_case {
    const char *name;
    int64_t ahead_us; /* How far the leader's time is ahead of the majority's at the start. */
};

static void
follows_the_majority(void **state)
{
    static const struct clock_case cases[] = {
        {"right", 0}, {"an hour ago", -3600 * INT64_C(1000000)}, {"ahead", 60 * SECOND}};
    uint64_t prng = seed_init();
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct leader_clock clock;
        int64_t monotonic = start, last = 0;
        leader_clock_start(&clock, wall + cases[i].ahead_us, monotonic);
        for (uint32_t n = 0; n < READINGS; n++) {
            monotonic += 1 + (int64_t)seed_below(&prng, 200000);
            int64_t passed = monotonic - start, majority = wall + passed;
            int64_t time = leader_clock_read(&clock, majority, monotonic);
            int64_t slow = wall + cases[i].ahead_us + passed - passed / 10;
            int64_t right = slow > majority ? slow : majority;
            if (time < last || time < right - SECOND || time > right + SECOND) {
                fail_msg("%s: %lld at reading %u, not %lld", cases[i].name, (long long)time, n,
                         (long long)right);
            }
            last = time;
        }
        assert_int_equal(last, wall + monotonic - start); /* The majority has caught up. */
    }
}

static void
runs_while_no_majority_is_known(void **state)
{
    struct leader_clock clock;
    (void)state;
    leader_clock_start(&clock, wall, start);
    assert_int_equal(leader_clock_read(&clock, INT64_MIN, start), wall);
    assert_int_equal(leader_clock_read(&clock, INT64_MIN, start + 10 * SECOND), wall + 9 * SECOND);
    assert_int_equal(leader_clock_read(&clock, wall, start + 20 * SECOND), wall + 18 * SECOND);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(follows_the_majority),
        cmocka_unit_test(runs_while_no_majority_is_known),
    };
    return cmocka_run_group_tests_name("engine/leader_clock", tests, NULL, NULL);
}
