/* See backup/sealed.h. Thread: any. */
#include "backup/sealed.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/directory.h"
#include "common/level.h"
#include "common/moment.h"
#include "names.h"

#define INFIX ".lineage-"
enum { LINK_PATH_MAX = SERIES_PATH_MAX + 2 * (SERIES_NAME_MAX + 1) };

bool
sealed_is_subdirectory(const char *name)
{
    const char *infix = strstr(name, INFIX);
    const char *number = infix != NULL ? infix + strlen(INFIX) : "";
    return number[0] != '\0' && number[strspn(number, "0123456789")] == '\0';
}

/* -- Linking ----------------------------------------------------------------------------------- */

struct linking {
    const struct series *series;
    const char *subdirectory;
    int fd; /* The subdirectory. */
    struct buf *added;
    int error;
};

/* After an interrupted move to another host, a link can be a truncated copy of its original. */
static void
unlink_if_truncated(int fd, const char *name, const char *path)
{
    struct stat link, original;
    if (fstatat(fd, name, &link, 0) == 0 && link.st_nlink == 1 && stat(path, &original) == 0 &&
        link.st_size < original.st_size) {
        (void)unlinkat(fd, name, 0);
    }
}

static void
link_file(struct linking *linking, const char *name)
{
    char path[SERIES_PATH_MAX];
    series_path(linking->series, name, path);
    unlink_if_truncated(linking->fd, name, path);
    if (linkat(AT_FDCWD, path, linking->fd, name, AT_SYMLINK_FOLLOW) == 0) {
        buf_format(linking->added, "%s/%s\n", linking->subdirectory, name);
    } else if (errno != EEXIST && errno != ENOENT) { /* Pruning runs concurrently. */
        linking->error = errno;
    }
}

static void
link_files(struct linking *linking)
{
    const struct series *series = linking->series;
    uint64_t epoch = 0;
    for (uint32_t i = 0; i < series->states_count; i++) {
        link_file(linking, series->states[i].name);
        epoch = series->states[i].manifest.epoch;
    }
    /* The log of a new epoch waits for its full backup. Alone, it would only fail a restore. */
    for (uint32_t i = 0; i < series->segments_count && series->segments[i].epoch <= epoch; i++) {
        const struct series_segment *segment = &series->segments[i];
        char digests[SERIES_NAME_MAX + 1];
        if (segment->last == 0) {
            continue;
        }
        link_file(linking, segment->name);
        /* A new backup host can begin at the same entry as the last segment of the old host. Its
         * first digests would then replace a file in the bucket. */
        if (i > 0 && segment[-1].last + 1 == segment->first) {
            name_write(segment->cluster_id, segment->epoch, segment->first, ".digests", digests);
            link_file(linking, digests);
        }
    }
}

static bool
ensure_directory(const char *path)
{
    return mkdir(path, 0700) == 0 || errno == EEXIST;
}

/* Writes the path of the subdirectory with the links. The series must have a full backup. */
static void
subdirectory_path(const struct series *series, uint64_t lineage, char out[LINK_PATH_MAX])
{
    const struct manifest *newest = &series->states[series->states_count - 1].manifest;
    (void)snprintf(out, LINK_PATH_MAX, "%s/" SEALED_DIRECTORY "/%s" INFIX "%" PRIu64,
                   series->directory, series->cluster_id,
                   lineage != SEALED_LINEAGE_UNKNOWN ? lineage : newest->lineage);
}

bool
sealed_link(const struct series *series, uint64_t lineage, struct buf *added, char *why_out)
{
    char parent[SERIES_PATH_MAX], path[LINK_PATH_MAX];
    struct linking linking = {.series = series, .fd = -1, .added = added};
    if (series->states_count == 0) {
        return true;
    }
    const struct manifest *newest = &series->states[series->states_count - 1].manifest;
    /* At level 10, an older quorderctl may have omitted the lineage. */
    bool is_known = lineage != SEALED_LINEAGE_UNKNOWN || newest->lineage != 0 ||
                    newest->level < FEATURE_LINEAGE;
    series_path(series, SEALED_DIRECTORY, parent);
    subdirectory_path(series, lineage, path);
    if (!is_known || (ensure_directory(parent) && ensure_directory(path))) {
        linking.fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
    if (linking.fd < 0) {
        linking.error = errno;
    } else {
        linking.subdirectory = path + strlen(parent) + 1;
        link_files(&linking);
        (void)close(linking.fd);
    }
    if (linking.error != 0) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "cannot create hard links in %.400s: %s", path,
                       strerror(linking.error));
    }
    return linking.error == 0;
}

/* Appends the path of a link below sealed/ to `list`. Returns false if there is no such link. */
static bool
list_link(const char *subdirectory, const char *name, struct buf *list)
{
    char path[LINK_PATH_MAX + SERIES_NAME_MAX + 2];
    (void)snprintf(path, sizeof path, "%s/%s", subdirectory, name);
    bool exists = access(path, F_OK) == 0;
    if (exists) {
        buf_format(list, "%s/%s\n", strrchr(subdirectory, '/') + 1, name);
    }
    return exists;
}

void
sealed_list_log(const struct series *series, uint64_t lineage, size_t bytes_max,
                struct sealed_position *position, struct buf *list)
{
    char subdirectory[LINK_PATH_MAX], digests[SERIES_NAME_MAX + 1];
    if (series->states_count == 0) {
        return;
    }
    subdirectory_path(series, lineage, subdirectory);
    for (uint32_t i = 0; i < series->segments_count && list->size < bytes_max; i++) {
        const struct series_segment *segment = &series->segments[i];
        if (segment->epoch == position->epoch && segment->first <= position->next &&
            segment->last >= position->next && list_link(subdirectory, segment->name, list)) {
            name_write(segment->cluster_id, segment->epoch, segment->first, ".digests", digests);
            (void)list_link(subdirectory, digests, list);
            position->next = segment->last + 1;
        }
    }
}

/* -- Pruning ----------------------------------------------------------------------------------- */

/* Returns the next subdirectory. At the end, closes `listing` and returns NULL. `listing` may be
 * NULL. */
static const char *
next_subdirectory(DIR *listing)
{
    int error;
    if (listing == NULL) {
        return NULL;
    }
    for (const char *name; (name = directory_next(listing, &error)) != NULL;) {
        if (sealed_is_subdirectory(name)) {
            return name;
        }
    }
    (void)closedir(listing);
    return NULL;
}

bool
sealed_unlink(const struct series *series, const char *name)
{
    char parent[SERIES_PATH_MAX], path[LINK_PATH_MAX];
    int error = 0;
    series_path(series, SEALED_DIRECTORY, parent);
    DIR *listing = opendir(parent);
    for (const char *subdirectory; (subdirectory = next_subdirectory(listing)) != NULL;) {
        (void)snprintf(path, sizeof path, "%s/%s/%s", parent, subdirectory, name);
        error = unlink(path) != 0 && errno != ENOENT ? errno : error;
    }
    errno = error;
    return error == 0;
}

bool
sealed_is_expired(const struct stat *file, int64_t horizon_us)
{
    return file->st_mtime < horizon_us / 1000000 || file->st_ctime < horizon_us / 1000000;
}

static void
expire_links(const struct series *series, const char *subdirectory, int64_t horizon_us,
             void (*on_deleted)(const char *path))
{
    int error;
    DIR *listing = opendir(subdirectory);
    if (listing == NULL) {
        return;
    }
    for (const char *name; (name = directory_next(listing, &error)) != NULL;) {
        char original[SERIES_PATH_MAX];
        struct stat found;
        series_path(series, name, original);
        if (access(original, F_OK) != 0 && errno == ENOENT &&
            fstatat(dirfd(listing), name, &found, 0) == 0 &&
            sealed_is_expired(&found, horizon_us) && unlinkat(dirfd(listing), name, 0) == 0) {
            char path[LINK_PATH_MAX + SERIES_NAME_MAX + 1];
            (void)snprintf(path, sizeof path, "%s/%s", subdirectory, name);
            on_deleted(path);
        }
    }
    (void)closedir(listing);
}

void
sealed_expire(const struct series *series, int64_t horizon_us, void (*on_deleted)(const char *path))
{
    char parent[SERIES_PATH_MAX], path[LINK_PATH_MAX];
    series_path(series, SEALED_DIRECTORY, parent);
    DIR *listing = opendir(parent);
    for (const char *subdirectory; (subdirectory = next_subdirectory(listing)) != NULL;) {
        (void)snprintf(path, sizeof path, "%s/%s", parent, subdirectory);
        expire_links(series, path, horizon_us, on_deleted);
    }
}

/* -- Downloads --------------------------------------------------------------------------------- */

/* An unreadable directory may have backup files, so it counts too. */
static bool
has_backup_files(const char *directory)
{
    int error = 0;
    bool found = false;
    struct series_segment segment;
    DIR *listing = opendir(directory);
    if (listing == NULL) {
        return true;
    }
    for (const char *name; !found && (name = directory_next(listing, &error)) != NULL;) {
        found = name_is_archive(name) || name_is_omitted(name) || name_read_segment(name, &segment);
    }
    (void)closedir(listing);
    return found || error != 0;
}

static void
describe_subdirectory(const char *path, const char *name, struct buf *out)
{
    char ignored[ARCHIVE_WHY_MAX], time[MOMENT_TEXT_SIZE];
    struct series series;
    buf_format(out, "\n  %s", name);
    if (!series_open_with_omitted(path, &series, ignored)) {
        return;
    }
    if (series.states_count > 0) {
        const struct manifest *newest = &series.states[series.states_count - 1].manifest;
        moment_to_text(newest->at, time);
        buf_format(out, " (last full backup: event %" PRIu64 " of %s)", newest->seq, time);
    }
    series_close(&series);
}

bool
sealed_locate(const char *directory, char out[QO_PATH_MAX + 1], char *why_out)
{
    struct buf list = {0};
    uint32_t count = 0;
    (void)snprintf(out, QO_PATH_MAX + 1, "%s", directory);
    DIR *listing = opendir(directory);
    for (const char *name; (name = next_subdirectory(listing)) != NULL;) {
        char path[QO_PATH_MAX + 1];
        int size = snprintf(path, sizeof path, "%s/%s", directory, name);
        if (size > 0 && (size_t)size < sizeof path && has_backup_files(path)) {
            describe_subdirectory(path, name, &list);
            memcpy(out, path, (size_t)size + 1);
            count++;
        }
    }
    bool is_mixed = count > 0 && has_backup_files(directory);
    if (is_mixed) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "%.200s has both backup files and a download, and either may be outdated. "
                       "Name one of these subdirectories, or move them away:%.*s",
                       directory, BYTES_FORMAT(list));
    } else if (count > 1) {
        (void)snprintf(
            why_out, ARCHIVE_WHY_MAX,
            "%.200s has the backups of %" PRIu32
            " clusters. Check each subdirectory with `quorderctl backup verify`, and name one:%.*s",
            directory, count, BYTES_FORMAT(list));
    }
    buf_free(&list);
    return count <= 1 && !is_mixed;
}

bool
sealed_check_download(const char *path, char *why_out)
{
    char marker[PATH_MAX + sizeof "/" SEALED_INCOMPLETE];
    if (realpath(path, marker) == NULL) {
        return true; /* The caller reports that it cannot open the path. */
    }
    for (char *end = marker + strlen(marker); end != NULL; end = strrchr(marker, '/')) {
        memcpy(end, "/" SEALED_INCOMPLETE, sizeof "/" SEALED_INCOMPLETE);
        if (access(marker, F_OK) == 0) {
            (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                           "the download is incomplete: run `quorderctl backup download` again. If "
                           "a file in the bucket is permanently damaged, delete %.300s to use "
                           "the other files, which may give an older state",
                           marker);
            return false;
        }
        *end = '\0';
    }
    return true;
}
