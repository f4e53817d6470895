/*
 * Goal: add_months() agrees with an independent calendar over the whole range of timestamps, and
 * compiles only with a time and a number of months. Each use of it needs level 12.
 *
 * Method: create orders whose result is computed with the function, and compare it with the C
 * library's calendar, which the product does not use for this. Tables of definitions have `^` at
 * the place of the error.
 */
#include "support/test.h"

#include <time.h>

#include "common/arena.h"
#include "common/attributes.h"
#include "common/level.h"
#include "support/seed.h"
#include "unit/machine/support.h"
#include "wire/writer.h"

#define HEAD                                                                                       \
    "machine: m\nversion: 2\ninitial: A\n"                                                         \
    "attributes:\n"                                                                                \
    "  n:          {type: integer}\n"                                                              \
    "  add_months: {type: integer}\n"                                                              \
    "  start:      {type: timestamp}\n"                                                            \
    "  end:        {type: timestamp}\n"                                                            \
    "  other:      {type: string}\n"                                                               \
    "  tags:       {type: list}\n"                                                                 \
    "states: {A: {}, B: {final: true}}\n"                                                          \
    "events:\n"                                                                                    \
    "  stop: {from: A, to: B}\n"
#define CREATE(lines) HEAD "  create:\n    " lines "\n"
#define SET(expression) CREATE("set:\n      end: " expression)
#define COUNT(table) (sizeof(table) / sizeof(table)[0])

#define SECOND_US INT64_C(1000000)
#define DAY_US (86400 * SECOND_US)

struct result {
    bool is_refused, is_absent;
    enum machine_why why;
    int64_t us;
};

static int
open_machine(void **state)
{
    *state = open_text("months", SET("add_months(start, n)"));
    return 0;
}

static int
close_machine(void **state)
{
    machine_close(*state);
    return 0;
}

static void
append_integer(struct attributes_builder *builder, const char *name, int64_t integer)
{
    struct buf value = {0};
    wire_put_integer(&value, integer);
    attributes_append(builder, bytes_text(name), VALUE_INTEGER, buf_bytes(&value));
    buf_free(&value);
}

/* Creates an order, and returns its `end`. If `start` is NULL, the attribute is absent. */
static struct result
compute(const struct machine *machine, const int64_t *start, int64_t months)
{
    struct buf list = {0}, out = {0};
    struct arena arena = {0};
    struct attributes_builder builder = attributes_build(&list);
    append_integer(&builder, "n", months);
    if (start != NULL) {
        append_integer(&builder, "start", *start);
    }
    const struct machine_command command = {.brought = attributes_built(&builder), .arena = &arena};
    struct machine_step step;
    struct machine_refusal refusal;
    struct attribute end;
    struct result result = {.is_refused = false};
    if (machine_create(machine, &command, &out, &step, &refusal) != QO_OK) {
        assert_int_equal(refusal.error, QO_INVALID_ATTRIBUTE);
        assert_int_equal(refusal.flaw, FLAW_OVERFLOW);
        result = (struct result){.is_refused = true, .why = refusal.why};
    } else if (attributes_find(step.held, bytes_text("end"), &end)) {
        result.us = value_integer(end.value);
    } else {
        result.is_absent = true;
    }
    buf_free(&list);
    buf_free(&out);
    arena_free(&arena);
    return result;
}

/* A month above 12 is in a later year. */
static int64_t
time_of_date(int year, int month, int day)
{
    struct tm date = {.tm_year = year - 1900, .tm_mon = month - 1, .tm_mday = day};
    return timegm(&date) * SECOND_US;
}

/* Computes the expected time with the C library. Returns false if it does not fit. */
static bool
add_months_in_libc(int64_t start, int months, int64_t *us_out)
{
    const time_t seconds = start / SECOND_US - (start % SECOND_US < 0);
    struct tm date;
    assert_non_null(gmtime_r(&seconds, &date));
    date.tm_mon += months;
    struct tm last = {.tm_year = date.tm_year, .tm_mon = date.tm_mon + 1, .tm_mday = 0};
    (void)timegm(&last);
    date.tm_mday = date.tm_mday < last.tm_mday ? date.tm_mday : last.tm_mday;
    /* Half of the difference always fits into 64 bits. */
    const int64_t half = (timegm(&date) - seconds) * (SECOND_US / 2);
    return !__builtin_add_overflow(start, half, us_out) &&
           !__builtin_add_overflow(*us_out, half, us_out);
}

static void
expect_as_in_libc(const struct machine *machine, int64_t start, int months)
{
    int64_t expected = 0;
    const bool fits = add_months_in_libc(start, months, &expected);
    const struct result result = compute(machine, &start, months);
    if (result.is_absent || result.is_refused == fits ||
        (fits ? result.us != expected : result.why != (months < 0 ? MACHINE_MIN : MACHINE_MAX))) {
        fail_msg("add_months(%lld, %d) is %lld%s, not %lld%s", (long long)start, months,
                 (long long)result.us, result.is_refused ? " (refused)" : "", (long long)expected,
                 fits ? "" : " (refused)");
    }
}

static void
keeps_the_day_or_takes_the_last_one(void **state)
{
    static const struct {
        int from[3], months, to[3];
    } cases[] = {
        {{2027, 1, 31}, 1, {2027, 2, 28}},   {{2027, 1, 31}, 2, {2027, 3, 31}},
        {{2027, 2, 28}, 1, {2027, 3, 28}},   {{2028, 1, 31}, 1, {2028, 2, 29}},
        {{2028, 2, 29}, -12, {2027, 2, 28}}, {{2096, 2, 29}, 48, {2100, 2, 28}},
        {{2000, 3, 31}, -1, {2000, 2, 29}},  {{1900, 3, 31}, -1, {1900, 2, 28}},
        {{1969, 12, 31}, 2, {1970, 2, 28}},  {{1970, 1, 1}, -1, {1969, 12, 1}},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        const int *from = cases[i].from, *to = cases[i].to;
        const int64_t start = time_of_date(from[0], from[1], from[2]) + DAY_US - 1;
        assert_int_equal(compute(*state, &start, cases[i].months).us,
                         time_of_date(to[0], to[1], to[2]) + DAY_US - 1);
    }
}

/* The calendar repeats every 400 years, so this covers each case of finding a day's month. */
static void
agrees_at_both_ends_of_each_month(void **state)
{
    for (int month = 1; month <= 400 * 12; month++) {
        const int64_t first = time_of_date(1800, month, 1);
        expect_as_in_libc(*state, first, 1);
        expect_as_in_libc(*state, first - 1, 1);
    }
}

static void
agrees_at_random_times(void **state)
{
    const int64_t first = time_of_date(1890, 1, 1), last = time_of_date(2110, 1, 1);
    uint64_t seed = seed_init();
    for (int round = 0; round < SEED_ROUNDS(50000); round++) {
        expect_as_in_libc(*state, first + (int64_t)seed_below(&seed, (uint64_t)(last - first)),
                          (int)seed_below(&seed, 201) - 100);
        const int64_t any = (int64_t)seed_next(&seed);
        expect_as_in_libc(*state, any, (int)seed_below(&seed, 14000001) - 7000000);
    }
}

static void
refuses_exactly_the_results_beyond_64_bits(void **state)
{
    static const int64_t ends[] = {INT64_MIN, INT64_MAX};
    for (size_t i = 0; i < COUNT(ends); i++) {
        const int inwards = ends[i] < 0 ? 1 : -1;
        const int64_t inside = compute(*state, &ends[i], inwards).us;
        assert_int_equal(compute(*state, &inside, -inwards).us, ends[i]);
        assert_true(compute(*state, &(int64_t){inside - inwards}, -inwards).is_refused);
        expect_as_in_libc(*state, ends[i], 0);
        expect_as_in_libc(*state, ends[i], inwards * 7014000); /* Almost to the other end. */
        assert_int_equal(compute(*state, &(int64_t){0}, ends[i]).why,
                         ends[i] < 0 ? MACHINE_MIN : MACHINE_MAX);
    }
    /* A client has swapped the two values. */
    assert_true(compute(*state, &(int64_t){3}, time_of_date(2027, 1, 31)).is_refused);
}

static void
an_absent_time_gives_an_absent_result(void **state)
{
    assert_true(compute(*state, NULL, 1).is_absent);
    assert_true(compute(*state, NULL, INT64_MAX).is_absent);
    struct machine *machine =
        open_text("absent months", SET("add_months(now, (now - start) / 30d)"));
    assert_true(compute(machine, NULL, 1).is_absent);
    machine_close(machine);
}

static void
rejects_wrong_arguments(void **state)
{
    (void)state;
    static const struct refusal table[] = {
        {"swapped", SET("add_months(^n, start)"), "swap the two values"},
        {"swapped constants", SET("add_months(^1, now)"), "swap the two values"},
        {"swapped sums", SET("add_months(n ^+ 1, start + 1d)"), "swap the two values"},
        {"two integers", SET("add_months(^n, n)"), "an attribute of type timestamp"},
        {"a difference", SET("add_months(now ^- start, 1)"), "needs a time first"},
        {"a number of days", SET("add_months(now ^/ 1d, 1)"), "needs a time first"},
        {"two times", SET("add_months(start, ^now)"), "but this is a time"},
        {"a minute", SET("add_months(start, ^1m)"), "but this is a duration"},
        {"days", SET("add_months(start, n ^* 30d)"), "but this is a duration"},
        {"an age", SET("add_months(start, (now ^- start))"), "but this is a duration"},
        {"a fraction", SET("^add_months(start, 1.5)"), "a whole number of months"},
        {"a string", SET("^add_months(other, 1)"), "a whole number of months"},
        {"one value", SET("add_months(start^)"), "`add_months(started_at, 1)`"},
        {"an unknown name", SET("add_months(^begin, 1)"), "`begin`"},
        {"in a condition", CREATE("when: now < add_months(^1, start)"), "swap the two values"},
    };
    EXPECT_TABLE(table);
}

static void
each_use_needs_level_12(void **state)
{
    (void)state;
    static const char *const sources[] = {
        SET("add_months(now, -1)"),
        SET("add_months(now / 1d * 1d, 12 * (n + 1))"),
        SET("add_months(start + now - end, size(tags))"),
        SET("add_months(max(start, add_months(now, n)), add_months)"),
        CREATE("when: now < add_months(start, 1)"),
        CREATE("then: [{order: other, event: go, with: {due: 'add_months(now, 1)'}}]"),
        HEAD "migrate: {default: {end: 'add_months(start, 1)'}}\n",
        HEAD "migrate: {set: {end: 'add_months(start, 1)'}}\n",
    };
    for (size_t i = 0; i < COUNT(sources); i++) {
        struct machine *machine = open_text(sources[i], sources[i]);
        struct buf compiled = {0};
        assert_int_equal(machine_level(machine_compiled(machine)), LEVEL_12);
        /* The decoder does not accept the function in an earlier format. */
        buf_append(&compiled, machine_compiled(machine).data, machine_compiled(machine).size);
        while (--compiled.data[0] > 0) {
            assert_null(machine_open(buf_bytes(&compiled)));
        }
        buf_free(&compiled);
        machine_close(machine);
    }
    struct machine *machine = open_text("only the name", SET("start + add_months"));
    assert_int_equal(machine_level(machine_compiled(machine)), LEVEL_4);
    machine_close(machine);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keeps_the_day_or_takes_the_last_one),
        cmocka_unit_test(agrees_at_both_ends_of_each_month),
        cmocka_unit_test(agrees_at_random_times),
        cmocka_unit_test(refuses_exactly_the_results_beyond_64_bits),
        cmocka_unit_test(an_absent_time_gives_an_absent_result),
        cmocka_unit_test(rejects_wrong_arguments),
        cmocka_unit_test(each_use_needs_level_12),
    };
    return cmocka_run_group_tests(tests, open_machine, close_machine);
}
