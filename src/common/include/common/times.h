/*
 * times: reads points in time as people type them and as files contain them.
 *
 * Accepted forms:
 *     2017-10-02T10:56:00Z      ISO 8601, with a space for the T, or an offset (+02:00) for the Z
 *     2017-10-02 10:56          without seconds; without an offset it is UTC
 *     2017-10-02                the beginning of the day
 *     2.10.2017 10:56           with dots, the day comes first
 *     now, 2 days ago, in 30m   the clock is read only once, on first use
 *     1506941760000000          microseconds since 1970, from 1973 to 2199; seconds, milliseconds
 *                               and dates without dashes are outside this range and are rejected
 * Other strings are rejected. If it is clear which time was meant, the message shows that time in a
 * valid form.
 *
 * Thread: main, because the value of `now` is kept in a global variable.
 */
#ifndef COMMON_TIMES_H
#define COMMON_TIMES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/moment.h"

enum { TIME_WHY_SIZE = 224 };

/* Reads a time, ignoring spaces around it. If the time is invalid, returns false and fills `why`
 * with a sentence that quotes `text` and shows a valid form. The sentence has no full stop. */
bool time_read(struct bytes text, int64_t *us_out, char why[TIME_WHY_SIZE]);

/* Like time_read(), but for a number from JSON, which must be microseconds since 1970. */
bool time_of_number(int64_t number, int64_t *us_out, char why[TIME_WHY_SIZE]);

/* A date as it was written. Its offset from UTC is ignored. */
struct time_day {
    int64_t us; /* The beginning of the day in UTC. */
    bool alone; /* The text has no time of day. */
};
/* Returns false if the text does not begin with a date. */
bool time_read_day(struct bytes text, struct time_day *day_out);

/* Reads the date with which a time begins. With `allows_short_year`, also accepts 14-Nov-24. */
bool time_scan_date(struct scan *scan, bool allows_short_year, struct moment_date *date_out);
/* Returns a year of two digits as one from 1969 to 2068, as POSIX does. */
int64_t time_full_year(int64_t year);

/* Reads only the form that programs write, 2017-10-02T10:56:00Z, with an offset or Z. Thread: any.
 */
bool time_read_iso(struct bytes text, int64_t *us_out);

/* Reads a duration: 30m, 2h, 7d. */
bool time_read_span(struct bytes text, int64_t *us_out);

/* Reads `now`, `2h ago` or `in 30m` as its distance from now. Thread: any. */
bool time_read_distance(struct bytes text, int64_t *us_out);

/* Sets the time that `now` means, for programs that simulate a clock. */
void time_set_now(int64_t us);

/* Formats a time as 2017-10-02T10:56:00.000000Z. */
enum { TIME_TEXT_SIZE = 64 };
void time_to_text(int64_t us, char out[TIME_TEXT_SIZE]);
/* Omits the fraction if it is zero (2017-10-02T10:56:00Z), for messages and files. */
void time_to_short_text(int64_t us, char out[TIME_TEXT_SIZE]);

#endif
