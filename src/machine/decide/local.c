/* See local.h. Thread: any; pure. */
#include "local.h"

#include "calendar.h"
#include "zone.h"

#define SECOND_US INT64_C(1000000)

enum { CONVERSION_COST = 64, DAY_COST = 4 };

static bool
is_closed(const struct definition_calendar *calendar, int64_t day)
{
    if ((calendar->closed_weekdays >> calendar_weekday(day) & 1) != 0) {
        return true;
    }
    uint32_t low = 0, high = definition_holidays_count(calendar);
    while (low < high) {
        const uint32_t middle = (low + high) / 2;
        const int64_t holiday = definition_holiday(calendar, middle);
        if (holiday == day) {
            return true;
        }
        low = holiday < day ? middle + 1 : low;
        high = holiday < day ? high : middle;
    }
    return false;
}

/* Returns the number of days to the `open`th open day. With 0, `day` itself may be that day. */
static int32_t
count_days(const struct definition_calendar *calendar, int64_t day, int32_t open)
{
    const int32_t step = open < 0 ? -1 : 1;
    int32_t days = open == 0 ? -1 : 0;
    for (int32_t left = open == 0 ? 1 : open * step; left > 0;) {
        days += step;
        left -= !is_closed(calendar, day + days);
    }
    return days;
}

static bool
add_days(int64_t *local, int64_t days)
{
    int64_t us;
    return !__builtin_mul_overflow(days, DAY_US, &us) && !__builtin_add_overflow(*local, us, local);
}

static bool
change_local_time(enum expression_operation operation, int64_t n,
                  const struct definition_calendar *calendar, struct local_result *local)
{
    const int64_t day = divide_down(local->us, DAY_US);
    if (operation == EXPRESSION_ADD_DAYS) {
        return add_days(&local->us, n);
    }
    if (operation == EXPRESSION_ADD_LOCAL_MONTHS) {
        return calendar_add_months(local->us, n, &local->us);
    }
    if (operation == EXPRESSION_AT_TIME) {
        local->us = n;
        return add_days(&local->us, day);
    }
    QO_PRE(operation == EXPRESSION_ADD_OPEN_DAYS);
    if (n < -LOCAL_OPEN_DAYS_MAX || n > LOCAL_OPEN_DAYS_MAX) {
        return false;
    }
    const int32_t days = count_days(calendar, day, (int32_t)n);
    local->cost += (uint32_t)(days < 0 ? -days : days) * DAY_COST;
    return add_days(&local->us, days);
}

struct local_result
local_compute(enum expression_operation operation, int64_t us, int64_t n,
              const struct definition_calendar *calendar)
{
    struct local_result result = {.cost = CONVERSION_COST};
    const int32_t before = zone_offset_at(calendar->rules, divide_down(us, SECOND_US));
    if (!__builtin_add_overflow(us, before * SECOND_US, &result.us) &&
        change_local_time(operation, n, calendar, &result)) {
        const int32_t after =
            zone_offset_of_local(calendar->rules, divide_down(result.us, SECOND_US));
        result.fits = !__builtin_sub_overflow(result.us, after * SECOND_US, &result.us);
    }
    return result;
}
