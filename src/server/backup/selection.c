/* See selection.h. Thread: main. */
#include "selection.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/assert.h"
#include "common/moment.h"

enum { SECOND_US = 1000000 };

bool
selection_is_too_late(const struct manifest *manifest, struct restore_until until)
{
    return (until.seq > 0 && manifest->seq > until.seq) ||
           (until.index > 0 && manifest->index > until.index) ||
           (until.time > 0 && manifest->at > until.time);
}

/* Finds the newest full backup that is not too late. */
static bool
find_start(struct selection *selection)
{
    for (uint32_t at = selection->series->states_count; at-- > 0;) {
        const struct manifest *manifest = &selection->series->states[at].manifest;
        if ((selection->below_epoch == 0 || manifest->epoch < selection->below_epoch) &&
            !selection_is_too_late(manifest, selection->wanted)) {
            selection->state = at;
            return true;
        }
    }
    return false;
}

/* Handles a requested time after the range's last entry. `next` is the next range, or NULL. */
static bool
limit_time(struct selection *selection, const struct range *next, char *why_out)
{
    char from[MOMENT_TEXT_SIZE], until[MOMENT_TEXT_SIZE];
    const struct range *range = &selection->range;
    const struct series *series = selection->series;
    int64_t time = selection->wanted.time;
    /* An ended epoch has lost its mark. After its last entry, the cluster was usually idle or down.
     */
    bool is_after_epoch = !range->is_cut && series->segments_count > 0 &&
                          (uint64_t)(time / SECOND_US) < series_next_epoch(series, range->epoch);
    if (time <= range->end_time || is_after_epoch) {
        selection->until.time = range->last_time;
        return true;
    }
    moment_to_text(range->end_time, from);
    if (next != NULL) {
        moment_to_text(next->first_time, until);
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "the backup has a gap from %s to %s: set --until to one of these times",
                       from, until);
    } else if (range->is_cut || series_next_epoch(series, range->epoch) != 0) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "files at the end of the backup are missing or damaged. `--until %s` "
                       "restores everything before that",
                       from);
    } else {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "the backup ends at %s: omit --until to restore all of it", from);
    }
    return false;
}

bool
selection_choose(struct selection *selection, char *why_out)
{
    struct series *series = selection->series;
    struct ranges ranges;
    if (!find_start(selection)) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%s%s%.900s",
                       series->states_count == 0
                           ? "there is no backup in that directory"
                           : "all backups in that directory are later than --until",
                       series->damaged_count > 0 ? ", apart from unusable files such as " : "",
                       series->damaged_count > 0 ? series->damaged[0].why : "");
        return false;
    }
    const struct manifest *start = &series->states[selection->state].manifest;
    uint32_t at = 0;
    ranges_find(series, &ranges);
    while (ranges.items[at].epoch != start->epoch || ranges.items[at].last < start->index) {
        at++;
        QO_ASSERT(at < ranges.count);
    }
    selection->range = ranges.items[at];
    selection->until = selection->wanted;
    bool is_covered =
        selection->wanted.time <= selection->range.last_time ||
        limit_time(selection, at + 1 < ranges.count ? &ranges.items[at + 1] : NULL, why_out);
    ranges_free(&ranges);
    return is_covered;
}

static bool
may_be_later(const struct selection *selection, const struct series_damaged *damaged, uint64_t seq)
{
    const struct range *range = &selection->range;
    uint64_t end_s = (uint64_t)(range->end_time / SECOND_US);
    if (damaged->epoch != 0) {
        return damaged->epoch > range->epoch ||
               (damaged->epoch == range->epoch && damaged->index > range->last);
    }
    if (damaged->created_s == 0) {
        return selection->series->epoch != range->epoch; /* Only the mark can confirm the end. */
    }
    /* A later file with a lower seq may belong to a new epoch. */
    return damaged->created_s > end_s ? damaged->seq != seq
                                      : damaged->created_s == end_s && damaged->seq > seq;
}

bool
selection_check(const struct selection *selection, const struct applied_point *point, char *why_out)
{
    char time[MOMENT_TEXT_SIZE];
    const struct restore_until *wanted = &selection->wanted;
    if (wanted->seq > 0 || wanted->index > 0 || wanted->time > 0) {
        return true;
    }
    for (uint32_t i = 0; i < selection->series->damaged_count; i++) {
        const struct series_damaged *damaged = &selection->series->damaged[i];
        if (may_be_later(selection, damaged, point->seq)) {
            moment_to_text(selection->range.last_time, time);
            (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                           "%.700s. It may have later writes than the other files, so look for an "
                           "intact copy. `--until %s` restores everything before that",
                           damaged->why, time);
            return false;
        }
    }
    return true;
}

bool
selection_is_past_epoch(const struct selection *selection, const struct applied_point *point)
{
    const struct range *range = &selection->range;
    /* If entries are missing, the number may belong to this epoch after all. */
    return !range->is_cut && point->time >= range->last_time &&
           (selection->wanted.seq > point->seq || selection->wanted.index > range->last);
}

bool
selection_may_be_ambiguous(const struct selection *selection)
{
    struct selection other = *selection;
    if ((other.wanted.seq == 0 && other.wanted.index == 0) || !find_start(&other)) {
        return false;
    }
    other.below_epoch = other.series->states[other.state].manifest.epoch;
    return find_start(&other);
}

bool
selection_retry(struct selection *selection, const struct applied_point *point)
{
    if (point->index == 0) {
        return !series_check_state(selection->series, selection->state);
    }
    if (!selection_is_past_epoch(selection, point)) {
        return false;
    }
    selection->below_epoch = selection->range.epoch;
    return find_start(selection);
}

void
selection_print(const struct selection *selection)
{
    char time[MOMENT_TEXT_SIZE];
    for (uint32_t i = 0; i < selection->series->damaged_count; i++) {
        (void)fprintf(stderr, "quorderd: warning: skipped %s.\n",
                      selection->series->damaged[i].why);
    }
    if (selection->wanted.time > selection->range.end_time) {
        moment_to_text(selection->range.end_time, time);
        (void)printf("The backup of that epoch ends at %s. If the cluster accepted writes between "
                     "then and --until, they are missing.\n",
                     time);
    }
}
