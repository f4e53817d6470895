/* Finds and reads the saved states and the segments (files of log entries) in a backup directory.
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
#include "common/hash.h"
#include "mark.h"

void
series_path(const struct series *series, const char *name, char out[SERIES_PATH_MAX])
{
    int size = snprintf(out, SERIES_PATH_MAX, "%s/%s", series->directory, name);
    QO_POST(size > 0 && (size_t)size < SERIES_PATH_MAX);
}

/* -- Finding ----------------------------------------------------------------------------------- */

static bool
ends_with(const char *name, const char *end)
{
    size_t size = strlen(name), end_size = strlen(end);
    return size > end_size && strcmp(name + size - end_size, end) == 0;
}

/* Parses a decimal number at `at`, followed by `suffix`. Returns the position after the suffix, or
 * NULL if the string does not match. */
static const char *
read_name_number(const char *at, const char *suffix, uint64_t *number_out)
{
    char *end;
    errno = 0;
    *number_out = strtoull(at, &end, 10);
    bool right = end != at && errno == 0 && strncmp(end, suffix, strlen(suffix)) == 0;
    return right ? end + strlen(suffix) : NULL;
}

static bool
read_segment_name(const char *name, struct series_segment *segment)
{
    const char *dot = strchr(name, '.');
    size_t size = dot == NULL ? 0 : (size_t)(dot - name);
    *segment = (struct series_segment){0};
    if (size == 0 || size > QO_CLUSTER_ID_MAX) {
        return false;
    }
    memcpy(segment->cluster_id, name, size);
    (void)snprintf(segment->name, sizeof segment->name, "%s", name);
    const char *at = read_name_number(dot + 1, ".", &segment->epoch);
    if (at == NULL) {
        return false;
    }
    const char *closed = read_name_number(at, "-", &segment->first);
    const char *end = closed != NULL ? read_name_number(closed, ".log", &segment->last)
                                     : read_name_number(at, ".log", &segment->first);
    return end != NULL && *end == '\0';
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

/* Adds the file to `states` if it is a saved state. Of a segment, only checks the cluster. */
static bool
add_state(struct series *series, const char *name, struct buf *states, char *why_out)
{
    char path[SERIES_PATH_MAX];
    struct series_segment segment;
    struct series_state state = {0};
    if (read_segment_name(name, &segment)) {
        return check_cluster(series, segment.cluster_id, why_out);
    }
    if (name[0] == '.' || !ends_with(name, ".tar")) {
        return true; /* Not a backup, or not complete yet. */
    }
    series_path(series, name, path);
    (void)snprintf(state.name, sizeof state.name, "%s", name);
    if (!archive_read(path, ARCHIVE_SKIM, NULL, &state.manifest, why_out)) {
        return false;
    }
    buf_append(states, &state, sizeof state);
    return check_cluster(series, state.manifest.cluster_id, why_out);
}

/* Adds the file to `segments` if it is a segment. */
static bool
add_segment(struct series *series, const char *name, struct buf *segments, char *why_out)
{
    char path[SERIES_PATH_MAX];
    struct series_segment segment;
    if (!read_segment_name(name, &segment)) {
        return true;
    }
    series_path(series, name, path);
    segment.fd = segment.last == 0 ? open(path, O_RDONLY | O_CLOEXEC) : -1;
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
    const struct manifest *one = &((const struct series_state *)a)->manifest;
    const struct manifest *other = &((const struct series_state *)b)->manifest;
    return compare_places(one->epoch, one->index, other->epoch, other->index);
}

static int
compare_segments(const void *a, const void *b)
{
    const struct series_segment *one = a, *other = b;
    return compare_places(one->epoch, one->first, other->epoch, other->first);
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

bool
series_open(const char *directory, struct series *series, char *why_out)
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
    bool right = add_all(series, listing, add_state, &states, why_out);
    /* The first pass has found the cluster id, which is part of the mark's name. The segments are
     * listed after the mark is read. Otherwise `backup follow` could begin and mark a segment in
     * between, and its entries would seem to be lost. */
    right = right && mark_read(series, why_out);
    right = right && add_all(series, listing, add_segment, &segments, why_out);
    (void)closedir(listing);
    series->states = (struct series_state *)(void *)states.data;
    series->states_count = (uint32_t)(states.size / sizeof *series->states);
    series->segments = (struct series_segment *)(void *)segments.data;
    series->segments_count = (uint32_t)(segments.size / sizeof *series->segments);
    if (series->states_count > 1) {
        qsort(series->states, series->states_count, sizeof *series->states, compare_states);
    }
    if (series->segments_count > 1) {
        qsort(series->segments, series->segments_count, sizeof *series->segments, compare_segments);
    }
    if (!right) {
        series_close(series);
    }
    return right;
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
    mem_free(series->states);
    mem_free(series->segments);
    *series = (struct series){0};
}

/* -- Reading ----------------------------------------------------------------------------------- */

/* Reads a whole file into `out`. `opened_fd` is its descriptor if it is open already, or -1. */
static bool
read_series_file(const char *path, int opened_fd, struct buf *out, char *why_out)
{
    struct stat found;
    int fd = opened_fd >= 0 ? opened_fd : open(path, O_RDONLY | O_CLOEXEC);
    bool opened = fd >= 0 && fstat(fd, &found) == 0;
    size_t size = opened ? (size_t)found.st_size : 0;
    uint8_t *into = buf_reserve(out, size + 1);
    ssize_t more = opened ? 1 : -1;
    while (more > 0 && out->size < size) {
        more = pread(fd, into + out->size, size - out->size, (off_t)out->size);
        out->size += more > 0 ? (size_t)more : 0;
    }
    if (more < 0) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%.400s cannot be read: %s", path,
                       strerror(errno));
    }
    if (fd >= 0 && fd != opened_fd) {
        (void)close(fd);
    }
    QO_POST(out->size <= size);
    return more >= 0;
}

/* Returns the index of the last entry that the segment must contain, or 0 if it may be empty. */
static uint64_t
last_required(const struct series *series, const struct series_segment *segment)
{
    return segment->last != 0 ? segment->last : segment->epoch == series->epoch ? series->index : 0;
}

/* Calls `each` for the entries of the segment from index `*next_in_out` on, and advances that index
 * past them. Sets `*ends_out` if `each` returns false. */
static bool
walk_series_segment(const struct series *series, const struct series_segment *segment,
                    uint64_t *next_in_out, series_fn each, void *context, bool *ends_out,
                    char *why_out)
{
    char path[SERIES_PATH_MAX];
    struct buf bytes = {0};
    struct journal_entry entry;
    uint64_t next = segment->first;
    series_path(series, segment->name, path);
    bool right = read_series_file(path, segment->fd, &bytes, why_out);
    struct cursor cursor = cursor_of(buf_bytes(&bytes));
    QO_PRE(!*ends_out);
    while (right && !*ends_out && journal_next(&cursor, &entry) == JOURNAL_ENTRY &&
           entry.index == next) {
        if (entry.index >= *next_in_out) {
            *next_in_out = entry.index + 1;
            *ends_out = !each(context, &entry);
        }
        next++;
    }
    bool whole = segment->last == 0 || cursor.at == cursor.end;
    if (right && !*ends_out && (next <= last_required(series, segment) || !whole)) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "%.400s is damaged%s from byte %zu on, at entry %" PRIu64 " of the log",
                       path, segment->last == 0 ? ", or was copied while it grew," : "",
                       (size_t)(cursor.at - bytes.data), next);
        right = false;
    }
    buf_free(&bytes);
    return right;
}

/* Called when entry `next` was not found. Returns true if the log simply ends there. Returns false
 * if the entry was lost: a later segment exists, or the mark (the file that names the last durable
 * entry) shows that the entry was durable. */
static bool
check_series_end(const struct series *series, uint64_t epoch, uint64_t next, char *why_out)
{
    uint64_t last = epoch == series->epoch ? series->index : 0;
    for (uint32_t i = series->segments_count; i > 0; i--) {
        const struct series_segment *segment = &series->segments[i - 1];
        last = segment->epoch == epoch && segment->first > next ? segment->first - 1 : last;
    }
    if (last >= next) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "%.400s has no entries %" PRIu64 " to %" PRIu64
                       " of the log: a file is missing, or `backup follow` did not run then",
                       series->directory, next, last);
    }
    return last < next;
}

bool
series_walk(const struct series *series, uint64_t epoch, uint64_t index, series_fn each,
            void *context, char *why_out)
{
    bool ends = false;
    for (uint32_t i = 0; i < series->segments_count && !ends; i++) {
        const struct series_segment *segment = &series->segments[i];
        bool before = segment->last != 0 && segment->last < index;
        QO_ASSERT(i == 0 || compare_segments(segment - 1, segment) <= 0);
        if (segment->epoch == epoch && !before && segment->first <= index &&
            !walk_series_segment(series, segment, &index, each, context, &ends, why_out)) {
            return false;
        }
    }
    return ends || check_series_end(series, epoch, index, why_out);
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
                           ", but no state from which to execute them: the cluster was restored or "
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

/* Returns 0 unless the file is a state or a segment of this cluster. */
static uint64_t
read_file_epoch(const char *directory, const char *name, const char *cluster_id)
{
    char path[SERIES_PATH_MAX], why[ARCHIVE_WHY_MAX];
    struct series_segment segment;
    struct manifest manifest;
    if (read_segment_name(name, &segment)) {
        return strcmp(segment.cluster_id, cluster_id) == 0 ? segment.epoch : 0;
    }
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    if (name[0] == '.' || !ends_with(name, ".tar") ||
        !archive_read(path, ARCHIVE_SKIM, NULL, &manifest, why)) {
        return 0;
    }
    uint64_t epoch = strcmp(manifest.cluster_id, cluster_id) == 0 ? manifest.epoch : 0;
    manifest_free(&manifest);
    return epoch;
}

bool
series_accepts(const char *directory, const char *cluster_id, uint64_t epoch, char *why_out)
{
    int error;
    uint64_t found = 0;
    DIR *listing = opendir(directory);
    if (listing == NULL) {
        return true; /* The user may only have the right to add files. */
    }
    for (const char *name; found <= epoch && (name = directory_next(listing, &error)) != NULL;) {
        found = read_file_epoch(directory, name, cluster_id);
    }
    (void)closedir(listing);
    if (found > epoch) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "%.400s has a backup of epoch %" PRIu64
                       ", which a restore would prefer to this cluster's epoch %" PRIu64
                       ": check that this is the right cluster, and use another directory",
                       directory, found, epoch);
    }
    return found <= epoch;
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

static bool
ignore_entry(void *context, const struct journal_entry *entry)
{
    (void)context;
    (void)entry;
    return true;
}

/* Reports whether the file of the segment is gone. `quorderctl backup follow` may have removed it
 * since series_open(). */
static bool
was_removed(const struct series *series, const struct series_segment *segment)
{
    char path[SERIES_PATH_MAX];
    series_path(series, segment->name, path);
    return segment->fd < 0 && access(path, F_OK) != 0 && errno == ENOENT;
}

bool
series_verify(const struct series *series, char *why_out)
{
    bool right = true;
    for (uint32_t i = 0; i < series->segments_count && right; i++) {
        const struct series_segment *segment = &series->segments[i];
        bool ends = false;
        uint64_t next = 0;
        right = was_removed(series, segment) ||
                walk_series_segment(series, segment, &next, ignore_entry, NULL, &ends, why_out);
    }
    if (!right || series->states_count == 0) {
        return right;
    }
    const struct manifest *newest = &series->states[series->states_count - 1].manifest;
    return series_walk(series, newest->epoch, newest->index + 1, ignore_entry, NULL, why_out) &&
           series_check_epoch(series, newest->epoch, 0, why_out);
}
