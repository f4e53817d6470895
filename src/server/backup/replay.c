/* See replay.h. Thread: main. */
#include "replay.h"

#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/ranges.h"
#include "backup/successor.h"
#include "common/directory.h"
#include "common/progress.h"
#include "extract.h"
#include "lost/ancestry.h"
#include "lost/losses.h"
#include "lost/point.h"
#include "lost/policy.h"
#include "lost/report.h"
#include "store/closure.h"
#include "store/files.h"

enum {
    ENTRY_S_MAX = 120,       /* An entry that never finishes may be the reason for the restore. */
    LOST_ITEMS_MAX = 500000, /* For each list of the report. */
    PATH_BYTES = QO_PATH_MAX + 64,
};

struct replay {
    struct replay_job *job;
    struct series *series; /* The directory of the current epoch. */
    struct ranges ranges;
    json_t *report;
    struct losses losses;
    struct store *restored;
    /* The current epoch's last known policy, and the one with which it will be compared. */
    json_t *policy, *baseline;
    json_t *previous; /* The last policy of the previous epoch. */
    /* In an epoch before the restored one: the last event that was not lost, and the last one read.
     */
    uint64_t shared_seq, seq;
    /* In such an epoch: whether the restored history has forked from it, and after which event. */
    bool is_forked;
    struct ancestor fork;
    /* Everything up to this entry was read, or is reported as unread. */
    uint64_t epoch, index;
    int64_t time;
    char why[ARCHIVE_WHY_MAX]; /* Why the log does not continue there; "" if it just ends. */
    struct store *store;
    struct apply *apply;
    struct arena arena;
    struct progress progress;
    uint64_t executed; /* For `progress`. */
    /* If set, this is a dry run, which only lists the omitted full backups that it would load. */
    struct buf *omitted;
};

/* Returns false if an earlier attempt has crashed at this step. */
static bool
begin_step(struct replay *replay, struct replay_step step)
{
    struct replay_job *job = replay->job;
    for (uint32_t i = 0; i < job->attempt; i++) {
        const struct replay_step *fatal = &job->steps[i];
        if (fatal->epoch == step.epoch && fatal->index == step.index &&
            fatal->is_full_backup == step.is_full_backup) {
            (void)snprintf(replay->why, sizeof replay->why,
                           "the replay failed at %slog entry %" PRIu64,
                           step.is_full_backup ? "the full backup of " : "", step.index);
            return false;
        }
    }
    job->steps[job->attempt] = step;
    return true;
}

/* -- The log ----------------------------------------------------------------------------------- */

static bool
replay_entry(void *context, const struct journal_entry *entry)
{
    struct replay *replay = context;
    struct apply_results results;
    if (!begin_step(replay, (struct replay_step){.epoch = replay->epoch, .index = entry->index})) {
        return false;
    }
    bool is_lost = entry->index >= replay->index; /* The last restored one may be lost in part. */
    if (entry->bytes.data != NULL) {
        (void)alarm(ENTRY_S_MAX);
        arena_reset(&replay->arena);
        apply_execute(replay->apply, entry->index, entry->term, entry->bytes, &replay->arena,
                      &results);
        apply_commit(replay->apply);
        if (is_lost && store_applied(replay->store)->seq >= replay->shared_seq) {
            losses_note_entry(&replay->losses, replay->store, entry->bytes, &results,
                              &replay->arena);
        }
    }
    progress_set(&replay->progress, ++replay->executed);
    replay->index = is_lost ? entry->index : replay->index;
    return true;
}

static void
begin_progress(struct replay *replay, uint64_t index)
{
    replay->executed = 0;
    for (uint32_t i = 0; i < replay->ranges.count; i++) {
        const struct range *range = &replay->ranges.items[i];
        if (range->epoch == replay->epoch && range->first <= index && index < range->last) {
            progress_begin(&replay->progress, "Looking for later restrictions",
                           range->last - index);
        }
    }
}

/* Executes the log after `store` as far as possible, and closes the store. */
static void
replay_log(struct replay *replay, struct store *store)
{
    const struct applied_point *point = store_applied(store);
    const struct applied_point *restored = store_applied(replay->restored);
    replay->store = store;
    replay->apply =
        apply_open(store, &(struct apply_options){.cache_bytes = replay->job->cache_bytes});
    replay->why[0] = '\0';
    begin_progress(replay, point->index);
    (void)series_walk(replay->series, replay->epoch, point->index + 1, replay_entry, replay,
                      replay->why);
    (void)alarm(0);
    progress_end(&replay->progress);
    apply_close(replay->apply);
    replay->seq = point->seq;
    if (point->epoch != restored->epoch || point->index >= restored->index) {
        replay->time = point->time;
        json_decref(replay->policy);
        replay->policy = policy_read(store);
    }
    if (replay->epoch == restored->epoch) {
        point_note_later(replay->report, replay->restored, store);
    } else if (replay->epoch > restored->epoch) {
        json_decref(replay->baseline);
        replay->baseline = policy_baseline(replay->restored, store);
        policy_move_superseded(replay->restored, replay->previous, store, replay->report);
    } else if (!replay->is_forked) {
        struct store_view *view = store_view_begin(store);
        replay->is_forked = ancestry_find_fork(replay->losses.restored, view, &replay->fork);
        store_view_end(view);
    }
    store_remove_copy(store);
}

/* Takes the place of replay_log() in a dry run. */
static void
skip_log(struct replay *replay)
{
    for (uint32_t i = 0; i < replay->ranges.count; i++) {
        const struct range *range = &replay->ranges.items[i];
        if (range->epoch == replay->epoch && range->first <= replay->index &&
            replay->index < range->last) {
            replay->index = range->last;
        }
    }
}

/* -- Full backups ------------------------------------------------------------------------------ */

static struct store *
open_scratch_store(const struct replay_job *job, const char *directory)
{
    struct store_options options = job->options;
    options.directory = directory;
    options.renames = true; /* A later epoch may have another cluster id. */
    return store_open(&options);
}

/* Frees the directory for the store on which the log is executed, and writes its path. */
static void
clear_copy(const struct replay_job *job, char path_out[PATH_BYTES])
{
    (void)snprintf(path_out, PATH_BYTES, "%s/" STORE_COPY, job->scratch);
    (void)tree_remove(path_out);
}

/* Returns NULL if the archive is damaged. A damaged table is accepted, because the replay keeps no
 * files, and fails if it reads the damage. */
static struct store *
load_full_backup(struct replay *replay, const char *archive)
{
    char directory[PATH_BYTES], database[PATH_BYTES + sizeof STORE_DATABASE];
    clear_copy(replay->job, directory);
    (void)snprintf(database, sizeof database, "%s/" STORE_DATABASE, directory);
    return extract_archive(archive, database, true, replay->why)
               ? open_scratch_store(replay->job, directory)
               : NULL;
}

static void
continue_restored(struct replay *replay)
{
    char path[PATH_BYTES];
    const struct replay_job *job = replay->job;
    if (replay->omitted != NULL) {
        skip_log(replay);
        return;
    }
    clear_copy(job, path);
    struct store *store = job->start[0] != '\0'
                              ? load_full_backup(replay, job->start)
                              : store_open_copy(replay->restored, job->options.cluster_id);
    if (store != NULL) {
        replay_log(replay, store);
    }
}

static void
end_epoch(struct replay *replay)
{
    policy_compare(replay->baseline, replay->policy, replay->report);
    json_decref(replay->baseline);
    replay->baseline = NULL;
    json_decref(replay->previous);
    replay->previous = json_incref(replay->policy);
}

/* The microsecond of the first definition identifies a cluster through all its ids. */
static bool
is_related(struct store *restored, struct store *other)
{
    const struct definition *own = registry_get(store_registry(restored), REGISTRY_PUBLISHED, 0);
    const struct definition *its = registry_get(store_registry(other), REGISTRY_PUBLISHED, 0);
    return own != NULL && its != NULL && own->at == its->at;
}

/* Returns true if the full backup cannot be loaded, because this is a dry run, or the restore is
 * going to fail for lack of an omitted one. */
static bool
skip_full_backup(struct replay *replay, const struct series_state *state, const char *archive)
{
    struct replay_job *job = replay->job;
    if (replay->omitted == NULL && !state->is_omitted && job->omitted[0] == '\0') {
        return false;
    }
    if (state->is_omitted && replay->omitted != NULL) {
        buf_format(replay->omitted, "%s\n", archive);
    } else if (state->is_omitted && job->omitted[0] == '\0') {
        (void)snprintf(job->omitted, sizeof job->omitted, "%s", archive);
    }
    replay->epoch = state->manifest.epoch;
    replay->index = state->manifest.index;
    skip_log(replay);
    return true;
}

static void
continue_from(struct replay *replay, const struct series_state *state)
{
    char archive[SERIES_PATH_MAX];
    const struct manifest *manifest = &state->manifest;
    bool is_new_epoch = manifest->epoch != replay->epoch;
    series_path(replay->series, state->name, archive);
    if (skip_full_backup(replay, state, archive)) {
        return;
    }
    struct store *store =
        begin_step(replay, (struct replay_step){manifest->epoch, manifest->index, true})
            ? load_full_backup(replay, archive)
            : NULL;
    if (store == NULL) {
        return;
    }
    if (strcmp(manifest->cluster_id, replay->job->options.cluster_id) != 0 &&
        !is_related(replay->restored, store)) {
        store_remove_copy(store);
        (void)snprintf(replay->why, sizeof replay->why, "cluster %s does not descend from this one",
                       manifest->cluster_id);
        return;
    }
    if (replay->index > 0) { /* An earlier epoch has no gap before its first full backup. */
        report_add_unread(replay->report, replay->time < manifest->at ? replay->time : 0,
                          manifest->at,
                          replay->why[0] != '\0' ? replay->why
                          : is_new_epoch         ? "the cluster was restored or recovered"
                                                 : "the backup has no log of this interval");
    }
    if (manifest->seq >= replay->shared_seq) {
        losses_note_store(&replay->losses, store);
    }
    if (is_new_epoch) {
        end_epoch(replay);
    }
    replay->epoch = manifest->epoch;
    replay->index = manifest->index;
    replay_log(replay, store);
}

static bool
is_ahead(const struct replay *replay, uint64_t epoch, uint64_t index)
{
    return epoch > replay->epoch || (epoch == replay->epoch && index > replay->index);
}

static void
check_damaged(struct replay *replay, const struct series *series)
{
    for (uint32_t i = 0; i < series->damaged_count; i++) {
        const struct series_damaged *damaged = &series->damaged[i];
        bool is_covered =
            damaged->epoch != 0
                ? !is_ahead(replay, damaged->epoch, damaged->index)
                : damaged->created_s != 0 && (int64_t)damaged->created_s < replay->time / 1000000;
        if (!is_covered) {
            report_add_unread(replay->report, replay->time, 0, damaged->why);
        }
    }
}

/* Only names the newer files next to a single full backup, because they may be unrelated. */
static void
check_neighbours(struct replay *replay)
{
    char path[SERIES_PATH_MAX], ignored[ARCHIVE_WHY_MAX];
    memcpy(path, replay->job->start, sizeof path);
    if (path[0] == '\0' || !series_open_with_omitted(dirname(path), replay->series, ignored)) {
        return;
    }
    ranges_find(replay->series, &replay->ranges);
    for (uint32_t i = 0; i < replay->ranges.count; i++) {
        if (is_ahead(replay, replay->ranges.items[i].epoch, replay->ranges.items[i].last)) {
            (void)snprintf(replay->why, sizeof replay->why,
                           "the backup's directory has newer files; to read them, restore from "
                           "the directory with `--until @%" PRIu64 "`",
                           replay->index);
        }
    }
}

static void
use_series(struct replay *replay, struct series *series)
{
    replay->series = series;
    ranges_free(&replay->ranges);
    ranges_find(series, &replay->ranges);
}

/* Continues from each full backup of the epoch that the log has not reached. */
static void
replay_epoch(struct replay *replay, uint64_t epoch)
{
    const struct series *series = replay->series;
    for (uint32_t i = 0; i < series->states_count; i++) {
        const struct manifest *manifest = &series->states[i].manifest;
        if (manifest->epoch == epoch && is_ahead(replay, epoch, manifest->index)) {
            continue_from(replay, &series->states[i]);
        }
    }
    if (replay->epoch != epoch && replay->why[0] == '\0') {
        (void)snprintf(replay->why, sizeof replay->why,
                       "epoch %" PRIu64 " of cluster %s has no usable full backup", epoch,
                       series->cluster_id);
    }
    if (replay->why[0] == '\0' && series->epoch == epoch && series->time > replay->time) {
        replay->time = series->time;
    }
}

static uint64_t
find_next_epoch(const struct series *own, const struct successors *successors, uint64_t epoch)
{
    uint64_t next = series_next_epoch(own, epoch);
    for (size_t i = 0; i < successors->count; i++) {
        uint64_t other = series_next_epoch(&successors->items[i], epoch);
        next = other != 0 && (next == 0 || other < next) ? other : next;
    }
    return next;
}

/* Goes by epoch and not by directory, because a cluster can return to an earlier id. */
static void
replay_directories(struct replay *replay, struct series *own)
{
    struct successors successors = {0};
    const struct history_choice *choice = &replay->job->choice;
    if (choice->successors != NULL) {
        successors_open(own, replay->epoch, choice->successors, &successors);
    }
    for (size_t i = 0; i <= successors.count; i++) {
        history_hide_staging(choice, i < successors.count ? &successors.items[i] : own);
    }
    use_series(replay, own);
    continue_restored(replay);
    replay_epoch(replay, replay->epoch);
    for (uint64_t done = replay->epoch, epoch;
         (epoch = find_next_epoch(own, &successors, done)) != 0; done = epoch) {
        for (size_t i = 0; i <= successors.count; i++) {
            struct series *series = i < successors.count ? &successors.items[i] : own;
            if (series_next_epoch(series, done) == epoch) {
                use_series(replay, series);
                replay_epoch(replay, epoch);
            }
        }
    }
    for (size_t i = 0; i <= successors.count; i++) {
        check_damaged(replay, i < successors.count ? &successors.items[i] : own);
    }
    successors_close(&successors);
}

static void
report_ignored_siblings(struct replay *replay, const struct series *own)
{
    char why[ARCHIVE_WHY_MAX];
    struct successors all;
    successors_open(own, store_applied(replay->restored)->epoch, NULL, &all);
    for (size_t i = 0; i < all.count; i++) {
        if (!successors_list_has(replay->job->choice.successors, all.items[i].cluster_id)) {
            (void)snprintf(why, sizeof why,
                           "cluster %s in %.400s has a later epoch, but is not in --successor",
                           all.items[i].cluster_id, all.items[i].directory);
            report_add_unread(replay->report, 0, 0, why);
        }
    }
    if (all.damage[0] != '\0') {
        report_add_unread(replay->report, 0, 0, all.damage);
    }
    successors_close(&all);
}

/* -- Earlier epochs ---------------------------------------------------------------------------- */

static void
report_unknown_epoch(json_t *report, uint64_t epoch, const char *problem)
{
    char why[128];
    (void)snprintf(why, sizeof why, "epoch %" PRIu64 " %s", epoch, problem);
    ancestry_add_unknown(report, why);
}

/* Replays an epoch from `*branch_inout`, where the restored history has left it, and keeps only its
 * erasures. If the histories have forked earlier, keeps nothing, moves the branch there, and
 * returns false. */
static bool
inherit_from(const struct replay *parent, struct series *series, struct ancestor *branch_inout)
{
    const struct ancestor branch = *branch_inout;
    struct replay replay = {.job = parent->job,
                            .restored = parent->restored,
                            .omitted = parent->omitted,
                            .report = report_new(),
                            .epoch = branch.epoch,
                            .shared_seq = branch.seq};
    losses_begin(&replay.losses, replay.restored, LOST_ITEMS_MAX);
    replay.losses.epoch = (uint32_t)branch.epoch;
    replay.losses.seq = branch.seq;
    use_series(&replay, series);
    for (uint32_t i = series->states_count; replay.index == 0 && i-- > 0;) {
        const struct manifest *manifest = &series->states[i].manifest;
        if (manifest->epoch == branch.epoch && manifest->seq <= branch.seq) {
            continue_from(&replay, &series->states[i]);
        }
    }
    bool has_start = replay.index > 0 || branch.seq == 0;
    replay_epoch(&replay, branch.epoch);
    check_damaged(&replay, series);
    losses_finish(&replay.losses, replay.report);
    bool is_branch = !replay.is_forked || replay.fork.seq >= branch.seq;
    if (is_branch) {
        ancestry_inherit(parent->report, replay.report, branch.at);
        if (!has_start || replay.index == 0 || replay.seq < branch.seq || replay.why[0] != '\0' ||
            json_array_size(json_object_get(replay.report, "unread")) > 0) {
            report_unknown_epoch(parent->report, branch.epoch, "could not be read completely");
        }
    } else {
        *branch_inout = (struct ancestor){branch.epoch, replay.fork.seq, replay.fork.at};
    }
    json_decref(replay.report);
    json_decref(replay.policy);
    ranges_free(&replay.ranges);
    arena_free(&replay.arena);
    return is_branch;
}

/* Only the first replay shows whether the cluster was reverted in this epoch. */
static void
inherit_epoch(const struct replay *parent, struct series *series, struct ancestor branch)
{
    while (!inherit_from(parent, series, &branch)) {
    }
}

/* Returns the directory that has an epoch, or NULL. */
static struct series *
find_series(struct series *own, const struct successors *siblings, uint64_t epoch)
{
    for (size_t i = 0; i <= siblings->count; i++) {
        struct series *series = i == 0 ? own : &siblings->items[i - 1];
        if (series_next_epoch(series, epoch - 1) == epoch) {
            return series;
        }
    }
    return NULL;
}

/* Visits each earlier epoch that the restored store or a directory knows. Returns false if there is
 * none. */
static bool
inherit_epochs(const struct replay *replay, struct series *own, const struct successors *siblings)
{
    for (uint64_t done = 0, epoch;; done = epoch) {
        const struct ancestor ancestor = ancestry_next(replay->restored, done);
        epoch = find_next_epoch(own, siblings, done);
        bool is_ancestor = ancestor.epoch != 0 && (epoch == 0 || ancestor.epoch <= epoch);
        epoch = is_ancestor ? ancestor.epoch : epoch;
        if (epoch == 0 || epoch >= store_applied(replay->restored)->epoch) {
            return done != 0;
        }
        struct series *series = find_series(own, siblings, epoch);
        if (series == NULL) {
            report_unknown_epoch(replay->report, epoch, "is not in this backup");
        } else if (is_ancestor || series == own) {
            inherit_epoch(replay, series,
                          is_ancestor ? ancestor : (struct ancestor){.epoch = epoch});
        } else {
            report_unknown_epoch(replay->report, epoch,
                                 "has another cluster id, and may be a clone");
        }
    }
}

static void
inherit_erasures(const struct replay *replay, struct series *own)
{
    struct successors siblings = {0};
    bool has_ancestry = ancestry_exists(replay->restored);
    if (has_ancestry && own->states_count > 0) {
        successors_open(own, 0, NULL, &siblings);
    }
    /* A crash in the last attempt would also lose the later restrictions. */
    bool is_read =
        replay->job->attempt + 1 < REPLAY_ATTEMPTS_MAX && inherit_epochs(replay, own, &siblings);
    if (has_ancestry && !is_read) {
        ancestry_add_unknown(replay->report, "the earlier epochs are missing or unreadable");
    }
    successors_close(&siblings);
}

/* -- The report -------------------------------------------------------------------------------- */

json_t *
replay_run(struct replay_job *job)
{
    struct series own = {0};
    struct replay replay = {.series = &own,
                            .job = job,
                            .report = report_new(),
                            .restored = open_scratch_store(job, job->scratch)};
    const struct applied_point *point = store_applied(replay.restored);
    replay.epoch = point->epoch;
    replay.index = point->index;
    replay.time = point->time;
    point_begin(replay.report, replay.restored);
    json_t *restored_policy = policy_read(replay.restored);
    replay.baseline = json_incref(restored_policy);
    replay.policy = json_incref(restored_policy);
    losses_begin(&replay.losses, replay.restored, LOST_ITEMS_MAX);
    if (store_closure(replay.restored).term != 0) {
        report_add_unread(replay.report, 0, replay.time,
                          "the backup is of a closed cluster, whose report was not applied");
    }
    if (job->backup[0] == '\0') {
        check_neighbours(&replay);
    } else if (series_open_with_omitted(job->backup, &own, replay.why)) {
        replay_directories(&replay, &own);
    }
    if (own.states_count > 0) {
        report_ignored_siblings(&replay, &own);
    }
    if (job->inherits) {
        inherit_erasures(&replay, job->backup[0] != '\0' ? &own : &(struct series){0});
    }
    ranges_free(&replay.ranges);
    series_close(&own);
    if (replay.why[0] != '\0') {
        report_add_unread(replay.report, replay.time, 0, replay.why);
    }
    end_epoch(&replay);
    policy_report_idle(restored_policy, replay.report);
    losses_finish(&replay.losses, replay.report);
    json_object_set_new(replay.report, "known_until", report_time(replay.time));
    json_decref(replay.policy);
    json_decref(replay.previous);
    json_decref(restored_policy);
    arena_free(&replay.arena);
    store_close(replay.restored);
    return replay.report;
}

void
replay_list_omitted(struct series *series, const struct manifest *start,
                    const struct history_choice *choice, struct store *store, struct buf *paths)
{
    struct replay_job job = {.choice = *choice};
    struct replay replay = {.job = &job,
                            .report = report_new(),
                            .restored = store,
                            .epoch = start->epoch,
                            .index = start->index,
                            .omitted = paths};
    replay_directories(&replay, series);
    if (store != NULL) {
        inherit_erasures(&replay, series);
    }
    ranges_free(&replay.ranges);
    json_decref(replay.report);
}
