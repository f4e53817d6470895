/* Writes the growing segment, the file to which a backup's newest log entries are appended. The
 * mark is a separate file that names the last durable entry. See backup/series.h. Thread: any;
 * blocks on the disk. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/series.h"
#include "common/assert.h"
#include "common/directory.h"
#include "mark.h"

static void
segment_path(const struct segment *segment, bool ended, char out[SERIES_PATH_MAX])
{
    char last[32] = "";
    (void)snprintf(last, sizeof last, "-%016" PRIu64, segment->next - 1);
    int size =
        snprintf(out, SERIES_PATH_MAX, "%s/%s.%" PRIu64 ".%016" PRIu64 "%s.log", segment->directory,
                 segment->cluster_id, segment->epoch, segment->first, ended ? last : "");
    QO_POST(size > 0 && (size_t)size < SERIES_PATH_MAX);
}

/* Asserts the invariants that hold between two calls. */
static void
check_segment(const struct segment *segment)
{
    QO_ASSERT(segment->first <= segment->synced_next && segment->synced_next <= segment->next);
    QO_ASSERT(segment->synced_size <= segment->size);
    QO_ASSERT((segment->size == 0) == (segment->next == segment->first));
}

void
segment_place(struct segment *segment, const char *directory, const char *cluster_id,
              uint64_t epoch, uint64_t next)
{
    *segment = (struct segment){
        .epoch = epoch, .first = next, .next = next, .synced_next = next, .fd = -1};
    (void)snprintf(segment->directory, sizeof segment->directory, "%s", directory);
    (void)snprintf(segment->cluster_id, sizeof segment->cluster_id, "%s", cluster_id);
}

bool
segment_begin(struct segment *segment)
{
    char path[SERIES_PATH_MAX];
    QO_PRE(segment->fd < 0 && segment->next > 0);
    segment->first = segment->synced_next = segment->next;
    segment->size = segment->synced_size = 0;
    segment_path(segment, false, path);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd >= 0 && !directory_sync(segment->directory)) {
        int error = errno;
        (void)close(fd);
        errno = error;
        fd = -1;
    }
    segment->fd = fd;
    return fd >= 0;
}

/* -- Resuming ---------------------------------------------------------------------------------- */

static bool
write_at(const struct segment *segment, uint64_t offset, struct bytes bytes)
{
    size_t done = 0;
    while (done < bytes.size) {
        ssize_t more =
            pwrite(segment->fd, bytes.data + done, bytes.size - done, (off_t)(offset + done));
        if (more < 0 && errno != EINTR) {
            return false;
        }
        done += more > 0 ? (size_t)more : 0;
    }
    return true;
}

struct resuming {
    struct segment *segment;
    uint64_t marked; /* Entries up to this index are durable. */
    bool failed;
};

/* Called for each entry of the growing segment. Entries that come after the mark are written a
 * second time, because the previous process may have failed to sync them. Such entries can still be
 * read from the page cache, but the kernel would never write them to the disk. */
static bool
resume_entry(void *context, const struct journal_entry *entry)
{
    struct resuming *resuming = context;
    struct segment *segment = resuming->segment;
    struct buf again = {0};
    journal_put(&again, entry);
    if (entry->index > resuming->marked) {
        resuming->failed = !write_at(segment, segment->size, buf_bytes(&again));
    }
    segment->size += again.size;
    segment->next = entry->index + 1;
    if (entry->index <= resuming->marked) {
        segment->synced_size = segment->size;
        segment->synced_next = segment->next;
    }
    buf_free(&again);
    return !resuming->failed;
}

bool
segment_resume(struct segment *segment, const struct series *series)
{
    char path[SERIES_PATH_MAX], why[ARCHIVE_WHY_MAX];
    const struct series_segment *last =
        series->segments_count == 0 ? NULL : &series->segments[series->segments_count - 1];
    *segment = (struct segment){.fd = -1};
    if (last == NULL) {
        return true;
    }
    segment_place(segment, series->directory, series->cluster_id, last->epoch,
                  last->last != 0 ? last->last + 1 : last->first);
    if (last->last != 0) {
        return true;
    }
    segment_path(segment, false, path);
    segment->fd = open(path, O_WRONLY | O_CLOEXEC);
    if (segment->fd < 0) {
        return false;
    }
    struct resuming resuming = {.segment = segment,
                                .marked = series->epoch == last->epoch ? series->index : 0};
    errno = EBADMSG;
    if (!series_walk(series, last->epoch, last->first, resume_entry, &resuming, why) ||
        resuming.failed) {
        return false;
    }
    check_segment(segment);
    return ftruncate(segment->fd, (off_t)segment->size) == 0;
}

/* -- Writing ----------------------------------------------------------------------------------- */

bool
segment_append(struct segment *segment, struct bytes entries, uint64_t last)
{
    QO_PRE(segment->fd >= 0 && entries.size > 0 && last >= segment->next);
    if (!write_at(segment, segment->size, entries)) {
        return false; /* The next call overwrites the bytes that were written. */
    }
    segment->size += entries.size;
    segment->next = last + 1;
    check_segment(segment);
    return true;
}

/* The kernel reports a failed write only once, and then no longer tries to write the data: a second
 * sync would succeed although the data is not on the disk. So after a failure the segment ends at
 * the last successful sync, and the entries after that must be appended again. */
static bool
sync_entries(struct segment *segment)
{
    check_segment(segment);
    if (fdatasync(segment->fd) != 0) {
        segment->size = segment->synced_size;
        segment->next = segment->synced_next;
        return false;
    }
    segment->synced_size = segment->size;
    segment->synced_next = segment->next;
    return true;
}

bool
segment_mark(struct segment *segment, int64_t time)
{
    QO_PRE(segment->fd >= 0);
    return sync_entries(segment) && mark_write(segment, time);
}

bool
segment_end(struct segment *segment)
{
    char path[SERIES_PATH_MAX], ended[SERIES_PATH_MAX];
    QO_PRE(segment->fd >= 0);
    if (ftruncate(segment->fd, (off_t)segment->size) != 0 || !sync_entries(segment)) {
        return false;
    }
    QO_ASSERT(segment->synced_next == segment->next); /* The new name contains the last index. */
    segment_path(segment, false, path);
    segment_path(segment, true, ended);
    if ((segment->next == segment->first ? unlink(path) : rename(path, ended)) != 0) {
        return false;
    }
    /* The file's new name contains its last index, so nothing may be appended any more. So the file
     * is closed even if the directory cannot be synced. segment_begin() will sync the directory
     * again. */
    (void)close(segment->fd);
    segment->fd = -1;
    return directory_sync(segment->directory);
}
