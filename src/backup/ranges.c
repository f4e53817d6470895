/* See backup/ranges.h. Thread: any. */
#include "backup/ranges.h"

/* Reports whether the segment begins too late to continue the range. */
static bool
is_beyond(const struct series_segment *segment, const struct range *range)
{
    return segment->epoch > range->epoch ||
           (segment->epoch == range->epoch && segment->first > range->last + 1);
}

/* Extends the range with the segments from `at` on. Returns the first segment beyond it. */
static uint32_t
extend_range(struct series *series, uint32_t at, struct range *range)
{
    char ignored[ARCHIVE_WHY_MAX];
    for (; at < series->segments_count && !is_beyond(&series->segments[at], range); at++) {
        const struct series_segment *segment = &series->segments[at];
        const struct series_contents *contents = &segment->contents;
        if (segment->epoch != range->epoch) {
            continue;
        }
        if (segment->last == 0 && !contents->is_read) {
            (void)series_check_segment(series, at, ignored);
        }
        if (contents->next > range->last + 1) {
            range->last = contents->next - 1;
            range->term = contents->term;
            range->last_time =
                contents->time > range->last_time ? contents->time : range->last_time;
        }
    }
    return at;
}

/* Reads the segments before `end` backwards, until it has the time of the range's last command.
 * Returns false if all of these had been read before. */
static bool
read_tail(struct series *series, uint32_t begin, uint32_t end, const struct range *range)
{
    char ignored[ARCHIVE_WHY_MAX];
    bool has_read = false, has_last = false;
    for (uint32_t at = end; at > begin; at--) {
        const struct series_contents *contents = &series->segments[at - 1].contents;
        if (series->segments[at - 1].epoch != range->epoch || contents->next <= range->first + 1) {
            continue;
        }
        has_last = has_last || contents->next == range->last + 1;
        if (!contents->is_read) {
            (void)series_check_segment(series, at - 1, ignored);
            has_read = true;
        }
        if (has_last && contents->time != 0) {
            break;
        }
    }
    return has_read;
}

/* Returns the range that starts with a full backup, and advances `*at` past its segments. */
static struct range
find_range(struct series *series, const struct manifest *start, uint32_t *at)
{
    struct range range;
    uint32_t begin = *at;
    do {
        range = (struct range){.epoch = start->epoch,
                               .first = start->index,
                               .last = start->index,
                               .term = start->term,
                               .first_time = start->at,
                               .last_time = start->at};
        *at = extend_range(series, begin, &range);
    } while (read_tail(series, begin, *at, &range));

    bool has_mark = series->epoch == range.epoch;
    range.is_cut = has_mark && series->index > range.last;
    range.end_time = has_mark && !range.is_cut && series->time > range.last_time ? series->time
                                                                                 : range.last_time;
    for (uint32_t i = begin > 0 ? begin - 1 : 0; i <= *at && i < series->segments_count; i++) {
        const struct series_segment *segment = &series->segments[i];
        range.is_cut = range.is_cut ||
                       (segment->epoch == range.epoch && (i == *at || segment->last > range.last));
    }
    for (uint32_t i = 0; i < series->damaged_count; i++) {
        const struct series_damaged *damaged = &series->damaged[i];
        range.is_cut =
            range.is_cut || (damaged->epoch == range.epoch && damaged->index > range.last);
    }
    return range;
}

void
ranges_find(struct series *series, struct ranges *ranges)
{
    struct range *last = NULL;
    uint32_t at = 0;
    *ranges = (struct ranges){.items = mem_alloc((series->states_count + 1) * sizeof *last)};
    for (uint32_t i = 0; i < series->states_count; i++) {
        const struct manifest *manifest = &series->states[i].manifest;
        if (last != NULL && last->epoch == manifest->epoch) {
            if (manifest->index <= last->last) {
                continue;
            }
            last->is_cut = true;
        }
        last = &ranges->items[ranges->count++];
        *last = find_range(series, manifest, &at);
    }
}

void
ranges_free(struct ranges *ranges)
{
    mem_free(ranges->items);
    *ranges = (struct ranges){0};
}
