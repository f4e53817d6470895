/*
 * Goal: the guard ignores a large forward jump for ten minutes, whatever precedes or follows it.
 * Method: a table of phases, in each of which the wall clock has a fixed error. The guard reads it
 * once a second.
 */
#include "support/test.h"

#include <string.h>

#include "common/clock_guard.h"

enum { MINUTE = 60, HOUR = 3600, DAY = 86400, YEAR = 365 * DAY, PHASES_MAX = 6 };

#define SECOND_US INT64_C(1000000)
#define BOOTED_US (INT64_C(1800000000) * SECOND_US)

struct phase {
    int64_t seconds, wall_error, guarded_error;
};

static const struct scenario {
    const char *name;
    int64_t uptime;
    struct phase phases[PHASES_MAX];
    const char *events; /* Ignored, corrected, accepted. */
} scenarios[] = {
    {"a short jump", DAY, {{4, YEAR, 0}, {HOUR, 0, 0}}, "ic"},
    {"a lasting jump", DAY, {{599, 0, 0}, {600, YEAR, 0}, {HOUR, YEAR, YEAR}}, "ia"},
    {"an hour", DAY, {{HOUR, HOUR, HOUR}}, ""},
    {"small steps", DAY, {{599, 3000, 3000}, {4, 6000, 3000}, {4, 9000, 3000}, {9, 0, 0}}, "ic"},
    {"small steps that last", DAY, {{HOUR, 3000, 3000}, {HOUR, 6000, 6000}}, ""},
    {"a second jump",
     DAY,
     {{590, DAY, 0}, {10, YEAR, 0}, {601, YEAR, DAY}, {9, YEAR, YEAR}},
     "iaia"},
    {"a partial correction", DAY, {{590, YEAR, 0}, {600, DAY, 0}, {9, DAY, DAY}}, "ia"},
    {"flapping", DAY, {{590, YEAR, 0}, {1, 0, 0}, {590, YEAR, 0}, {1, 0, 0}}, "icic"},
    {"a short jump back", DAY, {{590, 0, 0}, {590, -YEAR, -YEAR}, {HOUR, 0, 0}}, ""},
    {"a lasting jump back", DAY, {{HOUR, -YEAR, -YEAR}, {600, 0, -YEAR}, {9, 0, 0}}, "ia"},
    {"a jump back, then ahead", DAY, {{4, -DAY, -DAY}, {4, YEAR, -DAY}, {9, 0, 0}}, "ic"},
    {"a lasting jump, its correction, and its return",
     DAY,
     {{600, YEAR, 0}, {9, YEAR, YEAR}, {HOUR, 0, 0}, {9, YEAR, 0}},
     "iai"},
    {"a late sync", 540, {{HOUR, YEAR, YEAR}}, "a"},
    {"a jump after a late sync", 540, {{MINUTE, DAY, DAY}, {9, YEAR, DAY}}, "ai"},
};

struct run {
    const char *name;
    struct clock_guard guard;
    int64_t uptime_us;
    char events[16];
};

static void
run_second(struct run *run, const struct phase *phase)
{
    run->uptime_us += SECOND_US;
    int64_t wall_us = BOOTED_US + run->uptime_us + phase->wall_error * SECOND_US;
    enum clock_event event = clock_guard_update(&run->guard, wall_us, run->uptime_us);
    size_t count = strlen(run->events);
    if (event != CLOCK_NO_EVENT && count + 1 < sizeof run->events) {
        run->events[count] = "-ica"[event];
    }
    if (run->guard.offset_us != BOOTED_US + phase->guarded_error * SECOND_US) {
        fail_msg("%s: wrong time at an uptime of %lld us", run->name, (long long)run->uptime_us);
    }
}

static void
run_scenario(const struct scenario *scenario)
{
    struct run run = {.name = scenario->name, .uptime_us = scenario->uptime * SECOND_US};
    run.guard = clock_guard_make(BOOTED_US + run.uptime_us, run.uptime_us);
    for (size_t i = 0; i < PHASES_MAX; i++) {
        for (int64_t second = 0; second < scenario->phases[i].seconds; second++) {
            run_second(&run, &scenario->phases[i]);
        }
    }
    assert_string_equal(run.events, scenario->events);
}

static void
follows_only_lasting_jumps(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof scenarios / sizeof scenarios[0]; i++) {
        run_scenario(&scenarios[i]);
    }
}

static void
a_suspension_is_no_jump(void **state)
{
    (void)state;
    struct clock_guard guard = clock_guard_make(BOOTED_US + DAY * SECOND_US, DAY * SECOND_US);
    assert_int_equal(clock_guard_update(&guard, BOOTED_US + YEAR * SECOND_US, YEAR * SECOND_US),
                     CLOCK_NO_EVENT);
    assert_int_equal(guard.offset_us, BOOTED_US);
}

static void
a_strict_guard_accepts_only_a_settled_week(void **state)
{
    (void)state;
    for (int64_t days = 7; days <= 8; days++) {
        struct clock_guard guard = clock_guard_make(BOOTED_US, 0);
        guard.is_strict = true;
        for (int64_t uptime_us = 0; uptime_us <= 3 * CLOCK_SETTLE_US; uptime_us += SECOND_US) {
            (void)clock_guard_update(&guard, BOOTED_US + uptime_us + days * DAY * SECOND_US,
                                     uptime_us);
            assert_int_equal(guard.state == CLOCK_AHEAD, days == 8 || uptime_us < CLOCK_SETTLE_US);
        }
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(follows_only_lasting_jumps),
        cmocka_unit_test(a_suspension_is_no_jump),
        cmocka_unit_test(a_strict_guard_accepts_only_a_settled_week),
    };
    return cmocka_run_group_tests_name("common/clock_guard", tests, NULL, NULL);
}
