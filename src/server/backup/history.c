/* See history.h. Thread: main. */
#include "history.h"

#include <inttypes.h>
#include <stdio.h>

#include "backup/rivals.h"
#include "backup/successor.h"

void
history_hide_staging(const struct history_choice *choice, struct series *series)
{
    for (uint32_t i = 0; i < choice->staging_count; i++) {
        series_hide_epochs(series, choice->staging[i], choice->staging[i]);
    }
}

static void
open_successors(const struct history_choice *choice, const struct series *series,
                struct successors *successors)
{
    *successors = (struct successors){0};
    if (choice->successors != NULL) {
        successors_open(series, 0, choice->successors, successors);
    }
}

/* A mistyped number would make a copy count as real. */
static bool
check_staging_exists(const struct history_choice *choice, const struct series *series,
                     char *why_out)
{
    struct successors successors;
    bool is_found = true;
    open_successors(choice, series, &successors);
    for (uint32_t i = 0; i < choice->staging_count && is_found; i++) {
        uint32_t epoch = choice->staging[i];
        is_found = series_next_epoch(series, epoch - 1) == epoch;
        for (size_t at = 0; at < successors.count; at++) {
            is_found = is_found || series_next_epoch(&successors.items[at], epoch - 1) == epoch;
        }
        if (!is_found) {
            (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                           "--staging-epochs: %.400s has no epoch %" PRIu32
                           "; `quorderctl backup verify` lists its epochs",
                           series->directory, epoch);
        }
    }
    successors_close(&successors);
    return is_found;
}

bool
history_open(const struct history_choice *choice, const char *directory, struct series *series,
             char *why_out)
{
    if (!series_open_with_omitted(directory, series, why_out) ||
        !check_staging_exists(choice, series, why_out)) {
        return false;
    }
    history_hide_staging(choice, series);
    if (choice->epoch == 0) {
        return true;
    }
    series_hide_epochs(series, (uint64_t)choice->epoch + 1, UINT64_MAX);
    if (series->states_count > 0 &&
        series->states[series->states_count - 1].manifest.epoch == choice->epoch) {
        return true;
    }
    (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                   "--epoch: %.400s has no usable full backup of epoch %" PRIu32
                   "; `quorderctl backup verify` lists its epochs",
                   series->directory, choice->epoch);
    return false;
}

/* Reports whether an epoch of `series` ran alongside a newer one of `home`. Unless `epoch` is 0, it
 * must be one of the two. */
static bool
has_conflict(struct series *series, const struct series *home, uint64_t epoch)
{
    bool is_found = false;
    for (uint64_t newer = 0; !is_found && (newer = series_next_epoch(home, newer)) != 0;) {
        struct rivals rivals;
        rivals_find(series, home, newer, &rivals);
        for (uint32_t i = 0; i < rivals.count; i++) {
            is_found = is_found || epoch == 0 || epoch == newer || epoch == rivals.items[i].epoch;
        }
        rivals_free(&rivals);
    }
    return is_found;
}

/* Prints the epochs of all directories if any two overlap. Returns whether they do. */
static bool
print_overlaps(const struct history_choice *choice, struct series *own)
{
    struct successors successors;
    bool is_found = false;
    open_successors(choice, own, &successors);
    const size_t count = successors.count + 1;
    struct series **all = mem_alloc(count * sizeof(struct series *));
    for (size_t i = 0; i < count; i++) {
        all[i] = i == 0 ? own : &successors.items[i - 1];
        history_hide_staging(choice, all[i]);
    }
    for (size_t i = 0; i < count; i++) {
        for (size_t home = 0; home < count; home++) {
            is_found = is_found || has_conflict(all[i], all[home], 0);
        }
    }
    if (is_found) {
        rivals_print(all, count, "quorderd");
    }
    mem_free(all);
    successors_close(&successors);
    return is_found;
}

static const char *
find_problem(const struct history_choice *choice, struct series *all, uint64_t start,
             bool is_closed)
{
    const bool is_contested = has_conflict(all, all, start);
    if (choice->epoch != 0 && choice->epoch != start) {
        return "--until is not in that --epoch: omit --epoch, or name the epoch that has this "
               "point";
    }
    if (is_closed && choice->epoch != 0 && !is_contested && series_next_epoch(all, start) != 0) {
        return "no other epoch overlaps that --epoch. If the later ones are staging copies, name "
               "them with --staging-epochs. To rewind the real cluster, use --until without "
               "--epoch";
    }
    const bool is_undecided =
        (is_contested && choice->epoch == 0) || (is_closed && !choice->accepts_overlap);
    if (is_undecided && print_overlaps(choice, all)) {
        return HISTORY_NEEDS_CHOICE
            " Name the epochs of all staging copies with `--staging-epochs EPOCH,...`, "
            "to ignore their orders, erasures and revocations. If a real cluster ran on after it "
            "was replaced, add `--accept overlap`. If the point to restore is then in one of two "
            "overlapping epochs, also name that one with `--epoch EPOCH`";
    }
    return NULL;
}

bool
history_check(const struct history_choice *choice, const char *directory, uint64_t start,
              bool is_closed, char *why_out)
{
    struct series all; /* Unlike the restore's own series, it has the epochs after --epoch. */
    if (!series_open_with_omitted(directory, &all, why_out)) {
        return false;
    }
    history_hide_staging(choice, &all);
    const char *problem = find_problem(choice, &all, start, is_closed);
    series_close(&all);
    if (problem != NULL) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%s", problem);
    }
    return problem == NULL;
}
