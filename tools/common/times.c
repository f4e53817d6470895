/* See tools/times.h. Thread: main. The parser does not use the C library, because strptime()
 * accepts 31 February, and getdate() depends on the locale. */
#include "tools/times.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/clock.h"

#define SECOND_US INT64_C(1000000)
/* A time given as a number counts microseconds since 1970 and must be in this range, 1973-03-03 to
 * 2199-12-31. A present-day time in another unit is outside the range, and so is rejected. A
 * timestamp in milliseconds will not be this large before the year 5138, and one in seconds not for
 * three million years. */
#define NUMBER_US_MIN INT64_C(100000000000000)
#define NUMBER_US_MAX INT64_C(7258118400000000)

#define YEAR_1_US (INT64_C(-62135596800) * SECOND_US)
#define YEAR_10000_US (INT64_C(253402300800) * SECOND_US)

/* Returns false if the date does not exist. */
static bool
us_of_day(int64_t year, int64_t month, int64_t day, int64_t *us_out)
{
    struct tm parts = {.tm_year = (int)year - 1900, .tm_mon = (int)month - 1, .tm_mday = (int)day};
    *us_out = timegm(&parts) * SECOND_US;
    /* timegm() normalises an invalid date, such as 31 February to 3 March. So the date is valid
     * only if `parts` has not changed. */
    return year >= 1 && parts.tm_mon + 1 == month && parts.tm_mday == day;
}

void
time_to_text(int64_t us, char out[TIME_TEXT_SIZE])
{
    struct tm parts;
    if (us < YEAR_1_US || us >= YEAR_10000_US) {
        (void)snprintf(out, TIME_TEXT_SIZE, "%lld", (long long)us);
        return;
    }
    int64_t fraction = (us % SECOND_US + SECOND_US) % SECOND_US;
    time_t seconds = (us - fraction) / SECOND_US;
    (void)gmtime_r(&seconds, &parts);
    (void)snprintf(out, TIME_TEXT_SIZE, "%04d-%02d-%02dT%02d:%02d:%02d.%06dZ", parts.tm_year + 1900,
                   parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec,
                   (int)fraction);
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

/* The part of a string that has not been read. The skip_…() and read_…() functions advance `at`
 * past the text that they recognise. If skip_…() or read_time_number() returns false, `at` is
 * unchanged. */
struct scan {
    const char *at, *end;
};

static bool
skip_character(struct scan *scan, char character)
{
    if (scan->at < scan->end && *scan->at == character) {
        scan->at++;
        return true;
    }
    return false;
}

static void
skip_spaces(struct scan *scan)
{
    while (skip_character(scan, ' ')) {
    }
}

/* Skips `word`, in upper or lower case, if no other letter follows it. */
static bool
skip_word(struct scan *scan, const char *word)
{
    const char *at = scan->at;
    for (; *word != '\0'; word++, at++) {
        if (at == scan->end || (*at | 0x20) != *word) {
            return false;
        }
    }
    if (at < scan->end && (*at | 0x20) >= 'a' && (*at | 0x20) <= 'z') {
        return false;
    }
    scan->at = at;
    return true;
}

/* Reads at least `min` and at most `max` digits. */
static bool
read_time_number(struct scan *scan, int min, int max, int64_t *value_out)
{
    int64_t value = 0;
    int count = 0;
    while (count < max && scan->at + count < scan->end && scan->at[count] >= '0' &&
           scan->at[count] <= '9' && value < INT64_MAX / 10) {
        value = value * 10 + (scan->at[count++] - '0');
    }
    if (count < min) {
        return false;
    }
    scan->at += count;
    *value_out = value;
    return true;
}

enum reading { READ_OK, READ_INVALID, READ_NO_SUCH_DAY, READ_TOO_PRECISE };

struct moment {
    int64_t year, month, day, hour, minute, second, fraction_us, offset_minutes;
};

static bool
read_offset(struct scan *scan, int64_t *minutes_out)
{
    int64_t hours = 0;
    int64_t minutes = 0;
    skip_spaces(scan);
    *minutes_out = 0;
    if (scan->at == scan->end || skip_word(scan, "z") || skip_word(scan, "utc") ||
        skip_word(scan, "gmt")) {
        return true;
    }
    bool is_negative = skip_character(scan, '-');
    if (!is_negative && !skip_character(scan, '+')) {
        return false;
    }
    if (!read_time_number(scan, 2, 2, &hours) || hours > 14) {
        return false;
    }
    bool colon = skip_character(scan, ':');
    if ((colon || scan->at < scan->end) &&
        (!read_time_number(scan, 2, 2, &minutes) || minutes > 59)) {
        return false;
    }
    *minutes_out = (is_negative ? -1 : 1) * (hours * 60 + minutes);
    return true;
}

/* Reads the decimals of the seconds. Digits after the sixth must be zero, because times are stored
 * in microseconds and are never rounded. */
static enum reading
read_fraction(struct scan *scan, int64_t *us_out)
{
    int64_t scale = SECOND_US;
    int64_t digit = 0;
    if (!skip_character(scan, '.') && !skip_character(scan, ',')) {
        return READ_OK;
    }
    if (!read_time_number(scan, 1, 1, &digit)) {
        return READ_INVALID;
    }
    do {
        scale /= 10;
        if (scale == 0 && digit != 0) {
            return READ_TOO_PRECISE;
        }
        *us_out += digit * scale;
    } while (read_time_number(scan, 1, 1, &digit));
    return READ_OK;
}

static enum reading
read_time_of_day(struct scan *scan, struct moment *moment)
{
    skip_spaces(scan);
    if (scan->at == scan->end) {
        return READ_OK;
    }
    (void)skip_word(scan, "t");
    if (!read_time_number(scan, 1, 2, &moment->hour) || moment->hour > 23 ||
        !skip_character(scan, ':') || !read_time_number(scan, 2, 2, &moment->minute) ||
        moment->minute > 59) {
        return READ_INVALID;
    }
    if (skip_character(scan, ':')) {
        if (!read_time_number(scan, 2, 2, &moment->second) || moment->second > 59) {
            return READ_INVALID;
        }
        enum reading fraction = read_fraction(scan, &moment->fraction_us);
        if (fraction != READ_OK) {
            return fraction;
        }
    }
    return read_offset(scan, &moment->offset_minutes) ? READ_OK : READ_INVALID;
}

/* Reads 2026-12-24 or 2026/12/24. */
static bool
read_year_first(struct scan *scan, struct moment *moment)
{
    if (!read_time_number(scan, 4, 4, &moment->year)) {
        return false;
    }
    char separator = skip_character(scan, '/') ? '/' : '-';
    return (separator == '/' || skip_character(scan, '-')) &&
           read_time_number(scan, 1, 2, &moment->month) && skip_character(scan, separator) &&
           read_time_number(scan, 1, 2, &moment->day);
}

/* Reads 24.12.2026. In dates with points the day is first. */
static bool
read_day_first(struct scan *scan, struct moment *moment)
{
    return read_time_number(scan, 1, 2, &moment->day) && skip_character(scan, '.') &&
           read_time_number(scan, 1, 2, &moment->month) && skip_character(scan, '.') &&
           read_time_number(scan, 4, 4, &moment->year);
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
        if (skip_word(scan, names[i]) || skip_word(scan, start)) {
            *month_out = (int64_t)i + 1;
            return true;
        }
    }
    return false;
}

/* Reads 24 Dec 2026, 24-Dec-2026 or December 24, 2026. */
static bool
read_named_month(struct scan *scan, struct moment *moment)
{
    static const char gaps[] = " .,-";
    bool is_day_first = read_time_number(scan, 1, 2, &moment->day);
    if (is_day_first) {
        (void)skip_any(scan, gaps);
    }
    if (!read_month_name(scan, &moment->month) || !skip_any(scan, gaps)) {
        return false;
    }
    return (is_day_first || (read_time_number(scan, 1, 2, &moment->day) && skip_any(scan, gaps))) &&
           read_time_number(scan, 4, 4, &moment->year);
}

static bool
read_date_part(struct scan *scan, struct moment *moment)
{
    static bool (*const forms[])(struct scan *, struct moment *) = {read_day_first, read_year_first,
                                                                    read_named_month};
    const struct scan start = *scan;
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        *scan = start;
        if (forms[i](scan, moment)) {
            return true;
        }
    }
    return false;
}

/* Reads a date with an optional time of day and offset. */
static enum reading
read_absolute(struct scan scan, int64_t *us_out)
{
    struct moment moment = {.year = 0};
    if (!read_date_part(&scan, &moment)) {
        return READ_INVALID;
    }
    enum reading reading = read_time_of_day(&scan, &moment);
    if (reading != READ_OK || scan.at != scan.end) {
        return reading != READ_OK ? reading : READ_INVALID;
    }
    int64_t minutes = moment.hour * 60 + moment.minute - moment.offset_minutes;
    if (!us_of_day(moment.year, moment.month, moment.day, us_out)) {
        return READ_NO_SUCH_DAY;
    }
    *us_out += (minutes * 60 + moment.second) * SECOND_US + moment.fraction_us;
    return READ_OK;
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
    return has_offset && read_absolute(scan, us_out) == READ_OK;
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
        {"w", 7 * 86400 * SECOND_US},
        {"week", 7 * 86400 * SECOND_US},
        {"weeks", 7 * 86400 * SECOND_US},
    };
    int64_t count = 0;
    if (!read_time_number(scan, 1, 6, &count)) {
        return false;
    }
    skip_spaces(scan);
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (skip_word(scan, units[i].unit)) {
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
read_relative(struct scan scan, int64_t *us_out)
{
    int64_t span_us = 0;
    now_us = now_us != 0 ? now_us : clock_wall_us();
    if (skip_word(&scan, "in")) {
        skip_spaces(&scan);
        if (!read_span(&scan, &span_us)) {
            return false;
        }
    } else if (!skip_word(&scan, "now")) {
        if (!read_span(&scan, &span_us)) {
            return false;
        }
        skip_spaces(&scan);
        if (!skip_word(&scan, "ago")) {
            return false;
        }
        span_us = -span_us;
    }
    *us_out = now_us + span_us;
    return scan.at == scan.end && *us_out > 0;
}

/* -- Messages -------------------------------------------------------------------------------- */

/* Guesses the meaning of a number that is not from NUMBER_US_MIN to NUMBER_US_MAX: a date without
 * dashes, seconds, milliseconds or nanoseconds. */
static bool
guess_unit(int64_t number, const char **unit_out, int64_t *us_out)
{
    int64_t year = number / 10000;
    if (year >= 1900 && year <= 2199 && us_of_day(year, number / 100 % 100, number % 100, us_out)) {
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
    return read_time_number(&scan, 1, 2, &number) &&
           (skip_character(&scan, '/') || skip_character(&scan, '.') ||
            skip_character(&scan, '-')) &&
           read_time_number(&scan, 1, 2, &number) &&
           (skip_character(&scan, '/') || skip_character(&scan, '.') ||
            skip_character(&scan, '-')) &&
           read_time_number(&scan, 2, 4, &number);
}

static void
describe_problem(struct scan scan, enum reading reading, char why[TIME_WHY_SIZE])
{
    int size = scan.end - scan.at > 48 ? 48 : (int)(scan.end - scan.at);
    const char *reason = "is not a time; write one such as 2017-10-02T10:56:00Z, 2017-10-02 (UTC), "
                         "'2h ago' or 'in 30m'";
    if (reading == READ_NO_SUCH_DAY) {
        reason = "is a day that does not exist";
    } else if (reading == READ_TOO_PRECISE) {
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
    skip_spaces(&scan);
    while (scan.end > scan.at && scan.end[-1] == ' ') {
        scan.end--;
    }
    return scan;
}

bool
time_read_day(struct bytes text, struct time_day *day_out)
{
    struct scan scan = scan_start(text);
    struct moment moment = {.year = 0};
    bool found = read_date_part(&scan, &moment) &&
                 us_of_day(moment.year, moment.month, moment.day, &day_out->us);
    day_out->alone = found && scan.at == scan.end;
    return found;
}

bool
time_read(struct bytes text, int64_t *us_out, char why[TIME_WHY_SIZE])
{
    struct scan scan = scan_start(text);
    int64_t number = 0;
    struct scan digits = scan;
    if (read_time_number(&digits, 1, 19, &number) && digits.at == digits.end) {
        return time_of_number(number, us_out, why);
    }
    enum reading reading = read_absolute(scan, us_out);
    if (reading == READ_OK || read_relative(scan, us_out)) {
        return true;
    }
    describe_problem(scan, reading, why);
    return false;
}

bool
parse_time_us(const char *what, const char *text, int64_t *us_out)
{
    char why[TIME_WHY_SIZE];
    if (time_read(bytes_text(text), us_out, why)) {
        return true;
    }
    fprintf(stderr, "%s must be a time: %s.\n", what, why);
    return false;
}
