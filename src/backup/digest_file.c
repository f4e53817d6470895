/* See backup/digest_file.h. Thread: any. */
#include "backup/digest_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/assert.h"
#include "names.h"

enum { CHECKED_SIZE = 16 + sizeof(struct digest), RECORD_SIZE = CHECKED_SIZE + 4 };

static void
digest_file_path(const char *directory, const char *cluster_id, uint64_t epoch, uint64_t first,
                 char out[SERIES_PATH_MAX])
{
    char name[SERIES_NAME_MAX + 1];
    name_write(cluster_id, epoch, first, ".digests", name);
    int size = snprintf(out, SERIES_PATH_MAX, "%s/%s", directory, name);
    QO_POST(size > 0 && (size_t)size < SERIES_PATH_MAX);
}

bool
digest_file_append(const struct segment *segment, const struct digest_record *record)
{
    char path[SERIES_PATH_MAX];
    uint8_t bytes[RECORD_SIZE];
    put_le64(bytes, record->index);
    put_le64(bytes + 8, record->seq);
    memcpy(bytes + 16, &record->digest, sizeof record->digest);
    put_le32(bytes + CHECKED_SIZE, hash_crc32c(bytes_make(bytes, CHECKED_SIZE)));

    digest_file_path(segment->directory, segment->cluster_id, segment->epoch, segment->first, path);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        return false;
    }
    off_t end = lseek(fd, 0, SEEK_END);
    errno = ENOSPC; /* A short write sets no errno. */
    /* Overwrites an incomplete last record, which would shift all later ones. */
    bool written =
        end >= 0 && pwrite(fd, bytes, RECORD_SIZE, end - end % RECORD_SIZE) == RECORD_SIZE;
    int error = errno;
    (void)close(fd);
    errno = error;
    return written;
}

static bool
decode_record(const uint8_t bytes[RECORD_SIZE], struct digest_record *record_out)
{
    record_out->index = get_le64(bytes);
    record_out->seq = get_le64(bytes + sizeof(uint64_t));
    memcpy(&record_out->digest, bytes + 2 * sizeof(uint64_t), sizeof record_out->digest);
    return get_le32(bytes + CHECKED_SIZE) == hash_crc32c(bytes_make(bytes, CHECKED_SIZE));
}

void
digest_file_read(const struct series *series, uint64_t epoch, uint64_t index, struct buf *out)
{
    for (uint32_t i = 0; i < series->segments_count; i++) {
        const struct series_segment *segment = &series->segments[i];
        char path[SERIES_PATH_MAX];
        uint8_t bytes[RECORD_SIZE];
        struct digest_record record;
        digest_file_path(series->directory, segment->cluster_id, segment->epoch, segment->first,
                         path);
        FILE *file = segment->epoch == epoch ? fopen(path, "rbe") : NULL;
        if (file == NULL) {
            continue;
        }
        while (fread(bytes, sizeof bytes, 1, file) == 1) {
            if (decode_record(bytes, &record) && record.index >= index) {
                buf_append(out, &record, sizeof record);
                index = record.index + 1;
            }
        }
        (void)fclose(file);
    }
}

/* Returns the problem, or NULL. */
static const char *
find_damage(const char *path)
{
    uint8_t bytes[RECORD_SIZE];
    struct digest_record record;
    FILE *file = fopen(path, "rbe");
    if (file == NULL) {
        return errno == ENOENT ? NULL : strerror(errno);
    }
    bool is_intact = true;
    while (is_intact && fread(bytes, sizeof bytes, 1, file) == 1) {
        is_intact = decode_record(bytes, &record);
    }
    const char *problem = !is_intact          ? "wrong checksum"
                          : ferror(file) != 0 ? strerror(errno)
                                              : NULL;
    (void)fclose(file);
    return problem;
}

bool
digest_file_verify(const struct series *series, char *why_out)
{
    for (uint32_t i = 0; i < series->segments_count; i++) {
        const struct series_segment *segment = &series->segments[i];
        char path[SERIES_PATH_MAX];
        digest_file_path(series->directory, segment->cluster_id, segment->epoch, segment->first,
                         path);
        const char *problem = find_damage(path);
        if (problem != NULL) {
            (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                           "%.400s is damaged (%s), so a restore cannot check some events; replace "
                           "it with an intact copy, or delete all its copies",
                           path, problem);
            return false;
        }
    }
    return true;
}
