/* See read.h: `calendars`. Thread: any. */
#include <stdlib.h>

#include "common/moment.h"
#include "decide/calendar.h"
#include "read.h"

enum { CALENDAR_ZONE, CALENDAR_CLOSED, CALENDAR_WORDS };
static const struct vocabulary calendar_vocabulary = {"a calendar", {"zone", "closed"}};

/* Returns 0 for Sunday, or -1. */
static int32_t
find_weekday(const struct node *item)
{
    static const char *const weekdays[] = {"sun", "mon", "tue", "wed", "thu", "fri", "sat"};
    int32_t found = 6;
    while (found >= 0 && !bytes_equal(item->text, bytes_text(weekdays[found]))) {
        found--;
    }
    return found;
}

static bool
parse_holiday(const struct node *item, uint32_t *day_out)
{
    struct scan scan = {(const char *)item->text.data,
                        (const char *)item->text.data + item->text.size};
    struct moment_date date;
    int64_t us = 0;
    const bool valid = moment_read_date(&scan, &date) && scan.at == scan.end &&
                       moment_of_date(&date, &us) && us >= 0;
    *day_out = (uint32_t)(us / DAY_US);
    return valid;
}

static int
compare_days(const void *a, const void *b)
{
    const uint32_t one = *(const uint32_t *)a, other = *(const uint32_t *)b;
    return (one > other) - (one < other);
}

/* Two holidays may share a date, so a repeated one is no error. */
static struct bytes
encode_holidays(struct arena *arena, uint32_t *days, size_t count)
{
    uint8_t *encoded = arena_alloc(arena, (count + 1) * sizeof *days);
    size_t distinct = 0;
    qsort(days, count, sizeof *days, compare_days);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || days[i] != days[i - 1]) {
            put_le32(encoded + distinct++ * sizeof *days, days[i]);
        }
    }
    return bytes_make(encoded, distinct * sizeof *days);
}

static void
read_closed(struct draft *draft, struct pair closed, struct definition_calendar *calendar)
{
    if (closed.value->kind != NODE_LIST || closed.value->count > QO_CLOSED_DAYS_MAX) {
        (void)DRAFT_ERROR(draft, read_blame(closed),
                          "`closed` must be a list of at most %u days, such as [sun, 2027-12-25]",
                          QO_CLOSED_DAYS_MAX);
        return;
    }
    uint32_t *days = arena_alloc(draft->arena, (closed.value->count + 1) * sizeof *days);
    size_t count = 0;
    for (const struct node *item = closed.value->first; item != NULL; item = item->next) {
        const int32_t weekday = item->kind == NODE_TEXT ? find_weekday(item) : -1;
        if (weekday >= 0) {
            calendar->closed_weekdays |= (uint8_t)(1U << weekday);
        } else if (item->kind == NODE_TEXT && parse_holiday(item, &days[count])) {
            count++;
        } else {
            (void)DRAFT_ERROR(
                draft, item,
                "invalid day: write a date from 1970 on, such as 2027-12-25, or one of "
                "mon, tue, wed, thu, fri, sat and sun");
        }
    }
    if (calendar->closed_weekdays == CALENDAR_ALL_WEEKDAYS) {
        (void)DRAFT_ERROR(draft, closed.value, "every day of the week is closed: remove one");
    }
    calendar->holidays = encode_holidays(draft->arena, days, count);
}

static void
read_calendar(struct draft *draft, const struct draft_name *name,
              struct definition_calendar *calendar)
{
    struct pair pairs[CALENDAR_WORDS];
    *calendar = (struct definition_calendar){.name = name->name, .holidays = bytes_text("")};
    if (!read_is_map(draft, name, "a calendar", "{zone: Europe/Berlin, closed: [sat, sun]}")) {
        return;
    }
    words_read(draft, name->value, &calendar_vocabulary, CALENDAR_WORDS, pairs);
    if (words_need(draft, name->value, &calendar_vocabulary, pairs, CALENDAR_ZONE)) {
        const struct node *zone = pairs[CALENDAR_ZONE].value;
        calendar->zone = zone->text;
        if (zone->kind != NODE_TEXT || !definition_zone_valid(zone->text)) {
            (void)DRAFT_ERROR(draft, read_blame(pairs[CALENDAR_ZONE]),
                              "`zone` needs the name of a time zone, such as Europe/Berlin, "
                              "America/New_York or UTC");
        }
    }
    if (pairs[CALENDAR_CLOSED].key != NULL) {
        read_closed(draft, pairs[CALENDAR_CLOSED], calendar);
    }
}

void
read_calendars(struct draft *draft)
{
    struct definition *definition = &draft->definition;
    definition->calendars_count = draft->calendars.count;
    definition->calendars = mem_zalloc(draft->calendars.count * sizeof *definition->calendars);
    for (uint16_t i = 0; i < draft->calendars.count; i++) {
        const uint16_t index = draft->calendars.in_source[i];
        read_calendar(draft, &draft->calendars.sorted[index], &definition->calendars[index]);
    }
}
