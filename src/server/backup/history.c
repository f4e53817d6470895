/* See history.h. Thread: main. */
#include "history.h"

#include <inttypes.h>
#include <stdio.h>

#include "backup/rivals.h"

/* Prints the choices if a restore from `start` reads both `newer` and one of its rivals. */
static bool
report_conflict(struct series *series, uint64_t start, uint64_t selected, uint64_t newer)
{
    if (history_excludes(series, selected, newer)) {
        return false;
    }
    struct rivals rivals;
    bool is_found = false;
    rivals_find(series, newer, &rivals);
    for (uint32_t i = 0; i < rivals.count && !is_found; i++) {
        uint64_t older = rivals.items[i].epoch;
        /* The replay checks whether the selected epoch descends from `start`. */
        bool is_read = newer == selected ? older > start : newer == start || older >= start;
        is_found = is_read && !history_excludes(series, selected, older);
    }
    if (is_found) {
        rivals_print(&rivals, "quorderd");
    }
    rivals_free(&rivals);
    return is_found;
}

bool
history_check_single(const char *directory, uint64_t start, uint64_t selected,
                     bool reads_later_epochs, char *why_out)
{
    struct series all; /* history_select() has hidden epochs of the restore's own series. */
    if (!series_open_with_omitted(directory, &all, why_out)) {
        return false;
    }
    bool is_found = report_conflict(&all, start, selected, start);
    for (uint64_t later = start; (later = series_next_epoch(&all, later)) != 0;) {
        if (reads_later_epochs || (selected == 0 && history_excludes(&all, start, later))) {
            is_found = report_conflict(&all, start, selected, later) || is_found;
        }
    }
    bool is_unchecked = !reads_later_epochs && history_excludes(&all, start, selected);
    series_close(&all);
    if (is_found) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "nothing was restored: %s",
                       selected == 0
                           ? "add the --epoch of the real cluster or, if that is not listed, of "
                             "the one from which it was restored"
                           : "this --epoch does not choose between these two. If the real cluster "
                             "was restored from one of them, use that epoch. Otherwise move the "
                             "files with the copy's epoch away");
    } else if (is_unchecked) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "nothing was restored: this point belongs to epoch %" PRIu64
                       ", which ran alongside the --epoch. If it is a copy, move its files away. "
                       "Otherwise use it as --epoch",
                       start);
    }
    return !is_found && !is_unchecked;
}

/* Reports whether the epoch ran alongside an earlier or a later one. */
static bool
has_conflict(struct series *series, uint64_t epoch)
{
    struct rivals earlier;
    rivals_find(series, epoch, &earlier);
    bool has_earlier = earlier.count > 0;
    rivals_free(&earlier);
    for (uint64_t later = epoch; (later = series_next_epoch(series, later)) != 0;) {
        if (history_excludes(series, epoch, later)) {
            return true;
        }
    }
    return has_earlier;
}

bool
history_select(struct series *series, uint64_t epoch, bool reads_later_epochs, char *why_out)
{
    uint64_t next = series_next_epoch(series, epoch);
    if (reads_later_epochs && next != 0 && series_next_epoch(series, epoch - 1) == epoch &&
        !has_conflict(series, epoch)) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "epoch %" PRIu64 " began after the last write of epoch %" PRIu64
                       ", so its erasures may be real. If it continues your cluster, use --until "
                       "instead of --epoch. If it is a copy, move the files with its number out of "
                       "%.200s",
                       next, epoch, series->directory);
        return false;
    }
    for (uint64_t later = next; later != 0; later = series_next_epoch(series, later)) {
        if (history_excludes(series, epoch, later)) {
            (void)printf("Ignoring epoch %" PRIu64
                         " as a copy, with its erasures and revocations.\n",
                         later);
        }
    }
    series_hide_later_epochs(series, epoch);
    if (series->states_count > 0 &&
        series->states[series->states_count - 1].manifest.epoch == epoch) {
        return true;
    }
    (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                   "%.400s has no usable full backup of epoch %" PRIu64
                   "; `quorderctl backup verify` lists its epochs",
                   series->directory, epoch);
    return false;
}

bool
history_excludes(struct series *series, uint64_t selected, uint64_t later)
{
    struct rivals rivals = {0};
    bool is_excluded = false;
    if (selected != 0 && later > selected) {
        rivals_find(series, later, &rivals);
    }
    for (uint32_t i = 0; i < rivals.count; i++) {
        is_excluded = is_excluded || rivals.items[i].epoch == selected;
    }
    rivals_free(&rivals);
    return is_excluded;
}
