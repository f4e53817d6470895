/* Reads and checks the files of a backup directory. See backup/series.h. Thread: any. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "apply/entry.h"
#include "backup/digest_file.h"
#include "backup/series.h"
#include "common/assert.h"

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
    /* A copy can have outdated growing segments, to which the mark does not refer. */
    bool is_marked =
        segment->epoch == series->epoch && segment == &series->segments[series->segments_count - 1];
    return segment->last != 0 ? segment->last : is_marked ? series->index : 0;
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
        (void)snprintf(
            why_out, ARCHIVE_WHY_MAX,
            "%.400s has no entries %" PRIu64 " to %" PRIu64
            " of the log: a file is missing, or `backup follow` was not running at that time",
            series->directory, next, last);
    }
    return last < next;
}

bool
series_walk(const struct series *series, uint64_t epoch, uint64_t index, series_fn each,
            void *context, char *why_out)
{
    char why[ARCHIVE_WHY_MAX];
    bool ends = false;
    uint64_t required = 0; /* The last entry that a damaged segment should have had. */
    for (uint32_t i = 0; i < series->segments_count && !ends; i++) {
        const struct series_segment *segment = &series->segments[i];
        bool before = segment->last != 0 && segment->last < index;
        if (segment->epoch == epoch && !before && segment->first <= index &&
            !walk_series_segment(series, segment, &index, each, context, &ends, why)) {
            /* The walk continues, because the segments of two backup hosts can overlap. */
            uint64_t last = last_required(series, segment);
            last = last != 0 ? last : index;
            required = last > required ? last : required;
        }
    }
    if (!ends && required > 0 && index <= required) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%s", why);
        return false;
    }
    return ends || check_series_end(series, epoch, index, why_out);
}

bool
series_check_state(struct series *series, uint32_t at)
{
    char path[SERIES_PATH_MAX], why[ARCHIVE_WHY_MAX];
    struct manifest manifest;
    series_path(series, series->states[at].name, path);
    if (!archive_read(path, ARCHIVE_READ, NULL, &manifest, why)) {
        series_drop_state(series, at, why);
        return false;
    }
    manifest_free(&manifest);
    return true;
}

static bool
note_contents(void *context, const struct journal_entry *entry)
{
    struct series_contents *contents = context;
    struct entry_header header;
    struct cursor commands;
    contents->term = entry->term;
    if (entry_open(entry->bytes, &header, &commands) && header.time > contents->time) {
        contents->time = header.time;
    }
    return true;
}

bool
series_check_segment(struct series *series, uint32_t at, char *why_out)
{
    struct series_segment *segment = &series->segments[at];
    bool ends = false;
    segment->contents = (struct series_contents){.next = segment->first, .is_read = true};
    return walk_series_segment(series, segment, &segment->contents.next, note_contents,
                               &segment->contents, &ends, why_out);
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

struct span {
    uint64_t end; /* The index after the last entry. */
    uint32_t checksum;
};

static bool
add_to_span(void *context, const struct journal_entry *entry)
{
    struct span *span = context;
    span->checksum = span->checksum * 31 + journal_checksum(entry);
    return entry->index + 1 < span->end;
}

/* Reports whether two segments that have been read differ in the entries that both have. */
static bool
are_conflicting(const struct series *series, const struct series_segment *earlier,
                const struct series_segment *later)
{
    char ignored[ARCHIVE_WHY_MAX];
    const struct series_segment *segments[2] = {earlier, later};
    uint64_t end = earlier->contents.next < later->contents.next ? earlier->contents.next
                                                                 : later->contents.next;
    struct span spans[2] = {{.end = end}, {.end = end}};
    bool is_read = later->first < end;
    for (int i = 0; i < 2 && is_read; i++) {
        uint64_t next = later->first;
        bool has_ended = false;
        is_read = walk_series_segment(series, segments[i], &next, add_to_span, &spans[i],
                                      &has_ended, ignored) &&
                  has_ended;
    }
    return is_read && spans[0].checksum != spans[1].checksum;
}

/* If the backup host was reverted together with the cluster, it notices nothing, and adds the
 * second history to its off-site copy. */
static bool
check_single_history(const struct series *series, char *why_out)
{
    const struct series_segment *end = series->segments + series->segments_count;
    for (const struct series_segment *earlier = series->segments; earlier < end; earlier++) {
        for (const struct series_segment *later = earlier + 1;
             later < end && later->epoch == earlier->epoch && later->first < earlier->contents.next;
             later++) {
            if (are_conflicting(series, earlier, later)) {
                (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                               "the backup has two histories: %.150s and %.150s have different "
                               "entries. If the hosts were reverted to disk snapshots, follow "
                               "docs/operate/runbooks/reverted-cluster.md",
                               earlier->name, later->name);
                return false;
            }
        }
    }
    return true;
}

bool
series_verify(struct series *series, char *why_out)
{
    char why[ARCHIVE_WHY_MAX];
    bool right = true;
    for (uint32_t i = 0; i < series->segments_count; i++) {
        if (!series_check_segment(series, i, why) && right &&
            !was_removed(series, &series->segments[i])) {
            (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%s", why);
            right = false;
        }
    }
    series->has_two_histories = right && !check_single_history(series, why_out);
    right = right && !series->has_two_histories;
    if (!right || series->states_count == 0) {
        return right;
    }
    const struct manifest *newest = &series->states[series->states_count - 1].manifest;
    return series_walk(series, newest->epoch, newest->index + 1, ignore_entry, NULL, why_out) &&
           series_check_epoch(series, newest->epoch, 0, why_out) &&
           digest_file_verify(series, why_out);
}
