/*
 * zone: the offsets of a time zone from UTC, according to the rules that a definition carries
 * (machine/zones.h).
 *
 * Times and offsets are in seconds. A *local time* is what a wall clock shows, counted from when it
 * showed 1 January 1970. Every function accepts the range of timestamps.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_DECIDE_ZONE_H
#define MACHINE_DECIDE_ZONE_H

#include "common/bytes.h"

enum { ZONE_HOUR = 3600, ZONE_DAY = 24 * ZONE_HOUR, ZONE_OFFSET_MAX = 26 * ZONE_HOUR };
#define ZONE_TIME_MAX (INT64_C(1) << 40) /* Of a listed transition, before or after 1970. */

struct zone_transition {
    int64_t at;
    int32_t offset; /* From then on; positive in the east. */
};

/* A yearly change of the clocks, in one of the three forms of the variable TZ. */
struct zone_date {
    enum { ZONE_WEEKDAY, ZONE_DAY_FROM_0, ZONE_JULIAN_DAY } form;
    int32_t month, week; /* Week 5 is the last one. */
    int32_t day;         /* Of the week, from Sunday, or of the year. */
    int32_t second;      /* Of that day, on the clock before the change. */
};

struct zone {
    struct bytes name;    /* The first field, as definition_find() requires. */
    struct bytes release; /* Of tzdata. */
    struct bytes line;    /* The text of its rules. */
    /* Ascending. The first is at INT64_MIN. */
    struct zone_transition *transitions;
    uint32_t transitions_count;
    /* If set, the clocks change twice a year from the last transition on: from offsets[0] to
     * offsets[1] on dates[0], and back on dates[1]. */
    bool has_yearly_changes;
    int32_t offsets[2];
    struct zone_date dates[2];
};

int32_t zone_offset_at(const struct zone *zone, int64_t time);

/* Returns the offset that applies to a local time. For one that the clocks skip or repeat, that is
 * the offset before their change. */
int32_t zone_offset_of_local(const struct zone *zone, int64_t local);

/* Returns the first time in [from, until) at which the offsets differ, or else `until`. */
int64_t zone_first_difference(const struct zone *a, const struct zone *b, int64_t from,
                              int64_t until);

#endif
