/* See backup/rivals.h. Thread: any. */
#include "backup/rivals.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

#include "apply/entry.h"
#include "backup/ranges.h"
#include "common/arena.h"
#include "common/clock.h"
#include "common/moment.h"
#include "names.h"

enum {
    SECOND_US = 1000000,
    /* Allows for the clocks of two backup hosts. No restore and first backup are faster. */
    SKEW_US = 2 * SECOND_US,
    FUTURE_US = 600 * SECOND_US,
};

/* -- Times ------------------------------------------------------------------------------------- */

static int64_t
later_of(int64_t one, int64_t other)
{
    return one > other ? one : other;
}

/* Returns the end of the second in which the backup host named the file, or 0 for a custom name. */
static int64_t
creation_time(const struct series_state *state)
{
    uint64_t created_s, seq;
    name_read_archive(state->name, &created_s, &seq);
    return created_s != 0 ? (int64_t)(created_s + 1) * SECOND_US : 0;
}

/* Returns 0 if the epoch has no full backup. */
static int64_t
find_beginning(const struct series *series, uint64_t epoch)
{
    for (uint32_t i = 0; i < series->states_count; i++) {
        const struct series_state *state = &series->states[i];
        if (state->manifest.epoch == epoch) {
            return later_of(state->manifest.at, creation_time(state));
        }
    }
    return 0;
}

/* Returns a time by which the backup host had written all files of the epoch. A copy that does not
 * preserve modification times only makes it later. */
static int64_t
find_last_copy(const struct series *series, uint64_t epoch)
{
    int64_t last = 0;
    for (uint32_t i = 0; i < series->states_count; i++) {
        const struct series_state *state = &series->states[i];
        int64_t created = creation_time(state);
        if (state->manifest.epoch == epoch) {
            last = later_of(last, created != 0 ? created : state->manifest.at);
        }
    }
    for (uint32_t i = series->segments_count; i-- > 0;) {
        char path[SERIES_PATH_MAX];
        struct stat found;
        series_path(series, series->segments[i].name, path);
        if (series->segments[i].epoch == epoch && stat(path, &found) == 0) {
            return later_of(last, ((int64_t)found.st_mtime + 1) * SECOND_US);
        }
    }
    return last;
}

/* -- Events ------------------------------------------------------------------------------------ */

struct tally {
    int64_t time;   /* Only later entries count. */
    uint64_t index; /* The last entry that was read. */
    uint64_t events;
    struct arena arena;
};

static bool
count_entry(void *context, const struct journal_entry *entry)
{
    struct tally *tally = context;
    struct entry_header header;
    struct cursor commands;
    struct command command;
    tally->index = entry->index;
    if (!entry_open(entry->bytes, &header, &commands) || header.time <= tally->time) {
        return true;
    }
    arena_reset(&tally->arena);
    while (commands.at < commands.end && entry_next(&commands, &tally->arena, &command)) {
        if (command.kind == COMMAND_GROUP) {
            tally->events += command.dry_run ? 0 : command.operations_count;
        } else {
            tally->events += command.kind == COMMAND_TIMER || command.kind == COMMAND_TAKE ||
                             command.kind == COMMAND_FORGET;
        }
    }
    return true;
}

/* Estimates the number of events of an epoch after `time`. Where the log has a gap, takes it from
 * the full backups around the gap. */
static uint64_t
count_events(const struct series *series, uint64_t epoch, int64_t time)
{
    char ignored[ARCHIVE_WHY_MAX];
    struct tally tally = {.time = time};
    uint64_t start_seq = 0;
    for (uint32_t i = 0; i < series->states_count; i++) {
        const struct manifest *start = &series->states[i].manifest;
        const struct manifest *next =
            i + 1 < series->states_count ? &series->states[i + 1].manifest : NULL;
        if (start->epoch != epoch || start->index <= tally.index ||
            (next != NULL && next->epoch == epoch && next->at <= time)) {
            continue;
        }
        start_seq = tally.index == 0 ? start->seq : start_seq;
        tally.events = start->seq - start_seq;
        tally.index = start->index;
        (void)series_walk(series, epoch, start->index + 1, count_entry, &tally, ignored);
    }
    arena_free(&tally.arena);
    return tally.events;
}

static bool
ends_epoch(const struct ranges *ranges, uint32_t at)
{
    return at + 1 == ranges->count || ranges->items[at + 1].epoch != ranges->items[at].epoch;
}

void
rivals_find(struct series *series, const struct series *home, uint64_t epoch, struct rivals *rivals)
{
    struct ranges ranges;
    *rivals = (struct rivals){.epoch = epoch, .began = find_beginning(home, epoch)};
    if (rivals->began == 0 || series->states_count == 0 ||
        series->states[0].manifest.epoch >= epoch) {
        return;
    }
    ranges_find(series, &ranges);
    rivals->items = mem_alloc(ranges.count * sizeof *rivals->items);
    for (uint32_t i = 0; i < ranges.count && ranges.items[i].epoch < epoch; i++) {
        const struct range *range = &ranges.items[i];
        int64_t limit = rivals->began + SKEW_US;
        /* An epoch that ends in the future was rewound after its clock had jumped. */
        if (ends_epoch(&ranges, i) && range->last_time > limit &&
            range->last_time < clock_wall_us() + FUTURE_US &&
            find_last_copy(series, range->epoch) > limit) {
            rivals->items[rivals->count++] =
                (struct rival){.epoch = range->epoch,
                               .until = range->last_time,
                               .events = count_events(series, range->epoch, rivals->began)};
        }
    }
    ranges_free(&ranges);
}

void
rivals_free(struct rivals *rivals)
{
    mem_free(rivals->items);
    *rivals = (struct rivals){0};
}

static void
print_rivals_in(struct series *series, const struct series *home, uint64_t epoch)
{
    struct rivals rivals;
    rivals_find(series, home, epoch, &rivals);
    for (uint32_t i = 0; i < rivals.count; i++) {
        const struct rival *rival = &rivals.items[i];
        (void)fprintf(
            stderr, "    after it began, epoch %" PRIu64 " wrote about %" PRIu64 " more event%s\n",
            rival->epoch, rival->events, rival->events == 1 ? "" : "s");
    }
    rivals_free(&rivals);
}

static void
print_epochs(struct series *home, struct series *const *all, size_t count)
{
    char from[MOMENT_TEXT_SIZE], until[MOMENT_TEXT_SIZE];
    struct ranges ranges;
    ranges_find(home, &ranges);
    for (uint32_t i = 0; i < ranges.count; i++) {
        const struct range *range = &ranges.items[i];
        if (!ends_epoch(&ranges, i)) {
            continue;
        }
        moment_to_text(find_beginning(home, range->epoch), from);
        moment_to_text(range->last_time, until);
        (void)fprintf(stderr,
                      "  epoch %" PRIu64 ": first full backup at %s, last write at %s%s%s\n",
                      range->epoch, from, until, count > 1 ? ", cluster id " : "",
                      count > 1 ? home->cluster_id : "");
        for (size_t at = 0; at < count; at++) {
            print_rivals_in(all[at], home, range->epoch);
        }
    }
    ranges_free(&ranges);
}

void
rivals_print(struct series *const *all, size_t count, const char *program)
{
    (void)fprintf(stderr,
                  "%s: two clusters have written to the backup of %s%s at the same time, such as "
                  "production and a staging copy. Each restore or recovery began a new epoch:\n",
                  program, all[0]->cluster_id, count > 1 ? " and its successors" : "");
    for (size_t i = 0; i < count; i++) {
        print_epochs(all[i], all, count);
    }
}
