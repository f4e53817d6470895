/*
 * See calendar.h. Thread: any; pure.
 *
 * Months are counted from March of the year 0, so that a leap day is the last day of its year.
 */
#include "calendar.h"

enum {
    DAYS_BEFORE_1970 = 719468, /* Since the start of month 0. */
    CYCLE_MONTHS = 400 * 12,   /* The calendar repeats every 400 years. */
    CYCLE_DAYS = 146097,
    MONTHS_MAX = 600000 * 12, /* 64 bits of microseconds span fewer months. */
};

static int64_t
first_day_of_month(int64_t month)
{
    static const int64_t days_since_march[] = {0,   31,  61,  92,  122, 153,
                                               184, 214, 245, 275, 306, 337};
    const int64_t year = divide_down(month, 12);
    const int64_t leap_days =
        divide_down(year, 4) - divide_down(year, 100) + divide_down(year, 400);
    return year * 365 + leap_days + days_since_march[month - year * 12] - DAYS_BEFORE_1970;
}

static int64_t
month_of_day(int64_t day)
{
    /* The average length of a month gives an estimate that is wrong by at most one. */
    const int64_t month = divide_down((day + DAYS_BEFORE_1970) * CYCLE_MONTHS, CYCLE_DAYS);
    if (day < first_day_of_month(month)) {
        return month - 1;
    }
    return day < first_day_of_month(month + 1) ? month : month + 1;
}

int64_t
calendar_year(int64_t day)
{
    return divide_down(month_of_day(day) + 2, 12);
}

int64_t
calendar_first_day(int64_t year, int32_t month)
{
    return first_day_of_month(year * 12 + month - 3);
}

bool
calendar_add_months(int64_t us, int64_t months, int64_t *us_out)
{
    if (months < -MONTHS_MAX || months > MONTHS_MAX) {
        return false;
    }
    const int64_t day = divide_down(us, DAY_US), month = month_of_day(day);
    const int64_t same_day = first_day_of_month(month + months) + day - first_day_of_month(month);
    const int64_t last_day = first_day_of_month(month + months + 1) - 1;
    int64_t new_day = same_day < last_day ? same_day : last_day;
    int64_t time_of_day = (us % DAY_US + DAY_US) % DAY_US;
    /* The earliest day begins before INT64_MIN, so a time before 1970 is counted back from the end
     * of its day. */
    if (new_day < 0) {
        new_day++;
        time_of_day -= DAY_US;
    }
    return !__builtin_mul_overflow(new_day, DAY_US, us_out) &&
           !__builtin_add_overflow(*us_out, time_of_day, us_out);
}
