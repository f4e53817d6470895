/* See backup/scrub.h. Thread: one at a time. */
#include "backup/scrub.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/ranges.h"
#include "backup/sealed.h"
#include "common/directory.h"
#include "names.h"

#define SECOND_US INT64_C(1000000)
#define EXPIRY_INTERVAL_US (3600 * SECOND_US)
#define VERDICT_LIFETIME_US (86400 * SECOND_US)
#define DAMAGED_SUFFIX ".damaged"

/* The result of reading a file. */
struct verdict {
    uint64_t fingerprint;
    bool is_read, is_intact;
    bool has_damaged_table; /* It is the only defect of this full backup. */
    bool is_fresh;          /* The file was read in this round. */
    struct series_contents contents;
};

struct round {
    struct scrub *scrub;
    struct series series;
    size_t sorted;      /* The number of verdicts from earlier rounds. */
    int64_t horizon_us; /* Every later moment must stay restorable. */
};

static struct stat
stat_file(const struct series *series, const char *name)
{
    char path[SERIES_PATH_MAX];
    struct stat found;
    series_path(series, name, path);
    return stat(path, &found) == 0 ? found : (struct stat){0};
}

/* -- Checking ---------------------------------------------------------------------------------- */

static int
compare_verdicts(const void *a, const void *b)
{
    const struct verdict *one = a, *other = b;
    return (one->fingerprint > other->fingerprint) - (one->fingerprint < other->fingerprint);
}

/* Returns the verdict on a file, which is valid until the next call. If the file is new or has
 * changed, adds an empty verdict. */
static struct verdict *
find_verdict(struct round *round, const char *name)
{
    struct buf *verdicts = &round->scrub->verdicts;
    const struct stat found = stat_file(&round->series, name);
    const uint64_t facts[] = {hash_xxh64(bytes_text(name)), found.st_ino, (uint64_t)found.st_size,
                              (uint64_t)found.st_mtim.tv_sec, (uint64_t)found.st_mtim.tv_nsec};
    const struct verdict key = {.fingerprint = hash_xxh64(bytes_make(facts, sizeof facts))};
    (void)buf_reserve(verdicts, sizeof key);
    struct verdict *all = (struct verdict *)(void *)verdicts->data;
    size_t count = verdicts->size / sizeof key;
    struct verdict *known = bsearch(&key, all, round->sorted, sizeof key, compare_verdicts);
    /* Only full backups are looked up twice in a round. */
    for (size_t i = round->sorted; i < count && known == NULL && name_is_archive(name); i++) {
        known = all[i].fingerprint == key.fingerprint ? &all[i] : NULL;
    }
    if (known == NULL) {
        known = &all[count];
        *known = key;
        verdicts->size += sizeof key;
    }
    return known;
}

static void
sort_verdicts(struct round *round)
{
    struct scrub *scrub = round->scrub;
    if (llabs(scrub->now_us - scrub->verdicts_us) > VERDICT_LIFETIME_US) {
        scrub->verdicts_us = scrub->now_us;
        buf_clear(&scrub->verdicts);
    }
    struct verdict *all = (struct verdict *)(void *)scrub->verdicts.data;
    round->sorted = scrub->verdicts.size / sizeof *all;
    for (size_t i = 0; i < round->sorted; i++) {
        all[i].is_fresh = false;
    }
    if (round->sorted > 1) {
        qsort(all, round->sorted, sizeof *all, compare_verdicts);
    }
}

enum evidence { EVIDENCE_CACHED, EVIDENCE_FRESH };

/* Returns whether a full backup is intact, and uses and updates the verdicts. Like
 * series_check_state(), it drops a damaged one, except for the newest one with a damaged table. */
static bool
check_full_backup(struct round *round, uint32_t at, enum evidence evidence)
{
    char path[SERIES_PATH_MAX], why[ARCHIVE_WHY_MAX];
    struct manifest manifest = {0};
    struct series *series = &round->series;
    struct verdict *verdict = find_verdict(round, series->states[at].name);
    series_path(series, series->states[at].name, path);
    (void)snprintf(why, sizeof why, "%.700s is damaged", path);
    if (!verdict->is_read ||
        (evidence == EVIDENCE_FRESH && verdict->is_intact && !verdict->is_fresh)) {
        verdict->is_intact = archive_read(path, ARCHIVE_READ, NULL, &manifest, why);
        verdict->has_damaged_table = strstr(why, ARCHIVE_DAMAGED_TABLE) != NULL;
        verdict->is_read = verdict->is_fresh = true;
        manifest_free(&manifest);
    }
    if (verdict->has_damaged_table && at + 1 == series->states_count) {
        (void)snprintf(round->scrub->result.why, ARCHIVE_WHY_MAX,
                       "a table in %.700s " ARCHIVE_DAMAGED_TABLE
                       ", so the last intact full backup and all later log files are kept",
                       path);
    } else if (!verdict->is_intact) {
        series_drop_state(series, at, why);
    }
    return verdict->is_intact;
}

/* A damaged full backup must not count as intact again once it is no longer the newest. */
static void
drop_known_damage(struct round *round)
{
    for (uint32_t at = round->series.states_count; at-- > 0;) {
        if (find_verdict(round, round->series.states[at].name)->is_read) {
            (void)check_full_backup(round, at, EVIDENCE_CACHED);
        }
    }
}

/* Checks the newest intact full backup and the log after it. */
static void
check_latest(struct round *round)
{
    struct series *series = &round->series;
    struct scrub_result *result = &round->scrub->result;
    for (uint32_t count = series->states_count; count > 0 && count == series->states_count;
         count--) {
        (void)check_full_backup(round, count - 1, EVIDENCE_CACHED); /* It may drop the backup. */
    }
    if (series->states_count == 0) {
        return;
    }
    const struct series_state *newest = &series->states[series->states_count - 1];
    const struct stat found = stat_file(series, newest->name);
    result->state_index = newest->manifest.index;
    result->state_time = newest->manifest.at;
    result->state_bytes = (uint64_t)found.st_size;
    result->state_written_us = found.st_mtime * SECOND_US;
    for (uint32_t i = 0; i < series->segments_count; i++) {
        struct series_segment *segment = &series->segments[i];
        if (segment->epoch != newest->manifest.epoch || segment->last <= result->state_index) {
            continue;
        }
        struct verdict *verdict = find_verdict(round, segment->name);
        if (!verdict->is_read) {
            verdict->is_intact = series_check_segment(series, i, result->why);
            verdict->is_read = true;
            verdict->contents = segment->contents;
        }
        segment->contents = verdict->contents;
        result->log_bytes += (uint64_t)stat_file(series, segment->name).st_size;
    }
}

/* Returns whether sealed segments lead from the newest full backup to the growing segment. An
 * abandoned segment does not count, because it never gets off-site. */
static bool
is_log_sealed(const struct round *round)
{
    const struct scrub *scrub = round->scrub;
    uint64_t next = scrub->result.state_index + 1;
    for (uint32_t i = 0; i < round->series.segments_count; i++) {
        const struct series_segment *segment = &round->series.segments[i];
        if (segment->epoch == scrub->epoch && segment->last != 0 && segment->first <= next &&
            segment->contents.next > next) {
            next = segment->contents.next;
        }
    }
    return next >= scrub->first;
}

/* -- Pruning ----------------------------------------------------------------------------------- */

static void
prune_file(struct round *round, const char *name)
{
    char path[SERIES_PATH_MAX];
    series_path(&round->series, name, path);
    /* The original goes first, so that sealed_link() cannot link it again. */
    bool is_deleted = unlink(path) == 0;
    if (is_deleted) {
        round->scrub->on_deleted(path);
    }
    if ((!is_deleted && errno != ENOENT) || !sealed_unlink(&round->series, name)) {
        (void)snprintf(round->scrub->result.why, ARCHIVE_WHY_MAX, "cannot remove %.400s: %s", path,
                       strerror(errno));
    }
}

static bool
is_superseded(const struct round *round, const struct series_segment *segment, uint64_t epoch,
              uint64_t index)
{
    const struct scrub *scrub = round->scrub;
    if (segment->epoch != epoch || segment->last != 0) {
        return segment->epoch == epoch && segment->last <= index;
    }
    bool is_abandoned = epoch < scrub->epoch || segment->first < scrub->first;
    return is_abandoned && (index == UINT64_MAX ||
                            (segment->contents.is_read && segment->contents.next <= index + 1));
}

/* Removes an epoch's full backups before `states[end]`, and its log up to `index`. */
static void
prune_files(struct round *round, uint64_t epoch, uint32_t end, uint64_t index)
{
    const struct series *series = &round->series;
    for (uint32_t i = 0; i < end; i++) {
        if (series->states[i].manifest.epoch == epoch) {
            prune_file(round, series->states[i].name);
        }
    }
    for (uint32_t i = 0; i < series->segments_count; i++) {
        const struct series_segment *segment = &series->segments[i];
        char name[SERIES_NAME_MAX + 1];
        if (is_superseded(round, segment, epoch, index)) {
            name_write(segment->cluster_id, epoch, segment->first, ".digests", name);
            prune_file(round, name);
            name_write(segment->cluster_id, epoch, segment->first, ".log", name); /* Its twin. */
            prune_file(round, name);
            prune_file(round, segment->name);
        }
    }
}

static bool
supersedes_files(const struct round *round, uint32_t at)
{
    const struct series *series = &round->series;
    const struct manifest *base = &series->states[at].manifest;
    bool found = at > 0 && series->states[at - 1].manifest.epoch == base->epoch;
    for (uint32_t i = 0; i < series->segments_count && !found; i++) {
        found = is_superseded(round, &series->segments[i], base->epoch, base->index);
    }
    return found;
}

/* Finds the oldest full backup of an epoch that must stay, and removes the files before it. */
static void
prune_within(struct round *round, uint64_t epoch)
{
    const struct series *series = &round->series;
    uint64_t count = round->scrub->count, intact = 0;
    for (uint32_t at = series->states_count; at-- > 0;) {
        const struct manifest *manifest = &series->states[at].manifest;
        if (manifest->epoch != epoch || (count == 0 && manifest->at > round->horizon_us)) {
            continue;
        }
        if (intact + at + 1 < count) {
            return;
        }
        if (intact + 1 < count) {
            intact += check_full_backup(round, at, EVIDENCE_CACHED) ? 1 : 0;
        } else if (!supersedes_files(round, at)) {
            return;
        } else if (check_full_backup(round, at, EVIDENCE_FRESH)) {
            prune_files(round, epoch, at, manifest->index);
            return;
        }
    }
}

static bool
has_epoch_expired(const struct round *round, const struct ranges *ranges, uint64_t epoch)
{
    /* An epoch's number is its start in seconds. The old cluster may have run for longer. */
    int64_t end_us = (int64_t)(series_next_epoch(&round->series, epoch) + 1) * SECOND_US;
    for (uint32_t i = 0; i < ranges->count; i++) {
        const struct range *range = &ranges->items[i];
        end_us = range->epoch == epoch && range->end_time > end_us ? range->end_time : end_us;
    }
    return end_us <= round->horizon_us;
}

static void
prune_epochs(struct round *round, const struct ranges *ranges)
{
    struct scrub *scrub = round->scrub;
    const struct series *series = &round->series;
    for (uint64_t epoch = series_next_epoch(series, 0); epoch != 0 && epoch < scrub->epoch;
         epoch = series_next_epoch(series, epoch)) {
        const uint32_t count = series->states_count;
        if (scrub->result.is_restorable && has_epoch_expired(round, ranges, epoch) &&
            check_full_backup(round, count - 1, EVIDENCE_FRESH)) {
            prune_files(round, epoch, count, UINT64_MAX);
        } else if (series->states_count < count) { /* The newest one was dropped. */
            scrub->result.is_restorable = false;
            return;
        } else if (scrub->count == 0) {
            prune_within(round, epoch);
        }
    }
    prune_within(round, scrub->epoch);
}

/* -- Damaged files ----------------------------------------------------------------------------- */

/* Renames damaged full backups once they have a replacement, so that `verify` succeeds again. Only
 * reports files that may be intact, or may not be backups. */
static void
retire_damaged(struct round *round)
{
    struct scrub_result *result = &round->scrub->result;
    for (uint32_t i = 0; i < round->series.damaged_count; i++) {
        const struct series_damaged *damaged = &round->series.damaged[i];
        char path[SERIES_PATH_MAX], retired[SERIES_PATH_MAX + sizeof DAMAGED_SUFFIX];
        series_path(&round->series, damaged->name, path);
        (void)snprintf(retired, sizeof retired, "%s" DAMAGED_SUFFIX, path);
        memcpy(result->why, damaged->why, sizeof result->why);
        if ((damaged->created_s == 0 && damaged->epoch == 0) || access(path, R_OK) != 0 ||
            strstr(damaged->why, MANIFEST_TOO_NEW) != NULL) {
            continue;
        }
        if (round->scrub->has_replacement && result->is_restorable && rename(path, retired) == 0) {
            (void)sealed_unlink(&round->series, damaged->name);
        } else {
            result->has_damaged = true;
        }
    }
}

/* Removes old files that belong to no range, because they may contain erased data. */
static void
expire_leftovers(struct round *round)
{
    int error;
    DIR *listing = opendir(round->series.directory);
    if (listing == NULL) {
        return;
    }
    for (const char *name; (name = directory_next(listing, &error)) != NULL;) {
        if (!name_ends_with(name, ".tar" DAMAGED_SUFFIX)) {
            continue;
        }
        const struct stat found = stat_file(&round->series, name);
        if (sealed_is_expired(&found, round->horizon_us)) {
            prune_file(round, name);
        }
    }
    (void)closedir(listing);
    sealed_expire(&round->series, round->horizon_us, round->scrub->on_deleted);
}

void
scrub_run(struct scrub *scrub)
{
    struct round round = {.scrub = scrub, .horizon_us = scrub->now_us - scrub->period_us};
    struct scrub_result *result = &scrub->result;
    struct ranges ranges;
    *result = (struct scrub_result){0};
    result->is_listed = series_open(scrub->directory, &round.series, result->why);
    if (!result->is_listed) {
        return;
    }
    sort_verdicts(&round);
    drop_known_damage(&round);
    check_latest(&round);
    ranges_find(&round.series, &ranges);
    if (ranges.count > 0) {
        const struct range *last = &ranges.items[ranges.count - 1];
        result->is_restorable = last->epoch == scrub->epoch && is_log_sealed(&round);
    }
    if (!scrub->keeps_all) {
        prune_epochs(&round, &ranges);
    }
    retire_damaged(&round);
    if (!scrub->keeps_all && result->is_restorable &&
        llabs(scrub->now_us - scrub->expired_us) > EXPIRY_INTERVAL_US) {
        scrub->expired_us = scrub->now_us;
        expire_leftovers(&round);
    }
    ranges_free(&ranges);
    series_close(&round.series);
}

void
scrub_free(struct scrub *scrub)
{
    buf_free(&scrub->verdicts);
}
