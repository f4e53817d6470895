/* Decides whether the files of a backup can restore the point. See drill.h. Thread: main. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "backup/drill.h"
#include "backup/ranges.h"
#include "backup/report.h"
#include "backup/tip.h"
#include "common/moment.h"

/* `backup follow` takes a full backup in each period while the log grows (keep.c). A second period
 * allows for taking and uploading it. */
enum { LOG_PERIODS_MAX = 2 };

static const struct series_state *
newest_state(const struct series *series)
{
    return &series->states[series->states_count - 1];
}

static bool
check_identity(struct drill *drill, const struct series *series)
{
    if (series->states_count == 0) {
        return series->damaged_count > 0
                   ? drill_fail(drill, DRILL_DAMAGED, "%s", series->damaged[0].why)
                   : drill_fail(drill, DRILL_NO_BACKUP, "%s has no full backup", drill->source);
    }
    if (strcmp(series->cluster_id, drill->cluster_id) != 0) {
        return drill_fail(drill, DRILL_OTHER_CLUSTER,
                          "%s is a backup of cluster %s, but this is cluster %s", drill->source,
                          series->cluster_id, drill->cluster_id);
    }
    uint64_t lineage = newest_state(series)->manifest.lineage;
    if (lineage != 0 && lineage != drill->lineage) {
        return drill_fail(drill, DRILL_OTHER_CLUSTER,
                          "%s is a backup of another cluster with the id %s, which comes from a "
                          "different `quorderd init`",
                          drill->source, drill->cluster_id);
    }
    return true;
}

/* `end` is the range that a restore selects. */
static bool
check_epoch(struct drill *drill, const struct series *series, const struct range *end)
{
    uint64_t epoch = drill->point.epoch, later = series_next_epoch(series, epoch);
    if (later != 0) {
        return drill_fail(drill, DRILL_OTHER_CLUSTER,
                          "the backup has epoch %" PRIu64 ", which is newer than this cluster's "
                          "epoch %" PRIu64 ": a restored copy of the cluster, such as a staging "
                          "system, has written to %s. But " DRILL_REVERT_ADVICE,
                          later, epoch, drill->source);
    }
    return end->epoch == epoch ||
           drill_fail(drill, DRILL_BEHIND,
                      "%s has no full backup since the cluster was restored or recovered; check "
                      "the messages of `backup follow`",
                      drill->source);
}

/* The digests cannot show that the backup continues after the cluster's last entry, or why it ends
 * before the point. So they are the proof only if this finds nothing to compare. */
static bool
check_history(struct drill *drill, const struct series *series)
{
    struct tip tip;
    const char *sign = NULL;
    tip_read(&tip, series, drill->point.epoch);
    enum tip_verdict verdict = tip_compare(drill->ctl, &tip, &sign);
    if (verdict == TIP_LOST) {
        return drill_fail(
            drill, DRILL_OTHER_HISTORY,
            "the cluster has lost writes that the backup has: %s; " DRILL_REVERT_ADVICE, sign);
    }
    return verdict == TIP_PRESENT || verdict == TIP_UNKNOWN ||
           drill_fail(drill, DRILL_CLUSTER,
                      "the cluster has stopped responding, or was restored; run the drill again");
}

/* Reads the whole log, and the full backups from `states[first]` on. A restore would only warn of a
 * damaged one, and use an older one. */
static bool
check_files(struct drill *drill, struct series *series, uint32_t first)
{
    char why[ARCHIVE_WHY_MAX];
    for (uint32_t at = series->states_count; at-- > first;) {
        if (!series->states[at].is_omitted) {
            (void)series_check_state(series, at);
        }
    }
    if (series->damaged_count > 0) {
        return drill_fail(drill, DRILL_DAMAGED, "%s", series->damaged[0].why);
    }
    return series_verify(series, why) ||
           drill_fail(drill, series->has_two_histories ? DRILL_OTHER_HISTORY : DRILL_DAMAGED, "%s",
                      why);
}

static bool
fail_behind(struct drill *drill, const struct range *end)
{
    char time[MOMENT_TEXT_SIZE];
    moment_to_text(end->last_time, time);
    return drill_fail(drill, DRILL_BEHIND,
                      "the backup is behind: it ends with entry %" PRIu64 " of %s, but the cluster "
                      "has acknowledged entry %" PRIu64 "; check the messages of `backup follow`%s",
                      end->last, time, drill->point.index,
                      drill->is_remote ? " and its copy command" : "");
}

static bool
note_first_time(void *context, const struct journal_entry *entry)
{
    int64_t time = journal_time(entry);
    if (time != 0) {
        *(int64_t *)context = time;
    }
    return time == 0;
}

/* Measures the log after the full backup, not the age of that backup: an idle cluster needs no new
 * one, and both times are from the cluster's clock. */
static bool
check_full_backup_age(struct drill *drill, const struct series *series, const struct range *end)
{
    char ignored[ARCHIVE_WHY_MAX], time[MOMENT_TEXT_SIZE];
    const struct manifest *newest = &newest_state(series)->manifest;
    int64_t first_time = end->last_time;
    (void)series_walk(series, newest->epoch, newest->index + 1, note_first_time, &first_time,
                      ignored);
    moment_to_text(newest->at, time);
    int64_t span_us = end->last_time - first_time;
    if (span_us > LOG_PERIODS_MAX * drill->full_period_us) {
        drill_ask_period(drill);
    }
    int64_t span_max_us = LOG_PERIODS_MAX * drill->full_period_us;
    return span_us <= span_max_us ||
           drill_fail(drill, DRILL_OLD_FULL_BACKUP,
                      "full backups have stopped: the newest is of %s, and more than %g days of "
                      "log follow it; check the messages of `backup follow`",
                      time, (double)span_max_us / 86400e6);
}

/* Returns the position of the full backup from which a restore up to `until` starts, or
 * `states_count` if the last range has none. */
static uint32_t
find_start(const struct series *series, const struct range *end, uint64_t until)
{
    for (uint32_t at = series->states_count; until >= end->first && at-- > 0;) {
        if (series->states[at].manifest.index <= until) {
            return series->states[at].is_omitted ? series->states_count : at;
        }
    }
    return series->states_count;
}

/* `backup create` adds a record to the audit log, so without a log, a backup is never complete. It
 * passes if it has the cluster's last event. */
static bool
is_latest_full_backup(const struct drill *drill, const struct series *series)
{
    return !drill->is_remote && series->segments_count == 0 &&
           newest_state(series)->manifest.seq == drill->point.seq;
}

/* `latest` is a point from after the files were listed. */
static bool
examine_range(struct drill *drill, struct series *series, const struct range *end,
              const struct drill_point *latest, bool is_last)
{
    const uint32_t newest = series->states_count - 1;
    if (!check_epoch(drill, series, end) || !check_history(drill, series)) {
        return false;
    }
    drill->until = drill->point.index;
    uint32_t start = find_start(series, end, drill->until);
    if (start > newest) {
        /* A new full backup has replaced the files. If it is also after the latest point, only
         * Raft's own entries are in between, which do not change the digest. */
        uint64_t first = series->states[newest].manifest.index;
        drill->point = *latest;
        drill->until = latest->index > first ? latest->index : first;
        start = newest;
    }
    if (end->last < drill->until && is_latest_full_backup(drill, series)) {
        drill->until = end->last;
    } else if (end->last < drill->until) {
        return (!is_last || check_files(drill, series, newest)) && fail_behind(drill, end);
    }
    memcpy(drill->full_backup, series->states[start].name, sizeof drill->full_backup);
    return check_files(drill, series, start) && check_full_backup_age(drill, series, end);
}

static bool
examine_series(struct drill *drill, struct series *series, bool is_last)
{
    struct ranges ranges;
    struct drill_point latest;
    if (!check_identity(drill, series)) {
        return false;
    }
    ranges_find(series, &ranges);
    const struct range end = ranges.items[ranges.count - 1];
    ranges_free(&ranges);
    if (!drill_ask_point(drill, &latest)) {
        return false;
    }
    if (latest.epoch != drill->point.epoch) { /* The cluster was restored during the drill. */
        drill->point = latest;
    }
    return examine_range(drill, series, &end, &latest, is_last);
}

bool
drill_examine(struct drill *drill, bool is_last)
{
    char why[ARCHIVE_WHY_MAX];
    struct series series;
    if (!series_open_with_omitted(drill->directory, &series, why)) {
        return drill_fail(drill, DRILL_DAMAGED, "%s", why);
    }
    bool is_ready = examine_series(drill, &series, is_last);
    if (is_ready) {
        json_decref(drill->warnings); /* Those of an earlier attempt. */
        drill->warnings = backup_report_gaps(&series);
    }
    series_close(&series);
    return is_ready;
}
