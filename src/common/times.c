/* See common/times.h. Thread: main. */
#include "common/times.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/moment.h"

#define SECOND_US INT64_C(1000000)
/* A time given as a number counts microseconds since 1970 and must be in this range, 1973-03-03 to
 * 2199-12-31. A present-day time in another unit is outside the range, and so is rejected. A
 * timestamp in milliseconds will not be this large before the year 5138, and one in seconds not for
 * three million years. */
#define NUMBER_US_MIN INT64_C(100000000000000)
#define NUMBER_US_MAX INT64_C(7258118400000000)
/* A time plus the longest duration cannot overflow. */
#define SPAN_US_MAX (INT64_MAX / 8)
#define SPAN_DIGITS_MAX 18

void
time_to_text(int64_t us, char out[TIME_TEXT_SIZE])
{
    static_assert((int)TIME_TEXT_SIZE >= (int)MOMENT_TEXT_SIZE, "the text fits");
    moment_to_text(us, out);
}

void
time_to_short_text(int64_t us, char out[TIME_TEXT_SIZE])
{
    time_to_text(us, out);
    char *point = strchr(out, '.');
    if (point != NULL && us % SECOND_US == 0) {
        (void)snprintf(point, 2, "Z");
    }
}

/* -- Reading --------------------------------------------------------------------------------- */

/* Reads 24.12.2026. In dates with points the day is first. */
static bool
read_day_first(struct scan *scan, struct moment_date *date)
{
    return scan_number(scan, 1, 2, &date->day) && scan_character(scan, '.') &&
           scan_number(scan, 1, 2, &date->month) && scan_character(scan, '.') &&
           scan_number(scan, 4, 4, &date->year);
}

static bool
skip_any(struct scan *scan, const char *characters)
{
    const char *start = scan->at;
    while (scan->at < scan->end && strchr(characters, *scan->at) != NULL) {
        scan->at++;
    }
    return scan->at > start;
}

/* Reads an English month, in full or with its first three letters. */
static bool
read_month_name(struct scan *scan, int64_t *month_out)
{
    static const char *const names[] = {"january",   "february", "march",    "april",
                                        "may",       "june",     "july",     "august",
                                        "september", "october",  "november", "december"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char start[4];
        (void)snprintf(start, sizeof start, "%.3s", names[i]);
        if (scan_word(scan, names[i]) || scan_word(scan, start)) {
            *month_out = (int64_t)i + 1;
            return true;
        }
    }
    return false;
}

int64_t
time_full_year(int64_t year)
{
    return year >= 100 ? year : year + (year >= 69 ? 1900 : 2000);
}

/* Reads 24 Dec 2026, 24-Dec-2026 or December 24, 2026. */
static bool
read_named_month(struct scan *scan, bool allows_short_year, struct moment_date *date)
{
    static const char gaps[] = " .,-";
    bool is_day_first = scan_number(scan, 1, 2, &date->day);
    if (is_day_first) {
        (void)skip_any(scan, gaps);
    }
    if (!read_month_name(scan, &date->month) || !skip_any(scan, gaps)) {
        return false;
    }
    if (!is_day_first && !(scan_number(scan, 1, 2, &date->day) && skip_any(scan, gaps))) {
        return false;
    }
    if (scan_number(scan, 4, 4, &date->year)) {
        return true;
    }
    bool is_short = allows_short_year && scan_number(scan, 2, 2, &date->year) &&
                    (scan->at == scan->end || *scan->at == ' ' || *scan->at == ',');
    date->year = time_full_year(date->year);
    return is_short;
}

bool
time_scan_date(struct scan *scan, bool allows_short_year, struct moment_date *date_out)
{
    const struct scan start = *scan;
    if (read_day_first(scan, date_out)) {
        return true;
    }
    *scan = start;
    if (moment_read_date(scan, date_out)) {
        return true;
    }
    *scan = start;
    return read_named_month(scan, allows_short_year, date_out);
}

/* Reads a date with an optional time of day and offset. */
static enum moment_status
read_absolute(struct scan scan, int64_t *us_out)
{
    struct moment_date date = {0};
    return time_scan_date(&scan, false, &date) ? moment_read_rest(scan, &date, us_out)
                                               : MOMENT_INVALID;
}

bool
time_read_iso(struct bytes text, int64_t *us_out)
{
    const struct scan scan = {(const char *)text.data, (const char *)text.data + text.size};
    const size_t day = sizeof "2017-10-02" - 1;
    if (text.size <= day || scan.at[day] != 'T') {
        return false;
    }
    size_t rest = text.size - day;
    bool has_offset = scan.end[-1] == 'Z' || memchr(scan.at + day, '+', rest) != NULL ||
                      memchr(scan.at + day, '-', rest) != NULL;
    return has_offset && read_absolute(scan, us_out) == MOMENT_OK;
}

static bool
read_span(struct scan *scan, int64_t *us_out)
{
    static const struct {
        const char *unit;
        int64_t us;
    } units[] = {
        {"ms", 1000},
        {"s", SECOND_US},
        {"seconds", SECOND_US},
        {"m", 60 * SECOND_US},
        {"min", 60 * SECOND_US},
        {"minutes", 60 * SECOND_US},
        {"h", 3600 * SECOND_US},
        {"hour", 3600 * SECOND_US},
        {"hours", 3600 * SECOND_US},
        {"d", 86400 * SECOND_US},
        {"day", 86400 * SECOND_US},
        {"days", 86400 * SECOND_US},
        {"w", 86400 * SECOND_US * 7},
        {"week", 86400 * SECOND_US * 7},
        {"weeks", 86400 * SECOND_US * 7},
    };
    int64_t count = 0;
    if (!scan_number(scan, 1, SPAN_DIGITS_MAX, &count)) {
        return false;
    }
    scan_spaces(scan);
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (count <= SPAN_US_MAX / units[i].us && scan_word(scan, units[i].unit)) {
            *us_out = count * units[i].us;
            return true;
        }
    }
    return false;
}

bool
time_read_span(struct bytes text, int64_t *us_out)
{
    struct scan scan = {(const char *)text.data, (const char *)text.data + text.size};
    return read_span(&scan, us_out) && scan.at == scan.end;
}

static int64_t now_us; /* Set once, so that all times such as `2h ago` refer to the same moment. */

void
time_set_now(int64_t us)
{
    now_us = us;
}

/* Reads `now`, `2h ago` or `in 30m`. */
static bool
read_distance(struct scan scan, int64_t *us_out)
{
    int64_t span_us = 0;
    if (scan_word(&scan, "in")) {
        scan_spaces(&scan);
        if (!read_span(&scan, &span_us)) {
            return false;
        }
    } else if (!scan_word(&scan, "now")) {
        if (!read_span(&scan, &span_us)) {
            return false;
        }
        scan_spaces(&scan);
        if (!scan_word(&scan, "ago")) {
            return false;
        }
        span_us = -span_us;
    }
    *us_out = span_us;
    return scan.at == scan.end;
}

static bool
read_relative(struct scan scan, int64_t *us_out)
{
    now_us = now_us != 0 ? now_us : clock_wall_us();
    if (!read_distance(scan, us_out)) {
        return false;
    }
    *us_out += now_us;
    return *us_out > 0;
}

/* -- Messages -------------------------------------------------------------------------------- */

/* Guesses the meaning of a number that is not from NUMBER_US_MIN to NUMBER_US_MAX: a date without
 * dashes, seconds, milliseconds or nanoseconds. */
static bool
guess_unit(int64_t number, const char **unit_out, int64_t *us_out)
{
    const struct moment_date date = {number / 10000, number / 100 % 100, number % 100};
    if (date.year >= 1900 && date.year <= 2199 && moment_of_date(&date, us_out)) {
        *unit_out = "if it is a date";
    } else if (number >= NUMBER_US_MIN / SECOND_US && number <= NUMBER_US_MAX / SECOND_US) {
        *unit_out = "if it counts seconds";
        *us_out = number * SECOND_US;
    } else if (number >= NUMBER_US_MIN / 1000 && number <= NUMBER_US_MAX / 1000) {
        *unit_out = "if it counts milliseconds";
        *us_out = number * 1000;
    } else if (number / 1000 >= NUMBER_US_MIN && number / 1000 <= NUMBER_US_MAX) {
        *unit_out = "if it counts nanoseconds";
        *us_out = number / 1000;
    } else {
        return false;
    }
    return true;
}

bool
time_of_number(int64_t number, int64_t *us_out, char why[TIME_WHY_SIZE])
{
    const char *unit = NULL;
    int64_t meant_us = 0;
    char literal[TIME_TEXT_SIZE];
    char meant[TIME_TEXT_SIZE];
    if (number >= NUMBER_US_MIN && number <= NUMBER_US_MAX) {
        *us_out = number;
        return true;
    }
    time_to_short_text(number, literal);
    size_t used = (size_t)snprintf(why, TIME_WHY_SIZE,
                                   "a number without a unit is microseconds since 1970, so %lld "
                                   "would be %s",
                                   (long long)number,
                                   literal[4] == '-' ? literal : "outside the years 1 to 9999");
    if (guess_unit(number, &unit, &meant_us)) {
        time_to_short_text(meant_us, meant);
        (void)snprintf(why + used, TIME_WHY_SIZE - used, "; write %s %s", meant, unit);
    } else {
        (void)snprintf(why + used, TIME_WHY_SIZE - used,
                       "; write a time such as 2017-10-02T10:56:00Z");
    }
    return false;
}

/* Returns whether day and month are ambiguous: 01/02/2024, 1.2.24, 2-1-2024. */
static bool
is_ambiguous_date(struct scan scan)
{
    int64_t number = 0;
    return scan_number(&scan, 1, 2, &number) &&
           (scan_character(&scan, '/') || scan_character(&scan, '.') ||
            scan_character(&scan, '-')) &&
           scan_number(&scan, 1, 2, &number) &&
           (scan_character(&scan, '/') || scan_character(&scan, '.') ||
            scan_character(&scan, '-')) &&
           scan_number(&scan, 2, 4, &number);
}

static void
describe_problem(struct scan scan, enum moment_status reading, char why[TIME_WHY_SIZE])
{
    int size = scan.end - scan.at > 48 ? 48 : (int)(scan.end - scan.at);
    const char *reason = "is not a time; write one such as 2017-10-02T10:56:00Z, 2017-10-02 (UTC), "
                         "'2h ago' or 'in 30m'";
    if (reading == MOMENT_NO_SUCH_DAY) {
        reason = "is a day that does not exist";
    } else if (reading == MOMENT_TOO_PRECISE) {
        reason = "is more precise than a microsecond; write at most six decimals";
    } else if (is_ambiguous_date(scan)) {
        reason = "is ambiguous, because the day or the month could be first; write the year first: "
                 "2024-12-31";
    }
    (void)snprintf(why, TIME_WHY_SIZE, "'%.*s' %s", size, scan.at, reason);
}

/* Returns a scan of the text without the spaces around it. */
static struct scan
scan_start(struct bytes text)
{
    struct scan scan = {(const char *)text.data, (const char *)text.data + text.size};
    scan_spaces(&scan);
    while (scan.end > scan.at && scan.end[-1] == ' ') {
        scan.end--;
    }
    return scan;
}

bool
time_read_distance(struct bytes text, int64_t *us_out)
{
    return read_distance(scan_start(text), us_out);
}

bool
time_read_day(struct bytes text, struct time_day *day_out)
{
    struct scan scan = scan_start(text);
    struct moment_date date = {0};
    bool found = time_scan_date(&scan, false, &date) && moment_of_date(&date, &day_out->us);
    day_out->alone = found && scan.at == scan.end;
    return found;
}

bool
time_read(struct bytes text, int64_t *us_out, char why[TIME_WHY_SIZE])
{
    struct scan scan = scan_start(text);
    int64_t number = 0;
    struct scan digits = scan;
    if (scan_number(&digits, 1, 19, &number) && digits.at == digits.end) {
        return time_of_number(number, us_out, why);
    }
    enum moment_status reading = read_absolute(scan, us_out);
    if (reading == MOMENT_OK || read_relative(scan, us_out)) {
        return true;
    }
    describe_problem(scan, reading, why);
    return false;
}
