/*
 * calendar: arithmetic on dates. Days are counted from 1 January 1970.
 *
 * Replicas must compute the same result forever, so this uses neither the C library nor time zones.
 * The Gregorian calendar applies to all years, also before 1582, and every day has 86,400 seconds.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_DECIDE_CALENDAR_H
#define MACHINE_DECIDE_CALENDAR_H

#include <stdbool.h>
#include <stdint.h>

#define DAY_US (INT64_C(86400) * 1000 * 1000)

/* Rounds down, whereas `/` rounds towards zero. `divisor` must be positive. */
static inline int64_t
divide_down(int64_t dividend, int64_t divisor)
{
    return dividend / divisor - (dividend % divisor < 0);
}

/* Returns 0 for Sunday. Day 0 was a Thursday. */
static inline int32_t
calendar_weekday(int64_t day)
{
    return (int32_t)((day % 7 + 11) % 7);
}

int64_t calendar_year(int64_t day);
/* Month 1 is January, and 13 the next January. */
int64_t calendar_first_day(int64_t year, int32_t month);

/* Computes the same day and time of day, `months` later. In a shorter month, the day is its last
 * one. Times are microseconds since 1970. Returns false if the result does not fit into 64 bits. */
bool calendar_add_months(int64_t us, int64_t months, int64_t *us_out);

#endif
