/*
 * Goal: the time formats of people, spreadsheets and programs are read correctly, and ambiguous
 * ones are rejected with a suggested correction.
 *
 * Method: strings with their expected microseconds, or with a part of the message; random times
 * are formatted and read back.
 */
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "support/seed.h"
#include "support/test.h"
#include "tools/times.h"

static void
times_are_read_as_written(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int64_t us;
    } table[] = {
        {"1970-01-01T00:00:00Z", 0},
        {"1969-12-31T23:59:59Z", INT64_C(-1000000)},
        {"2017-10-02T10:56:00Z", INT64_C(1506941760000000)},
        {"2000-02-29T23:59:59.5Z", INT64_C(951868799500000)},
        {"2017-10-02T10:56:00.123456Z", INT64_C(1506941760123456)},
        {"2017-10-02T10:56:00,123456000Z", INT64_C(1506941760123456)},
        {"2017-10-02T10:56:00", INT64_C(1506941760000000)},
        {"2017-10-02 10:56:00", INT64_C(1506941760000000)},
        {"2017-10-02 10:56", INT64_C(1506941760000000)},
        {" 2017-10-02t10:56z ", INT64_C(1506941760000000)},
        {"2017-10-02 10:56:00 UTC", INT64_C(1506941760000000)},
        {"2017-10-02T10:56:00+00:00", INT64_C(1506941760000000)},
        {"2017-10-02T16:26:00+05:30", INT64_C(1506941760000000)},
        {"2017-10-02T06:56:00-0400", INT64_C(1506941760000000)},
        {"2017-10-01 23:56:00 -11", INT64_C(1506941760000000)},
        {"2017-10-02", INT64_C(1506902400000000)},
        {"2017/10/2", INT64_C(1506902400000000)},
        {"2.10.2017", INT64_C(1506902400000000)},
        {"02.10.2017 10:56", INT64_C(1506941760000000)},
        {"2 Oct 2017", INT64_C(1506902400000000)},
        {"02-OCT-2017 10:56", INT64_C(1506941760000000)},
        {"October 2, 2017", INT64_C(1506902400000000)},
        {"1506941760123456", INT64_C(1506941760123456)},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        int64_t us = 0;
        char why[TIME_WHY_SIZE] = "";
        if (!time_read(bytes_text(table[i].text), &us, why) || us != table[i].us) {
            fail_msg("'%s': %lld %s", table[i].text, (long long)us, why);
        }
    }
}

static void
iso_times_need_a_utc_offset(void **state)
{
    static const char *const wrong[] = {
        "2017-10-02T10:56:00",  "2017-10-02",         "2017-10-02 10:56:00Z", "now",
        "2017-02-29T10:56:00Z", "2017-10-02T10:56:0", "1506941760000000",     ""};
    int64_t us = 0;
    (void)state;
    assert_true(time_read_iso(bytes_text("2017-10-02T10:56:00.000001Z"), &us));
    assert_int_equal(us, INT64_C(1506941760000001));
    assert_true(time_read_iso(bytes_text("2017-10-02T05:56:00-05:00"), &us));
    assert_int_equal(us, INT64_C(1506941760000000));
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        if (time_read_iso(bytes_text(wrong[i]), &us)) {
            fail_msg("'%s': %lld", wrong[i], (long long)us);
        }
    }
}

static void
ambiguous_and_invalid_times_are_rejected(void **state)
{
    (void)state;
    static const struct {
        const char *text, *part;
    } table[] = {
        {"2017-02-31T10:56:00Z", "is a day that does not exist"},
        {"1900-02-29", "is a day that does not exist"},
        {"2017-13-02", "is a day that does not exist"},
        {"2017-10-02T10:56:00.1234567Z", "more precise than a microsecond"},
        {"01/02/2024", "is ambiguous"},
        {"1.2.24 10:00", "is ambiguous"},
        {"12.24.2024", "is a day that does not exist"},
        {"20261221", "would be 1970-01-01T00:00:20.261221Z; write 2026-12-21T00:00:00Z if it is a "
                     "date"},
        {"1798135200", "write 2026-12-24T18:00:00Z if it counts seconds"},
        {"1798135200000", "would be 1970-01-21T19:28:55.200000Z; write 2026-12-24T18:00:00Z if it "
                          "counts milliseconds"},
        {"1798135200000000000",
         "outside the years 1 to 9999; write 2026-12-24T18:00:00Z if it counts "
         "nanoseconds"},
        {"179813520000000000", "would be 7668-01-24"},
        {"99999999999999999999", "is not a time"},
        {"0", "would be 1970-01-01T00:00:00Z"},
        {"45324.5", "is not a time"}, /* A spreadsheet's number of days. */
        {"", "is not a time"},
        {"2017-10-02T", "is not a time"},
        {"2017-10-02T24:00:00Z", "is not a time"},
        {"2017-10-02T10:56:60Z", "is not a time"},
        {"2017-10-02T10:56:00.Z", "is not a time"},
        {"2017-10-02T10:56:00+15:00", "is not a time"},
        {"2017-10-02T10:56:00 CET", "is not a time"},
        {"2017-10-02T10:56:00Zulu", "is not a time"},
        {"2017-10/02", "is not a time"},
        {"2 Oct 17", "is not a time"},
        {"2 Octet 2017", "is not a time"},
        {"tomorrow", "is not a time"},
        {"2 ago", "is not a time"},
        {"in 2h ago", "is not a time"},
        {"nowhere", "is not a time"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        int64_t us = 0;
        char why[TIME_WHY_SIZE] = "";
        if (time_read(bytes_text(table[i].text), &us, why) || strstr(why, table[i].part) == NULL) {
            fail_msg("'%s': %s", table[i].text, why);
        }
    }
}

static void
relative_times_count_from_now(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int64_t seconds;
    } table[] = {
        {"now", 0}, {"2h ago", -7200},  {"in 30m", 1800},    {"in 2 d", 172800},
        {"NOW", 0}, {"500s ago", -500}, {"1w ago", -604800},
    };
    int64_t now_us = 0;
    char why[TIME_WHY_SIZE];
    assert_true(time_read(bytes_text("now"), &now_us, why));
    /* The clock is read only once, so all later times count from this `now`. */
    assert_in_range(clock_wall_us() - now_us, 0, INT64_C(60000000));
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        int64_t us = 0;
        if (!time_read(bytes_text(table[i].text), &us, why) ||
            us - now_us != table[i].seconds * 1000000) {
            fail_msg("'%s': %lld", table[i].text, (long long)(us - now_us));
        }
    }
}

static void
dates_are_read_without_their_offset(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool found, alone;
    } table[] = {
        {"2017-10-02", true, true},       {" 2.10.2017 ", true, true},
        {"2.10.2017 00:00", true, false}, {"2017-10-02T22:00:00-05:00", true, false},
        {"31.2.2017", false, false},      {"1506902400000000", false, false},
        {"2h ago", false, false},         {"", false, false},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct time_day day = {.us = 0};
        if (time_read_day(bytes_text(table[i].text), &day) != table[i].found ||
            day.alone != table[i].alone ||
            (table[i].found && day.us != INT64_C(1506902400000000))) {
            fail_msg("'%s': %lld", table[i].text, (long long)day.us);
        }
    }
}

static void
formatted_times_are_read_unchanged(void **state)
{
    (void)state;
    enum { SECONDS_BEFORE_1970 = 1000000000 };
    uint64_t seed = seed_init();
    for (uint32_t i = 0; i < 20000; i++) {
        int64_t us = (int64_t)seed_below(&seed, UINT64_C(253402300800000000)) -
                     INT64_C(1000000) * SECONDS_BEFORE_1970;
        int64_t back = 0;
        char text[TIME_TEXT_SIZE];
        char why[TIME_WHY_SIZE] = "";
        time_to_text(us, text);
        if (!time_read(bytes_text(text), &back, why) || back != us) {
            fail_msg("%lld: '%s'", (long long)us, text);
        }
        time_to_short_text(us - us % 1000000, text);
        if (!time_read(bytes_text(text), &back, why) || back != us - us % 1000000 ||
            strlen(text) != strlen("2017-10-02T10:56:00Z")) {
            fail_msg("%lld: '%s'", (long long)us, text);
        }
    }
}

static void
now_can_be_set(void **state)
{
    int64_t us = 0;
    char why[TIME_WHY_SIZE];
    (void)state;
    time_set_now(1000000000);
    assert_true(time_read(bytes_text("now"), &us, why));
    assert_int_equal(us, 1000000000);
    assert_true(time_read(bytes_text("in 2m"), &us, why));
    assert_int_equal(us, 1120000000);
    assert_true(time_read_span(bytes_text("90s"), &us));
    assert_int_equal(us, 90000000);
    assert_true(time_read_span(bytes_text("3455973s"), &us));
    assert_int_equal(us, INT64_C(3455973000000));
    assert_true(time_read_span(bytes_text("999999w"), &us));
    assert_false(time_read_span(bytes_text("99999999w"), &us));
    assert_false(time_read_span(bytes_text("99999999999999999999s"), &us));
    assert_false(time_read_span(bytes_text("90"), &us));
    assert_false(time_read_span(bytes_text("1h 30m"), &us));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(times_are_read_as_written),
        cmocka_unit_test(iso_times_need_a_utc_offset),
        cmocka_unit_test(ambiguous_and_invalid_times_are_rejected),
        cmocka_unit_test(relative_times_count_from_now),
        cmocka_unit_test(now_can_be_set),
        cmocka_unit_test(dates_are_read_without_their_offset),
        cmocka_unit_test(formatted_times_are_read_unchanged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
