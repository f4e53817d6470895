/* See calendars.h. Thread: any; pure. */
#include "versions/calendars.h"

#include "decide/zone.h"

#define YEAR_2130 INT64_C(5049129600) /* tzdata lists transitions up to 2087. */
enum { COMPARISON_COST = 4096 };

bool
calendars_close_alike(const struct definition_calendar *a, const struct definition_calendar *b)
{
    return a->closed_weekdays == b->closed_weekdays && bytes_equal(a->holidays, b->holidays);
}

bool
calendars_share_zone(const struct definition_calendar *a, const struct definition_calendar *b,
                     uint64_t *cost)
{
    if (!bytes_equal(a->zone, b->zone)) {
        return false;
    }
    if (a->rules == NULL || b->rules == NULL || bytes_equal(a->rules->line, b->rules->line)) {
        return true;
    }
    *cost += COMPARISON_COST;
    return zone_first_difference(a->rules, b->rules, 0, YEAR_2130) == YEAR_2130;
}
