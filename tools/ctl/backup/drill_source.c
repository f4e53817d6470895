/* Finds and downloads the backup of a drill. See drill.h. Thread: main. */
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/drill.h"
#include "backup/sealed.h"
#include "cluster/members.h"

#define DOWNLOAD "download"
/* `backup follow` may share the disk. This much stays free for its log, in addition to the space
 * for its next full backup. */
#define LOG_RESERVE_BYTES (UINT64_C(256) * 1024 * 1024)

enum { RCLONE_NO_DIRECTORY = 3, SUBDIRECTORY_SIZE = QO_CLUSTER_ID_MAX + 32 };

struct sizes {
    uint64_t full_backup; /* The largest one; 0 if there is none. */
    uint64_t log;
};

static bool
is_within(const char *path, const char *directory)
{
    char inner[PATH_MAX], outer[PATH_MAX];
    if (realpath(path, inner) == NULL || realpath(directory, outer) == NULL) {
        return false;
    }
    size_t size = strlen(outer);
    return strncmp(inner, outer, size) == 0 && (inner[size] == '\0' || inner[size] == '/');
}

bool
drill_classify_source(struct drill *drill, const char *parent)
{
    struct stat found;
    const char *source = drill->source;
    int error = stat(source, &found) != 0 ? errno : S_ISDIR(found.st_mode) ? 0 : ENOTDIR;
    /* Like rclone, which takes a colon after a slash for a part of a local path. */
    drill->is_remote = source[strcspn(source, ":/")] == ':';
    if (drill->is_remote) {
        return true;
    }
    if (error != 0) {
        return drill_fail(drill, DRILL_NO_BACKUP,
                          "cannot open '%s': %s; name a backup directory, or an rclone remote such "
                          "as vault:quorder",
                          source, strerror(error));
    }
    return !is_within(parent, source) ||
           drill_fail(drill, DRILL_SETUP, "%s is within the backup; choose another DIR", parent);
}

/* An off-site copy has a subdirectory for each cluster id and lineage (backup/sealed.h). */
static void
name_subdirectory(const struct drill *drill, char out[SUBDIRECTORY_SIZE])
{
    (void)snprintf(out, SUBDIRECTORY_SIZE, "%s.lineage-%" PRIu64, drill->cluster_id,
                   drill->lineage);
}

/* Only the size of the store is an estimate, so drill_scratch_run() keeps watching the reserve. */
static bool
check_space(struct drill *drill, uint64_t download_bytes, uint64_t full_backup_bytes)
{
    char needed_text[SIZE_TEXT_SIZE], free_text[SIZE_TEXT_SIZE];
    drill->scratch.reserve = full_backup_bytes + LOG_RESERVE_BYTES;
    uint64_t needed = download_bytes + full_backup_bytes + drill->scratch.reserve;
    uint64_t free_bytes = drill_scratch_free_bytes(&drill->scratch);
    if (free_bytes >= needed) {
        return true;
    }
    size_to_text((int64_t)needed, needed_text);
    size_to_text((int64_t)free_bytes, free_text);
    return drill_fail(drill, DRILL_DISK_SPACE,
                      "not enough disk space: %s has %s free, but needs %s, including a reserve "
                      "for `backup follow`",
                      drill->ctl->arguments[1], free_text, needed_text);
}

/* -- A directory ------------------------------------------------------------------------------- */

static uint64_t
measure_largest_full_backup(const char *directory)
{
    char ignored[ARCHIVE_WHY_MAX], path[SERIES_PATH_MAX];
    struct series series;
    uint64_t largest = 0;
    if (!series_open(directory, &series, ignored)) {
        return 0; /* drill_examine() reports this. */
    }
    for (uint32_t i = 0; i < series.states_count; i++) {
        struct stat found;
        series_path(&series, series.states[i].name, path);
        if (stat(path, &found) == 0 && (uint64_t)found.st_size > largest) {
            largest = (uint64_t)found.st_size;
        }
    }
    series_close(&series);
    return largest;
}

static bool
locate_directory(struct drill *drill)
{
    char name[SUBDIRECTORY_SIZE], why[ARCHIVE_WHY_MAX];
    struct stat found;
    if (!sealed_check_download(drill->source, why)) {
        return drill_fail(drill, DRILL_DOWNLOAD, "%s", why);
    }
    name_subdirectory(drill, name);
    int size = snprintf(drill->directory, sizeof drill->directory, "%s/%s", drill->source, name);
    bool has_subdirectory =
        size > 0 && (size_t)size < sizeof drill->directory && stat(drill->directory, &found) == 0;
    if (!has_subdirectory && !sealed_locate(drill->source, drill->directory, why)) {
        fprintf(stderr, "quorderctl: %s\n", why);
        return drill_fail(drill, DRILL_OTHER_CLUSTER, "%s has backups of other clusters, but no %s",
                          drill->source, name);
    }
    return check_space(drill, 0, measure_largest_full_backup(drill->directory));
}

/* -- An off-site copy -------------------------------------------------------------------------- */

struct listing {
    struct sizes own; /* The cluster's subdirectory. */
    struct sizes top; /* The files outside any subdirectory. */
    bool has_others;
};

/* `line` has the form SIZE;PATH. */
static void
add_listed_file(struct listing *listing, const char *subdirectory, const char *line)
{
    char *path;
    uint64_t size = strtoull(line, &path, 10);
    if (*path++ != ';') {
        return;
    }
    size_t length = strcspn(path, "/");
    bool is_full_backup = fnmatch("*.tar\n", path, 0) == 0;
    struct sizes *sizes = path[length] == '\0' ? &listing->top
                          : bytes_equal(bytes_make(path, length), bytes_text(subdirectory))
                              ? &listing->own
                              : NULL;
    if (sizes == NULL) {
        listing->has_others |= is_full_backup;
    } else if (!is_full_backup) {
        sizes->log += size;
    } else if (size > sizes->full_backup) {
        sizes->full_backup = size;
    }
}

static bool
list_remote(struct drill *drill, const char *subdirectory, struct listing *listing_out)
{
    char why[ARCHIVE_WHY_MAX], path[SERIES_PATH_MAX], *line = NULL;
    size_t capacity = 0;
    const char *const words[] = {"rclone",      "lsf",          "--progress=false",
                                 "--recursive", "--files-only", "--format=sp",
                                 "--",          drill->source,  NULL};
    *listing_out = (struct listing){0};
    int status = drill_scratch_run(&drill->scratch, words[0], words, why);
    if (status == RCLONE_NO_DIRECTORY) {
        return true;
    }
    if (status != 0) {
        return drill_fail_program(drill, DRILL_DOWNLOAD, status, "cannot list the off-site copy",
                                  why);
    }
    drill_scratch_path(&drill->scratch, DRILL_SCRATCH_OUTPUT, path);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return drill_fail(drill, DRILL_SETUP, "cannot read %s: %s", path, strerror(errno));
    }
    while (getline(&line, &capacity, file) > 0) {
        add_listed_file(listing_out, subdirectory, line);
    }
    free(line);
    (void)fclose(file);
    return true;
}

static bool
locate_remote(struct drill *drill)
{
    char name[SUBDIRECTORY_SIZE];
    struct listing listing;
    const char *source = drill->source;
    name_subdirectory(drill, name);
    if (!list_remote(drill, name, &listing)) {
        return false;
    }
    bool is_own = listing.own.full_backup > 0;
    const struct sizes *sizes = is_own ? &listing.own : &listing.top;
    if (sizes->full_backup == 0 && listing.has_others) {
        return drill_fail(drill, DRILL_NO_BACKUP,
                          "%s has backups of other clusters, but no full backup in %s", source,
                          name);
    }
    if (sizes->full_backup == 0) {
        return drill_fail(drill, DRILL_NO_BACKUP,
                          "%s has no full backup; check the path, the encryption key, and the "
                          "messages of `backup follow`",
                          source);
    }
    if (!check_space(drill, sizes->log + sizes->full_backup, sizes->full_backup)) {
        return false;
    }
    bool needs_slash = is_own && strchr(":/", source[strlen(source) - 1]) == NULL;
    (void)snprintf(drill->remote, sizeof drill->remote, "%s%s%s", source, needs_slash ? "/" : "",
                   is_own ? name : "");
    return true;
}

/* Runs the command that an operator would run. It fetches only the files that are new. */
static bool
download_remote(struct drill *drill)
{
    char why[ARCHIVE_WHY_MAX];
    const char *const words[] = {"quorderctl",  "backup",         "download", "--",
                                 drill->remote, drill->directory, NULL};
    (void)snprintf(drill->directory, sizeof drill->directory, "%.*s/" DOWNLOAD,
                   (int)(sizeof drill->directory - sizeof "/" DOWNLOAD), drill->scratch.path);
    int status = drill_scratch_run(&drill->scratch, "/proc/self/exe", words, why);
    /* The last message of the command has advice about a directory that will be gone. */
    return status == 0 ||
           drill_fail_program(drill, DRILL_DOWNLOAD, status, "cannot download the off-site copy",
                              "a file is damaged or unreachable; the messages above name it");
}

bool
drill_fetch(struct drill *drill)
{
    if (!drill->is_remote) {
        return locate_directory(drill);
    }
    return (drill->remote[0] != '\0' || locate_remote(drill)) && download_remote(drill);
}

void
drill_discard_download(struct drill *drill)
{
    drill_scratch_remove(&drill->scratch, DOWNLOAD);
    drill->remote[0] = '\0';
}
