/* See backup/moment.h. Thread: any. */
#include "backup/moment.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/assert.h"

enum { SECOND_US = 1000000 };

void
moment_to_text(int64_t us, char out[MOMENT_TEXT_SIZE])
{
    time_t seconds = (time_t)(us / SECOND_US);
    struct tm parts;
    char day[24];
    (void)gmtime_r(&seconds, &parts);
    (void)strftime(day, sizeof day, "%Y-%m-%dT%H:%M:%S", &parts);
    int size = snprintf(out, MOMENT_TEXT_SIZE, "%s.%06" PRId64 "Z", day, us % SECOND_US);
    QO_POST(size > 0 && size < MOMENT_TEXT_SIZE);
}

/* Reads an optional fraction of a second, such as `.25`. Returns the rest of the text. */
static const char *
read_fraction(const char *at, int64_t *us_out)
{
    int64_t unit = SECOND_US / 10;
    *us_out = 0;
    if (*at != '.') {
        return at;
    }
    for (at++; *at >= '0' && *at <= '9'; at++) {
        *us_out += (*at - '0') * unit;
        unit /= 10;
    }
    return at;
}

/* Reads `Z`, an offset such as `+02:00`, or nothing. Returns the rest of the text, or NULL if the
 * offset is invalid. */
static const char *
read_offset(const char *at, int64_t *seconds_out)
{
    struct tm offset = {0};
    *seconds_out = 0;
    if (*at == 'Z' || *at == '\0') {
        return at + (*at == 'Z' ? 1 : 0);
    }
    if (*at != '+' && *at != '-') {
        return NULL;
    }
    const char *end = strptime(at + 1, "%H:%M", &offset);
    *seconds_out =
        (*at == '-' ? INT64_C(-60) : INT64_C(60)) * (offset.tm_hour * 60 + offset.tm_min);
    return end;
}

bool
moment_read(const char *text, int64_t *us_out)
{
    struct tm parts = {0};
    int64_t fraction, offset;
    const char *at = strptime(text, "%Y-%m-%d", &parts);
    at = at != NULL && (*at == 'T' || *at == ' ') ? strptime(at + 1, "%H:%M", &parts) : NULL;
    if (at != NULL && *at == ':') {
        at = strptime(at, ":%S", &parts);
    }
    at = at == NULL ? NULL : read_offset(read_fraction(at, &fraction), &offset);
    if (at == NULL || *at != '\0') {
        return false;
    }
    /* timegm() normalises an invalid time, such as 31 February to 3 March. */
    struct tm normal = parts;
    int64_t seconds = (int64_t)timegm(&normal);
    if (normal.tm_mday != parts.tm_mday || normal.tm_sec != parts.tm_sec) {
        return false;
    }
    *us_out = (seconds - offset) * SECOND_US + fraction;
    return true;
}
