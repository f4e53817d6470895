/* See zone.h. Thread: any; pure. */
#include "zone.h"

#include "calendar.h"

/* The offset at a time, and the next time at which it may change, or INT64_MAX. */
struct period {
    int32_t offset;
    int64_t until;
};

static int64_t
day_of_change(const struct zone_date *date, int64_t year)
{
    if (date->form == ZONE_WEEKDAY) {
        const int64_t first = calendar_first_day(year, date->month);
        const int32_t days = (date->day - calendar_weekday(first) + 7) % 7 + 7 * (date->week - 1);
        return first + days - (first + days < calendar_first_day(year, date->month + 1) ? 0 : 7);
    }
    if (date->form == ZONE_DAY_FROM_0) {
        return calendar_first_day(year, 1) + date->day;
    }
    enum { FIRST_OF_MARCH = 60 }; /* Julian days omit 29 February. */
    return date->day < FIRST_OF_MARCH ? calendar_first_day(year, 1) + date->day - 1
                                      : calendar_first_day(year, 3) + date->day - FIRST_OF_MARCH;
}

/* A change can fall into the year before or after its own, so this considers the neighbours. */
static struct period
yearly_period(const struct zone *zone, int64_t time)
{
    const int64_t middle = calendar_year(divide_down(time, ZONE_DAY));
    struct period period = {zone->offsets[0], INT64_MAX};
    int64_t latest = INT64_MIN;
    for (int64_t year = middle - 1; year <= middle + 1; year++) {
        for (int i = 0; i < 2; i++) {
            const struct zone_date *date = &zone->dates[i];
            const int64_t at =
                day_of_change(date, year) * ZONE_DAY + date->second - zone->offsets[i];
            if (at > time) {
                period.until = at < period.until ? at : period.until;
            } else if (at >= latest) {
                latest = at;
                period.offset = zone->offsets[1 - i];
            }
        }
    }
    return period;
}

static struct period
period_at(const struct zone *zone, int64_t time)
{
    const struct zone_transition *all = zone->transitions;
    uint32_t low = 0, high = zone->transitions_count;
    while (high - low > 1) {
        const uint32_t middle = (low + high) / 2;
        *(all[middle].at <= time ? &low : &high) = middle;
    }
    if (high < zone->transitions_count) {
        return (struct period){all[low].offset, all[high].at};
    }
    return zone->has_yearly_changes ? yearly_period(zone, time)
                                    : (struct period){all[low].offset, INT64_MAX};
}

int32_t
zone_offset_at(const struct zone *zone, int64_t time)
{
    return period_at(zone, time).offset;
}

int32_t
zone_offset_of_local(const struct zone *zone, int64_t local)
{
    struct period period = period_at(zone, local - ZONE_OFFSET_MAX);
    while (period.until <= local - period.offset) {
        const struct period next = period_at(zone, period.until);
        if (local - next.offset < period.until) {
            break; /* The clocks skip it. */
        }
        period = next;
    }
    return period.offset;
}

int64_t
zone_first_difference(const struct zone *a, const struct zone *b, int64_t from, int64_t until)
{
    while (from < until) {
        const struct period one = period_at(a, from), other = period_at(b, from);
        if (one.offset != other.offset) {
            return from;
        }
        from = one.until < other.until ? one.until : other.until;
    }
    return until;
}
