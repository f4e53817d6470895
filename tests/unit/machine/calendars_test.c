/*
 * Goal: calendars compile only if every command can use them, need level 14, and keep the rules of
 * their zones outside the checksum. The functions handle all forms of final rules, and the ends of
 * the range of timestamps. tests/system/orders/zoneinfo_test.py compares real zones.
 *
 * Method: append invented rules to the compiled form, and create orders. Tables of definitions have
 * `^` at the place of the error.
 */
#include "support/test.h"

#include "common/arena.h"
#include "common/attributes.h"
#include "common/level.h"
#include "common/moment.h"
#include "machine/changes.h"
#include "machine/lineage.h"
#include "machine/zones.h"
#include "unit/machine/support.h"
#include "wire/writer.h"

#define WITH(calendars)                                                                            \
    "machine: m\nversion: 2\ninitial: A\n"                                                         \
    "calendars: " calendars "\n"                                                                   \
    "attributes:\n"                                                                                \
    "  n:     {type: integer}\n"                                                                   \
    "  start: {type: timestamp}\n"                                                                 \
    "  end:   {type: timestamp}\n"                                                                 \
    "  maybe: {type: enum, values: [X]}\n"                                                         \
    "states: {A: {}, B: {final: true}}\n"                                                          \
    "events:\n"                                                                                    \
    "  stop: {from: A, to: B}\n"
#define HEAD WITH("{X: {zone: Test/Town, closed: [sat, sun, 2027-01-04]}}")
#define SET(expression) HEAD "  create:\n    set:\n      end: " expression "\n"
#define BY_ENUM(values)                                                                            \
    "machine: m\nversion: 1\ninitial: A\ncalendars: {X: {zone: UTC}, end: {zone: UTC}}\n"          \
    "attributes: {end: {type: timestamp}, c: {type: enum, required: true, values: " values "}}\n"  \
    "states: {A: {final: true}}\nevents:\n  create:\n    set:\n      end: "
#define COUNT(table) (sizeof(table) / sizeof(table)[0])

#define BERLIN "Test/Town 1 CET-1CEST,M3.5.0,M10.5.0/3 3600\n"
enum { REFUSED = 1, ABSENT = 2 }; /* Instead of a time. */

static int64_t
time_of(const char *text)
{
    int64_t us = 0;
    assert_true(moment_read(text, &us));
    return us;
}

/* Creates an order, and returns its `end`. */
static int64_t
compute(const char *source, const char *zones, int64_t start)
{
    struct machine *machine = zones_open_stored(bytes_text(source), bytes_text(zones));
    struct buf list = {0}, value = {0}, out = {0};
    struct arena arena = {0};
    struct attributes_builder builder = attributes_build(&list);
    assert_non_null(machine);
    if (start != ABSENT) {
        wire_put_integer(&value, start);
        attributes_append(&builder, bytes_text("start"), VALUE_INTEGER, buf_bytes(&value));
    }
    const struct machine_command command = {.brought = attributes_built(&builder), .arena = &arena};
    struct machine_step step;
    struct machine_refusal refusal;
    struct attribute end;
    const int64_t result =
        machine_create(machine, &command, &out, &step, &refusal) != QO_OK ? REFUSED
        : attributes_find(step.held, bytes_text("end"), &end)             ? value_integer(end.value)
                                                                          : ABSENT;
    arena_free(&arena);
    buf_free(&list);
    buf_free(&value);
    buf_free(&out);
    machine_close(machine);
    return result;
}

static void
follows_each_form_of_rules(void **state)
{
    (void)state;
    static const struct {
        const char *zones, *day, *noon;
    } table[] = {
        {"Test/Town 1 - -1800\n", "2027-06-01T12:00:00Z", "2027-06-01T12:30:00Z"},
        /* A Julian day omits 29 February, and a day from 0 counts it. */
        {"Test/Town 1 A0B,J60,J300 0\n", "2028-02-29T12:00:00Z", "2028-02-29T12:00:00Z"},
        {"Test/Town 1 A0B,J60,J300 0\n", "2028-03-01T12:00:00Z", "2028-03-01T11:00:00Z"},
        {"Test/Town 1 A0B,59,300 0\n", "2028-02-29T12:00:00Z", "2028-02-29T11:00:00Z"},
        /* Summer time all year. */
        {"Test/Town 1 EST5EDT,0/0,J365/25 0\n", "2027-01-01T12:00:00Z", "2027-01-01T16:00:00Z"},
        {"Test/Town 1 EST5EDT,0/0,J365/25 0\n", "2027-12-31T12:00:00Z", "2027-12-31T16:00:00Z"},
        {"Test/Town 1 <+0>-0:00:30<+1>-2,M1.1.0,M2.1.0 0\n", "2027-06-01T12:00:00Z",
         "2027-06-01T11:59:30Z"},
    };
    for (size_t i = 0; i < COUNT(table); i++) {
        assert_int_equal(
            compute(SET("at_time(start, 12:00, X)"), table[i].zones, time_of(table[i].day)),
            time_of(table[i].noon));
    }
}

static void
skips_closed_days_only_for_open_days(void **state)
{
    (void)state;
    const int64_t friday = time_of("2027-01-01T09:00:00Z");
    assert_int_equal(compute(SET("add_open_days(start, 1, X)"), BERLIN, friday),
                     time_of("2027-01-05T09:00:00Z"));
    assert_int_equal(compute(SET("add_open_days(start, 366, \"X\")"), BERLIN, friday),
                     time_of("2028-05-30T08:00:00Z"));
    assert_int_equal(compute(SET("at_time(add_days(start, 1, X), 9:05, X)"), BERLIN, friday),
                     time_of("2027-01-02T08:05:00Z"));
}

static void
refuses_results_beyond_64_bits(void **state)
{
    (void)state;
    static const char *const sources[] = {
        SET("add_days(start, 1, X)"), SET("add_months(start, 1, X)"), SET("at_time(start, 2d, X)"),
        SET("add_open_days(start, 1, X)")};
    const int64_t day = time_of("1970-01-02T00:00:00Z");
    for (size_t i = 0; i < COUNT(sources); i++) {
        assert_int_equal(compute(sources[i], BERLIN, INT64_MAX), REFUSED);
        assert_int_equal(compute(sources[i], BERLIN, INT64_MAX - day / 2), REFUSED);
        assert_true(compute(sources[i], BERLIN, INT64_MAX - 40 * day) > INT64_MAX - 40 * day);
        assert_true(compute(sources[i], BERLIN, INT64_MIN + day) < INT64_MIN + 40 * day);
        assert_int_equal(compute(sources[i], BERLIN, ABSENT), ABSENT);
    }
    assert_int_equal(compute(SET("add_days(start, -1, X)"), BERLIN, INT64_MIN), REFUSED);
    assert_int_equal(compute(SET("add_days(start, 9223372036854775807, X)"), BERLIN, 0), REFUSED);
    assert_int_equal(compute(sources[0], "", 0), REFUSED); /* It never assumes UTC. */
}

static void
rejects_wrong_calendars(void **state)
{
    (void)state;
    static const struct refusal table[] = {
        {"a list", WITH("^[X]"), "must be a map"},
        {"only a zone", WITH("{X: ^UTC}"), "zone: Europe/Berlin"},
        {"no zone", WITH("{X: ^{closed: [sun]}}"), "`zone`"},
        {"upwards", WITH("{X: {zone: ^Europe/../../../etc/passwd}}"), "name of a time zone"},
        {"a path", WITH("{X: {zone: ^/etc/localtime}}"), "name of a time zone"},
        {"the host's", WITH("{X: {zone: ^localtime}}"), "name of a time zone"},
        {"leap seconds", WITH("{X: {zone: ^right/Europe/Berlin}}"), "name of a time zone"},
        {"no summer", WITH("{X: {zone: ^EST}}"), "name of a time zone"},
        {"a region", WITH("{X: {zone: ^Europe/}}"), "name of a time zone"},
        {"one day", WITH("{X: {zone: UTC, closed: ^sun}}"), "must be a list"},
        {"no such date", WITH("{X: {zone: UTC, closed: [^2027-02-29]}}"), "write a date"},
        {"no year", WITH("{X: {zone: UTC, closed: [^12-25]}}"), "write a date"},
        {"never open", WITH("{X: {zone: UTC, closed: ^[mon, tue, wed, thu, fri, sat, sun]}}"),
         "every day"},
    };
    EXPECT_TABLE(table);
}

static void
rejects_wrong_arguments(void **state)
{
    (void)state;
    static const struct refusal table[] = {
        {"no calendar", SET("add_days(start, 1^)"), "takes three values"},
        {"unknown", SET("add_days(start, 1, ^Y)"), "unknown calendar `Y`"},
        {"a number", SET("add_months(start, 1, ^2)"), "needs a calendar last"},
        {"optional", SET("add_days(start, 1, ^maybe)"), "a required enum"},
        {"a value", BY_ENUM("[X, Y]") "add_days(now, 1, ^c)", "the value `Y` of `c`"},
        {"ambiguous", BY_ENUM("[X]") "add_days(now, 1, ^end)", "both an attribute and a calendar"},
        {"swapped", SET("add_days(^1, start, X)"), "swap the two values"},
        {"a duration", SET("add_days(start, ^1d, X)"), "needs a number of days"},
        {"a string", SET("^add_days(start, maybe, X)"), "a whole number of days"},
        {"a variable", SET("add_open_days(start, ^n, X)"), "a constant from -366 to 366"},
        {"too far", SET("add_open_days(start, ^-367, X)"), "a constant from -366 to 366"},
        {"an hour", SET("at_time(start, ^20, X)"), "needs a time of day"},
        {"a time", SET("at_time(start, ^now, X)"), "needs a time of day"},
        {"too late", SET("at_time(start, ^24:00, X)"), "from 00:00 to 23:59"},
    };
    EXPECT_TABLE(table);
}

static void
limits_the_calendars_and_their_days(void **state)
{
    (void)state;
    static const struct {
        const char *start, *end;
        uint32_t most;
    } table[] = {{"calendars: {", "}", 256}, {"calendars: {X: {zone: UTC, closed: [", "]}}", 4096}};
    for (size_t i = 0; i < 2 * COUNT(table); i++) {
        struct buf source = {0}, compiled = {0};
        struct machine_error error;
        buf_format(&source,
                   "machine: m\nversion: 1\ninitial: A\nstates: {A: {final: true}}\n"
                   "events: {}\n%s",
                   table[i / 2].start);
        for (uint32_t k = 0; k < table[i / 2].most + i % 2; k++) {
            buf_format(&source, i < 2 ? "c%u: {zone: UTC}, " : "%u-01-01, ", 2000 + k);
        }
        buf_format(&source, "%s\n", table[i / 2].end);
        assert_int_equal(machine_compile(buf_bytes(&source), &compiled, &error),
                         i % 2 == 0 ? QO_OK : QO_INVALID_MACHINE);
        buf_free(&source);
        buf_free(&compiled);
    }
}

static void
keeps_the_rules_outside_the_checksum(void **state)
{
    (void)state;
    static const char *const wrong[] = {"Test/City 1 - 0\n",
                                        "Test/Town 1 - 0",
                                        "Test/Town 1 - 0 5=0 5=0\n",
                                        "Test/Town 1 - 93601\n",
                                        "Test/Town 1 A0B 0\n",
                                        "Test/Town 1 A0B,M13.1.0,J1 0\n",
                                        "Test/Town 1 - 0\nTest/Zoo 1 - 0\n"};
    struct machine *pure = open_text("pure", HEAD);
    struct machine *stored = zones_open_stored(
        bytes_text(WITH("{X: {closed: [2027-01-04, sun, 2027-01-04, sat], zone: Test/Town}}")),
        bytes_text(BERLIN));
    assert_string_equal(machine_checksum(pure), machine_checksum(stored));
    assert_true(bytes_equal(zones_of_machine(stored), bytes_text(BERLIN)));
    assert_int_equal(machine_level(machine_compiled(pure)), LEVEL_14);
    for (size_t i = 0; i < COUNT(wrong); i++) {
        assert_null(zones_open_stored(bytes_text(HEAD), bytes_text(wrong[i])));
    }
    assert_null(zones_open_stored(bytes_text(WITH("{}")), bytes_text(BERLIN)));
    machine_close(pure);
    machine_close(stored);
}

static void
a_changed_calendar_is_unsafe(void **state)
{
    (void)state;
#define X(closed) "X: {zone: Test/Town, closed: [" closed "]}"
    static const struct {
        const char *source, *zones, *how;
    } table[] = {
        {WITH("{" X("sun") ", Y: {zone: Test/Town}}"), BERLIN, NULL},
        {WITH("{}"), "", NULL},
        {WITH("{" X("sun") "}"), "Test/Town 2 A-1B,M3.5.0,M10.5.0/3 3208 -2422054408=3600\n", NULL},
        {WITH("{" X("sun") "}"), "Test/Town 2 A-1B,M3.4.0,M10.5.0/3 3600\n",
         "has other rules from tzdata"},
        {WITH("{" X("sat") "}"), BERLIN, "has other closed days"},
        {WITH("{" X("sun, 2030-01-01") "}"), BERLIN, "has other closed days"},
        {WITH("{X: {zone: UTC, closed: [sun]}}"), "UTC 1 - 0\n", "has another zone"},
    };
    char first[] = WITH("{" X("sun") "}");
#undef X
    *strchr(first, '2') = '1'; /* The version. */
    struct machine *from = zones_open_stored(bytes_text(first), bytes_text(BERLIN));
    for (size_t i = 0; i < COUNT(table); i++) {
        struct machine *to =
            zones_open_stored(bytes_text(table[i].source), bytes_text(table[i].zones));
        struct unsafe_changes changes = {.count = 0};
        struct machine_error error;
        assert_true(lineage_link(to, from, &error));
        changes_find(&changes, from, to);
        assert_int_equal(changes.count, table[i].how != NULL);
        if (table[i].how != NULL) {
            assert_string_equal(changes.of[0].how, table[i].how);
        }
        machine_close(to);
    }
    machine_close(from);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(follows_each_form_of_rules),
        cmocka_unit_test(skips_closed_days_only_for_open_days),
        cmocka_unit_test(refuses_results_beyond_64_bits),
        cmocka_unit_test(rejects_wrong_calendars),
        cmocka_unit_test(rejects_wrong_arguments),
        cmocka_unit_test(limits_the_calendars_and_their_days),
        cmocka_unit_test(keeps_the_rules_outside_the_checksum),
        cmocka_unit_test(a_changed_calendar_is_unsafe),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
