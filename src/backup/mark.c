/* The mark is a file that names the last durable log entry of a backup; see mark.h. Thread: any. */
#include "mark.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/directory.h"
#include "common/file.h"
#include "common/hash.h"
#include "common/moment.h"

enum { TEXT_SIZE = 160 };

static void
write_text(uint64_t epoch, uint64_t index, int64_t time, char out[TEXT_SIZE])
{
    char moment[MOMENT_TEXT_SIZE];
    moment_to_text(time, moment);
    int size = snprintf(out, TEXT_SIZE, "%" PRIu64 " %" PRIu64 " %s ", epoch, index, moment);
    QO_ASSERT(size > 0 && size < TEXT_SIZE);
    int rest = snprintf(out + size, TEXT_SIZE - (size_t)size, "%08" PRIx32 "\n",
                        hash_crc32c(bytes_make(out, (size_t)size)));
    QO_POST(size + rest < TEXT_SIZE);
}

/* Accepts only the text that write_text() would write. */
static bool
read_text(const char *text, struct series *series)
{
    char again[TEXT_SIZE], moment[MOMENT_TEXT_SIZE] = "";
    char *at;
    series->epoch = strtoull(text, &at, 10);
    series->index = strtoull(at, &at, 10);
    at += *at == ' ' ? 1 : 0;
    (void)snprintf(moment, sizeof moment, "%.*s", (int)strcspn(at, " "), at);
    if (!moment_read(moment, &series->time)) {
        return false;
    }
    write_text(series->epoch, series->index, series->time, again);
    return strcmp(text, again) == 0;
}

bool
mark_read(struct series *series, char *why_out)
{
    char name[QO_CLUSTER_ID_MAX + 16], path[SERIES_PATH_MAX], text[TEXT_SIZE] = "";
    (void)snprintf(name, sizeof name, "%s.followed", series->cluster_id);
    series_path(series, name, path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT) {
        return true;
    }
    bool right = fd >= 0 && read(fd, text, sizeof text - 1) > 0 && read_text(text, series);
    if (fd >= 0) {
        (void)close(fd);
    }
    if (!right) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "%.400s is damaged. If you remove it, the log is read up to its first "
                       "incomplete entry",
                       path);
    }
    return right;
}

bool
mark_write(const struct segment *segment, int64_t time)
{
    char text[TEXT_SIZE], path[SERIES_PATH_MAX];
    QO_PRE(segment->next > 0 && segment->synced_next == segment->next);
    write_text(segment->epoch, segment->next - 1, time, text);
    (void)snprintf(path, sizeof path, "%s/%s.followed", segment->directory, segment->cluster_id);
    /* If the directory were not synced, a crash could bring back an older mark. A restore tolerates
     * missing entries after the mark, so it would not notice damage to the entries between the
     * older mark and this one. */
    return file_replace(path, ".part", bytes_text(text), 0600) &&
           directory_sync(segment->directory);
}
