/* See common/moment.h. Thread: any. */
#include "common/moment.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#define SECOND_US INT64_C(1000000)
#define YEAR_1_US (INT64_C(-62135596800) * SECOND_US)
#define YEAR_10000_US (INT64_C(253402300800) * SECOND_US)

void
moment_to_text(int64_t us, char out[MOMENT_TEXT_SIZE])
{
    struct tm parts;
    if (us < YEAR_1_US || us >= YEAR_10000_US) {
        (void)snprintf(out, MOMENT_TEXT_SIZE, "%lld", (long long)us);
        return;
    }
    int64_t fraction = (us % SECOND_US + SECOND_US) % SECOND_US;
    time_t seconds = (us - fraction) / SECOND_US;
    (void)gmtime_r(&seconds, &parts);
    (void)snprintf(out, MOMENT_TEXT_SIZE, "%04d-%02d-%02dT%02d:%02d:%02d.%06dZ",
                   parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday, parts.tm_hour,
                   parts.tm_min, parts.tm_sec, (int)fraction);
}

bool
scan_character(struct scan *scan, char character)
{
    bool found = scan->at < scan->end && *scan->at == character;
    scan->at += found ? 1 : 0;
    return found;
}

void
scan_spaces(struct scan *scan)
{
    while (scan_character(scan, ' ')) {
    }
}

bool
scan_word(struct scan *scan, const char *word)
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

bool
scan_number(struct scan *scan, int min, int max, int64_t *value_out)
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

bool
moment_read_date(struct scan *scan, struct moment_date *date_out)
{
    if (!scan_number(scan, 4, 4, &date_out->year)) {
        return false;
    }
    char separator = scan_character(scan, '/') ? '/' : '-';
    return (separator == '/' || scan_character(scan, '-')) &&
           scan_number(scan, 1, 2, &date_out->month) && scan_character(scan, separator) &&
           scan_number(scan, 1, 2, &date_out->day);
}

bool
moment_of_date(const struct moment_date *date, int64_t *us_out)
{
    struct tm parts = {.tm_year = (int)date->year - 1900,
                       .tm_mon = (int)date->month - 1,
                       .tm_mday = (int)date->day};
    *us_out = timegm(&parts) * SECOND_US;
    /* timegm() normalises an invalid date, such as 31 February to 3 March. */
    return date->year >= 1 && parts.tm_mon + 1 == date->month && parts.tm_mday == date->day;
}

/* Reads `Z`, `UTC`, `GMT`, an offset such as +02:00, +0200 or +02, or nothing. */
static bool
read_offset(struct scan *scan, int64_t *minutes_out)
{
    int64_t hours = 0, minutes = 0;
    scan_spaces(scan);
    if (scan->at == scan->end || scan_word(scan, "z") || scan_word(scan, "utc") ||
        scan_word(scan, "gmt")) {
        return true;
    }
    bool is_negative = scan_character(scan, '-');
    bool valid = (is_negative || scan_character(scan, '+')) && scan_number(scan, 2, 2, &hours);
    if (valid && (scan_character(scan, ':') || scan->at < scan->end)) {
        valid = scan_number(scan, 2, 2, &minutes);
    }
    *minutes_out = (is_negative ? -1 : 1) * (hours * 60 + minutes);
    return valid && hours <= 14 && minutes <= 59;
}

/* Reads optional seconds with their decimals, such as `:07.25`. */
static enum moment_status
read_seconds(struct scan *scan, int64_t *us_out)
{
    int64_t scale = SECOND_US, number = 0;
    if (!scan_character(scan, ':')) {
        return MOMENT_OK;
    }
    if (!scan_number(scan, 2, 2, &number) || number > 59) {
        return MOMENT_INVALID;
    }
    *us_out = number * SECOND_US;
    bool has_point = scan_character(scan, '.') || scan_character(scan, ','), exact = true;
    while (has_point && scan_number(scan, 1, 1, &number)) {
        scale /= 10;
        exact = exact && (scale > 0 || number == 0);
        *us_out += number * scale;
    }
    return has_point && scale == SECOND_US ? MOMENT_INVALID
           : exact                         ? MOMENT_OK
                                           : MOMENT_TOO_PRECISE;
}

enum moment_status
moment_read_rest(struct scan scan, const struct moment_date *date, int64_t *us_out)
{
    int64_t hour = 0, minute = 0, seconds_us = 0, offset_minutes = 0;
    enum moment_status status = MOMENT_OK;
    scan_spaces(&scan);
    if (scan.at < scan.end) {
        (void)scan_word(&scan, "t");
        bool valid = scan_number(&scan, 1, 2, &hour) && hour <= 23 && scan_character(&scan, ':') &&
                     scan_number(&scan, 2, 2, &minute) && minute <= 59;
        status = valid ? read_seconds(&scan, &seconds_us) : MOMENT_INVALID;
    }
    if (status == MOMENT_INVALID || !read_offset(&scan, &offset_minutes) || scan.at != scan.end) {
        return MOMENT_INVALID;
    }
    if (!moment_of_date(date, us_out)) {
        return MOMENT_NO_SUCH_DAY;
    }
    *us_out += (hour * 60 + minute - offset_minutes) * 60 * SECOND_US + seconds_us;
    return status;
}

bool
moment_read(const char *text, int64_t *us_out)
{
    struct scan scan = {text, text + strlen(text)};
    struct moment_date date;
    if (!moment_read_date(&scan, &date) || strchr(scan.at, ':') == NULL) {
        return false;
    }
    enum moment_status status = moment_read_rest(scan, &date, us_out);
    return status == MOMENT_OK || status == MOMENT_TOO_PRECISE;
}
