/*
 * calendar: adds months to a time, in UTC.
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

/* Computes the same day and time of day, `months` later. In a shorter month, the day is its last
 * one. Times are microseconds since 1970. Returns false if the result does not fit into 64 bits. */
bool calendar_add_months(int64_t us, int64_t months, int64_t *us_out);

#endif
