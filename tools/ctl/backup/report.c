/* See report.h. Thread: main. */
#include "backup/report.h"

#include <stdio.h>

#include "backup/ranges.h"
#include "backup/rivals.h"
#include "common/moment.h"
#include "tools/json.h"

static json_t *
describe_range(const struct range *range, int64_t until)
{
    json_t *object = json_object();
    json_set(object, "epoch", json_integer((json_int_t)range->epoch));
    json_set(object, "from", json_integer(range->first_time));
    json_set(object, "until", json_integer(until));
    json_set(object, "first_index", json_integer((json_int_t)range->first));
    json_set(object, "last_index", json_integer((json_int_t)range->last));
    json_set(object, "last_term", json_integer((json_int_t)range->term));
    json_set(object, "last_time", json_integer(range->last_time));
    return object;
}

static json_t *
report_rivals(struct series *series)
{
    json_t *list = json_array();
    for (uint64_t epoch = 0; (epoch = series_next_epoch(series, epoch)) != 0;) {
        struct rivals rivals;
        rivals_find(series, series, epoch, &rivals);
        for (uint32_t i = 0; i < rivals.count; i++) {
            const struct rival *rival = &rivals.items[i];
            json_add(list,
                     json_pack("{s:I, s:I, s:I, s:I}", "epoch", (json_int_t)rival->epoch, "from",
                               (json_int_t)rivals.began, "until", (json_int_t)rival->until,
                               "events", (json_int_t)rival->events));
        }
        rivals_free(&rivals);
    }
    if (json_array_size(list) > 0) {
        rivals_print(&series, 1, "quorderctl");
    }
    return list;
}

void
backup_report_add(json_t *row, struct series *series)
{
    struct ranges ranges;
    json_t *restorable = json_array(), *gaps = json_array();
    ranges_find(series, &ranges);
    for (uint32_t i = 0; i < ranges.count; i++) {
        const struct range *range = &ranges.items[i];
        int64_t until = range->end_time;
        if (i + 1 < ranges.count) {
            /* If two epochs ran at the same time, a time selects the later one. */
            int64_t next = range[1].first_time;
            until = until >= next && next > range->first_time ? next - 1 : until;
            json_t *gap = json_object();
            json_set(gap, "from", json_integer(until));
            json_set(gap, "until", json_integer(next));
            json_set(gap, "new_epoch", json_boolean(range[1].epoch != range->epoch));
            json_add(gaps, gap);
        } else if (series->epoch == 0 && json_is_null(json_object_get(row, "time"))) {
            json_set(row, "time", json_integer(until)); /* An off-site copy has no mark. */
        }
        json_add(restorable, describe_range(range, until));
    }
    json_set(row, "ranges", restorable);
    json_set(row, "gaps", gaps);
    json_set(row, "overlaps", report_rivals(series));
    ranges_free(&ranges);
}

json_t *
backup_report_gaps(struct series *series)
{
    struct ranges ranges;
    json_t *warnings = json_array();
    ranges_find(series, &ranges);
    /* Without a log, the directory only collects the files of `backup create`. */
    for (uint32_t i = 0; series->segments_count > 0 && i + 1 < ranges.count; i++) {
        char from[MOMENT_TEXT_SIZE], until[MOMENT_TEXT_SIZE], text[ARCHIVE_WHY_MAX];
        if (!ranges.items[i].is_cut) {
            continue;
        }
        moment_to_text(ranges.items[i].end_time, from);
        moment_to_text(ranges.items[i + 1].first_time, until);
        (void)snprintf(text, sizeof text,
                       "no moment between %s and %s can be restored: a log file is missing, or "
                       "`backup follow` was not running",
                       from, until);
        fprintf(stderr, "quorderctl: warning: %s.\n", text);
        json_add(warnings, json_text(text));
    }
    ranges_free(&ranges);
    return warnings;
}

static long long
number_at(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static void
print_interval(const char *label, const json_t *object)
{
    char from[MOMENT_TEXT_SIZE], until[MOMENT_TEXT_SIZE];
    moment_to_text(number_at(object, "from"), from);
    moment_to_text(number_at(object, "until"), until);
    printf("%-11s %s to %s ", label, from, until);
}

void
backup_report_print(const json_t *row)
{
    char time[MOMENT_TEXT_SIZE];
    const json_t *ranges = json_object_get(row, "ranges"), *range = NULL;
    if (json_array_size(ranges) == 0) {
        return;
    }
    puts("");
    for (size_t i = 0; i < json_array_size(ranges); i++) {
        const json_t *gap = json_array_get(json_object_get(row, "gaps"), i);
        range = json_array_get(ranges, i);
        print_interval("Restorable:", range);
        printf("(epoch %lld, entries @%lld to @%lld)\n", number_at(range, "epoch"),
               number_at(range, "first_index"), number_at(range, "last_index"));
        if (gap != NULL) {
            print_interval("Gap:", gap);
            puts(json_is_true(json_object_get(gap, "new_epoch"))
                     ? "(the cluster was restored or recovered)"
                     : "(no log)");
        }
    }
    moment_to_text(number_at(range, "last_time"), time);
    printf("The backup of cluster %s ends with entry %lld of term %lld, in epoch %lld, written at "
           "%s.\n",
           json_string_value(json_object_get(row, "cluster_id")), number_at(range, "last_index"),
           number_at(range, "last_term"), number_at(range, "epoch"), time);
}
