/* Finds the saved states and the segments (files of log entries) in a backup directory.
 * See backup/series.h. Thread: any. */
#include "backup/series.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/directory.h"
#include "mark.h"
#include "names.h"

void
series_path(const struct series *series, const char *name, char out[SERIES_PATH_MAX])
{
    int size = snprintf(out, SERIES_PATH_MAX, "%s/%s", series->directory, name);
    QO_POST(size > 0 && (size_t)size < SERIES_PATH_MAX);
}

static bool
check_cluster(struct series *series, const char *cluster_id, char *why_out)
{
    if (series->cluster_id[0] == '\0') {
        (void)snprintf(series->cluster_id, sizeof series->cluster_id, "%s", cluster_id);
    }
    bool same = strcmp(series->cluster_id, cluster_id) == 0;
    if (!same) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "%.400s has backups of two clusters, %s and %s: give each a directory",
                       series->directory, series->cluster_id, cluster_id);
    }
    return same;
}

static void
add_damaged(struct series *series, const struct series_state *state, const char *why)
{
    series->damaged =
        mem_realloc(series->damaged, (series->damaged_count + 1) * sizeof *series->damaged);
    struct series_damaged *damaged = &series->damaged[series->damaged_count++];
    *damaged =
        (struct series_damaged){.epoch = state->manifest.epoch, .index = state->manifest.index};
    memcpy(damaged->name, state->name, sizeof damaged->name);
    (void)snprintf(damaged->why, sizeof damaged->why, "%s", why);
    name_read_archive(state->name, &damaged->created_s, &damaged->seq);
}

void
series_drop_state(struct series *series, uint32_t at, const char *why)
{
    QO_PRE(at < series->states_count);
    struct series_state *state = &series->states[at];
    add_damaged(series, state, why);
    manifest_free(&state->manifest);
    series->states_count--;
    memmove(state, state + 1, (series->states_count - at) * sizeof *state);
}

void
series_hide_epochs(struct series *series, uint64_t first, uint64_t last)
{
    uint32_t states = 0, segments = 0, damaged = 0;
    for (uint32_t i = 0; i < series->states_count; i++) {
        struct series_state *state = &series->states[i];
        if (state->manifest.epoch < first || state->manifest.epoch > last) {
            series->states[states++] = *state;
        } else {
            manifest_free(&state->manifest);
        }
    }
    for (uint32_t i = 0; i < series->segments_count; i++) {
        const struct series_segment *segment = &series->segments[i];
        if (segment->epoch < first || segment->epoch > last) {
            series->segments[segments++] = *segment;
        } else if (segment->fd >= 0) {
            (void)close(segment->fd);
        }
    }
    for (uint32_t i = 0; i < series->damaged_count; i++) {
        if (series->damaged[i].epoch < first || series->damaged[i].epoch > last) {
            series->damaged[damaged++] = series->damaged[i];
        }
    }
    series->states_count = states;
    series->segments_count = segments;
    series->damaged_count = damaged;
    if (series->epoch >= first && series->epoch <= last) {
        series->epoch = series->index = 0;
        series->time = 0;
    }
}

/* Adds the file to `states` if it is a saved state. Of a segment, only checks the cluster. */
static bool
add_state(struct series *series, const char *name, struct buf *states, char *why_out)
{
    char path[SERIES_PATH_MAX], why[ARCHIVE_WHY_MAX];
    struct stat found;
    struct series_segment segment;
    struct series_state state = {0};
    if (name_read_segment(name, &segment)) {
        return check_cluster(series, segment.cluster_id, why_out);
    }
    if (!name_is_archive(name)) {
        return true; /* Not a backup, or not complete yet. */
    }
    series_path(series, name, path);
    (void)snprintf(state.name, sizeof state.name, "%s", name);
    (void)snprintf(why, sizeof why, "%.400s is not a regular file", path);
    bool is_special = stat(path, &found) == 0 && !S_ISREG(found.st_mode);
    if (is_special || !archive_read(path, ARCHIVE_SKIM, NULL, &state.manifest, why)) {
        state.manifest = (struct manifest){0};
        if (lstat(path, &found) == 0 || errno != ENOENT) { /* It may just have been pruned. */
            add_damaged(series, &state, why);
        }
        return true;
    }
    buf_append(states, &state, sizeof state);
    return check_cluster(series, state.manifest.cluster_id, why_out);
}

/* Like add_state(), but also adds an omitted full backup, unless it has been fetched since. */
static bool
add_state_or_omitted(struct series *series, const char *name, struct buf *states, char *why_out)
{
    char path[SERIES_PATH_MAX], why[ARCHIVE_WHY_MAX];
    struct stat found;
    struct series_state state = {.is_omitted = true};
    if (!name_is_omitted(name)) {
        return add_state(series, name, states, why_out);
    }
    memcpy(state.name, name, strlen(name) - strlen(SERIES_OMITTED));
    series_path(series, state.name, path);
    if (lstat(path, &found) == 0) {
        return true;
    }
    (void)snprintf(why, sizeof why, "%.400s: its download has failed", path);
    series_path(series, name, path);
    if (!archive_read_manifest(path, &state.manifest)) {
        state.manifest = (struct manifest){0};
        add_damaged(series, &state, why);
        return true;
    }
    /* SERIES_FAILED is not longer than SERIES_OMITTED, so it fits. */
    memcpy(path + strlen(path) - strlen(SERIES_OMITTED), SERIES_FAILED, sizeof SERIES_FAILED);
    if (lstat(path, &found) == 0) {
        add_damaged(series, &state, why);
        manifest_free(&state.manifest);
        return true;
    }
    buf_append(states, &state, sizeof state);
    return check_cluster(series, state.manifest.cluster_id, why_out);
}

/* Adds the file to `segments` if it is a segment. */
static bool
add_segment(struct series *series, const char *name, struct buf *segments, char *why_out)
{
    struct series_segment segment;
    if (!name_read_segment(name, &segment)) {
        return true;
    }
    buf_append(segments, &segment, sizeof segment);
    return check_cluster(series, segment.cluster_id, why_out);
}

static int
compare_places(uint64_t epoch, uint64_t index, uint64_t other_epoch, uint64_t other_index)
{
    return epoch != other_epoch ? (epoch > other_epoch) - (epoch < other_epoch)
                                : (index > other_index) - (index < other_index);
}

static int
compare_states(const void *a, const void *b)
{
    const struct series_state *one = a, *other = b;
    int sign = compare_places(one->manifest.epoch, one->manifest.index, other->manifest.epoch,
                              other->manifest.index);
    /* The backups of an idle cluster differ only by the time in their names. */
    return sign != 0 ? sign : strcmp(one->name, other->name);
}

static int
compare_segments(const void *a, const void *b)
{
    const struct series_segment *one = a, *other = b;
    int sign = compare_places(one->epoch, one->first, other->epoch, other->first);
    /* Among twins, the longest sealed one comes first, then one that is already open. */
    return sign != 0 ? sign : compare_places(other->last, other->fd >= 0, one->last, one->fd >= 0);
}

static bool
is_twin(const struct series_segment *kept, const struct series_segment *segment)
{
    return kept->epoch == segment->epoch && kept->first == segment->first &&
           (segment->last == 0 || segment->last == kept->last);
}

/* Sorts the segments, drops twins, and opens the growing segment. */
static void
settle_segments(struct series *series, struct buf *found)
{
    struct series_segment *all = (struct series_segment *)(void *)found->data;
    uint32_t count = (uint32_t)(found->size / sizeof *all), kept = 0;
    if (count > 1) {
        qsort(all, count, sizeof *all, compare_segments);
    }
    for (uint32_t i = 0; i < count; i++) {
        char path[SERIES_PATH_MAX];
        bool is_dropped = kept > 0 && is_twin(&all[kept - 1], &all[i]);
        if (!is_dropped && all[i].last == 0 && all[i].fd < 0) {
            series_path(series, all[i].name, path);
            all[i].fd = i + 1 == count ? open(path, O_RDONLY | O_CLOEXEC) : -1;
            is_dropped = all[i].fd < 0 && access(path, F_OK) != 0 && errno == ENOENT;
        }
        if (!is_dropped) {
            all[kept++] = all[i];
        } else if (all[i].fd >= 0) {
            (void)close(all[i].fd);
        }
    }
    found->size = kept * sizeof *all;
    series->segments = all;
    series->segments_count = kept;
}

/* Calls `add` with each name in the directory, until one call fails. */
static bool
add_all(struct series *series, DIR *listing,
        bool (*add)(struct series *series, const char *name, struct buf *found, char *why_out),
        struct buf *found, char *why_out)
{
    int error;
    rewinddir(listing);
    for (const char *name; (name = directory_next(listing, &error)) != NULL;) {
        if (!add(series, name, found, why_out)) {
            return false;
        }
    }
    if (error != 0) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%.400s: it cannot be read: %s", series->directory,
                       strerror(error));
    }
    return error == 0;
}

static bool
open_series(const char *directory, bool has_omitted, struct series *series, char *why_out)
{
    struct buf states = {0}, segments = {0};
    *series = (struct series){0};
    (void)snprintf(series->directory, sizeof series->directory, "%s", directory);
    DIR *listing = opendir(directory);
    if (listing == NULL) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%.400s: it cannot be opened: %s", directory,
                       strerror(errno));
        return false;
    }
    bool right =
        add_all(series, listing, has_omitted ? add_state_or_omitted : add_state, &states, why_out);
    /* The first pass has found the cluster id, which is part of the mark's name. The segments are
     * listed after the mark is read. Otherwise `backup follow` could begin and mark a segment in
     * between, and its entries would seem to be lost. */
    right = right && mark_read(series, why_out);
    /* If a segment is sealed during a listing, that listing can miss both of its names. */
    for (int pass = 0; pass < 2 && right; pass++) {
        right = add_all(series, listing, add_segment, &segments, why_out);
        settle_segments(series, &segments);
    }
    (void)closedir(listing);
    series->states = (struct series_state *)(void *)states.data;
    series->states_count = (uint32_t)(states.size / sizeof *series->states);
    if (series->states_count > 1) {
        qsort(series->states, series->states_count, sizeof *series->states, compare_states);
    }
    if (!right) {
        series_close(series);
    }
    return right;
}

bool
series_open(const char *directory, struct series *series, char *why_out)
{
    return open_series(directory, false, series, why_out);
}

bool
series_open_with_omitted(const char *directory, struct series *series, char *why_out)
{
    return open_series(directory, true, series, why_out);
}

void
series_close(struct series *series)
{
    for (uint32_t i = 0; i < series->states_count; i++) {
        manifest_free(&series->states[i].manifest);
    }
    for (uint32_t i = 0; i < series->segments_count; i++) {
        if (series->segments[i].fd >= 0) {
            (void)close(series->segments[i].fd);
        }
    }
    mem_free(series->damaged);
    mem_free(series->states);
    mem_free(series->segments);
    *series = (struct series){0};
}

bool
series_check_epoch(const struct series *series, uint64_t epoch, int64_t time, char *why_out)
{
    for (uint32_t i = 0; i < series->segments_count; i++) {
        /* The number of an epoch is the time at which it began, in seconds (apply/cluster/level.c).
         */
        uint64_t later = series->segments[i].epoch;
        if (later > epoch && (time == 0 || later <= (uint64_t)time / 1000000)) {
            (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                           "%.400s has log entries of epoch %" PRIu64
                           ", but no full backup to apply them to: the cluster was restored or "
                           "recovered, and no backup was completed %s",
                           series->directory, later, time == 0 ? "since" : "before that time");
            return false;
        }
    }
    return true;
}

static uint64_t
closer_epoch(uint64_t epoch, uint64_t next, uint64_t other)
{
    return other > epoch && (next == 0 || other < next) ? other : next;
}

uint64_t
series_next_epoch(const struct series *series, uint64_t epoch)
{
    uint64_t next = 0;
    for (uint32_t i = 0; i < series->states_count; i++) {
        next = closer_epoch(epoch, next, series->states[i].manifest.epoch);
    }
    for (uint32_t i = 0; i < series->segments_count; i++) {
        next = closer_epoch(epoch, next, series->segments[i].epoch);
    }
    return next;
}

uint64_t
series_log_size(const struct series *series)
{
    uint64_t size = 0;
    for (uint32_t i = 0; i < series->segments_count; i++) {
        char path[SERIES_PATH_MAX];
        struct stat found;
        series_path(series, series->segments[i].name, path);
        size += stat(path, &found) == 0 ? (uint64_t)found.st_size : 0;
    }
    return size;
}
