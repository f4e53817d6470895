/* moment: formats and parses times such as 2026-01-31T18:00:00.000000Z, as microseconds since 1970.
 * The parser does not use strptime(), which accepts 31 February. Thread: any; pure. */
#ifndef COMMON_MOMENT_H
#define COMMON_MOMENT_H

#include <stdbool.h>
#include <stdint.h>

enum { MOMENT_TEXT_SIZE = 64 };

/* A time outside the years 1 to 9999 is written as a number. */
void moment_to_text(int64_t us, char out[MOMENT_TEXT_SIZE]);
/* Reads a date and a time of day. Ignores decimals after the sixth. */
bool moment_read(const char *text, int64_t *us_out);

/* -- Parts of the parser, for callers that accept more forms of dates -------------------------- */

/* The unread part of a string. If a scan_…() function returns false, `at` is unchanged. */
struct scan {
    const char *at, *end;
};

bool scan_character(struct scan *scan, char character);
void scan_spaces(struct scan *scan);
/* Skips `word`, in upper or lower case, if no other letter follows it. */
bool scan_word(struct scan *scan, const char *word);
/* Reads at least `min` and at most `max` digits. */
bool scan_number(struct scan *scan, int min, int max, int64_t *value_out);

struct moment_date {
    int64_t year, month, day;
};

/* Reads 2026-12-24 or 2026/12/24. */
bool moment_read_date(struct scan *scan, struct moment_date *date_out);
/* Returns false if the date does not exist. */
bool moment_of_date(const struct moment_date *date, int64_t *us_out);

enum moment_status { MOMENT_OK, MOMENT_INVALID, MOMENT_NO_SUCH_DAY, MOMENT_TOO_PRECISE };

/* Reads all that follows a date: nothing, or `T` or spaces and a time of day. Seconds, their
 * fraction and an offset are optional; the default is UTC. With MOMENT_TOO_PRECISE, `us_out` has
 * the time without the decimals after the sixth. */
enum moment_status moment_read_rest(struct scan scan, const struct moment_date *date,
                                    int64_t *us_out);

#endif
