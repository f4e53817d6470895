/* The commands `backup create` and `backup verify`. Thread: main. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "backup/fetch.h"
#include "backup/keep.h"
#include "backup/report.h"
#include "backup/sealed.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "cluster/members.h"
#include "commands.h"
#include "common/clock_guard.h"
#include "common/directory.h"
#include "tools/json.h"
#include "tools/times.h"

enum { PATH_SIZE = QO_PATH_MAX + 1, NAMES_MAX = 100 };

static bool
is_directory(const char *path)
{
    struct stat found;
    return stat(path, &found) == 0 && S_ISDIR(found.st_mode);
}

/* -- Results ----------------------------------------------------------------------------------- */

static const struct table_column columns[] = {
    {.key = "file", .title = "file"},
    {.key = "seq", .title = "seq"},
    {.key = "time", .title = "time"},
    {.key = "size", .title = "size"},
};

static json_t *
make_row(const char *path, const struct manifest *manifest, uint64_t size)
{
    json_t *object = json_object();
    json_set(object, "file", json_text(path));
    json_set(object, "cluster_id", json_text(manifest->cluster_id));
    json_set(object, "seq", json_integer((json_int_t)manifest->seq));
    json_set(object, "time", json_integer(manifest->at));
    json_set(object, "size", json_integer((json_int_t)size));
    return object;
}

/* Prints a backup for people: the time as a date, and the size with its unit. */
static void
print_row(FILE *out, json_t *object)
{
    char time[TIME_TEXT_SIZE], size[SIZE_TEXT_SIZE];
    json_t *at = json_object_get(object, "time");
    if (json_is_integer(at)) {
        time_to_text(json_integer_value(at), time);
        json_set(object, "time", json_text(time));
    }
    size_to_text(json_integer_value(json_object_get(object, "size")), size);
    json_set(object, "size", json_text(size));
    table_object(out, object, columns, sizeof columns / sizeof columns[0]);
}

/* -- backup create ----------------------------------------------------------------------------- */

/* The file of a backup. It is written at the temporary path in `part`, and renamed to `path` when
 * it is complete. If `path` is a directory, make_name() appends a file name. */
struct target {
    char path[PATH_SIZE], part[PATH_SIZE + 8];
    int fd;
    bool is_damaged;
};

static bool
report_write_error(const char *path)
{
    fprintf(stderr, "quorderctl: cannot write %s: %s.\n", path, strerror(errno));
    return false;
}

/* Locks and empties the temporary file. Returns false if another process is writing it. */
static bool
lock_part(const struct target *target)
{
    struct stat held, named;
    if (flock(target->fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        return false;
    }
    /* Another process may have held the lock until now and renamed the file. Then the open file is
     * the complete backup of that process, and must not be emptied. */
    return fstat(target->fd, &held) == 0 && stat(target->part, &named) == 0 &&
           held.st_ino == named.st_ino && ftruncate(target->fd, 0) == 0;
}

static bool
open_target(struct target *target, const char *path)
{
    (void)snprintf(target->path, sizeof target->path, "%s", path);
    int size =
        snprintf(target->part, sizeof target->part, "%s/.quorder-%ld.part", path, (long)getpid());
    if (is_directory(path)) {
        keep_remove_unfinished(path);
    } else {
        size = snprintf(target->part, sizeof target->part, "%s.part", path);
    }
    errno = ENAMETOOLONG;
    target->fd = size > 0 && (size_t)size < sizeof target->part
                     ? open(target->part, O_WRONLY | O_CREAT | O_CLOEXEC, 0600)
                     : -1;
    if (target->fd >= 0 && !lock_part(target)) {
        (void)close(target->fd);
        fprintf(stderr, "quorderctl: another process is writing a backup to %s; try again later.\n",
                path);
        return false;
    }
    return target->fd >= 0 || report_write_error(path);
}

/* Appends an unused file name to the directory in `target->path`. The name consists of the cluster
 * id, the current time and the seq of the backup's last event. */
static bool
make_name(struct target *target, const struct manifest *manifest)
{
    char directory[PATH_SIZE], second[32];
    struct tm parts;
    time_t now = (time_t)(clock_guarded_us() / 1000000);
    (void)gmtime_r(&now, &parts);
    (void)strftime(second, sizeof second, "%Y%m%dT%H%M%SZ", &parts);
    memcpy(directory, target->path, sizeof directory);
    for (int copy = 1; copy < NAMES_MAX; copy++) {
        char suffix[16] = "";
        (void)snprintf(suffix, sizeof suffix, "-%d", copy);
        int size = snprintf(target->path, sizeof target->path, "%s/%s-%s-%llu%s.tar", directory,
                            manifest->cluster_id, second, (unsigned long long)manifest->seq,
                            copy == 1 ? "" : suffix);
        if (size < 0 || (size_t)size >= sizeof target->path) {
            errno = ENAMETOOLONG;
            return false;
        }
        if (access(target->path, F_OK) != 0) {
            return true;
        }
    }
    errno = EEXIST;
    return false;
}

/* Makes the name of a file or a directory durable. */
static bool
sync_parent(const char *path)
{
    char parent[PATH_SIZE];
    (void)snprintf(parent, sizeof parent, "%s", path);
    return directory_sync(dirname(parent));
}

/* Only warns, because each file can still be restored by its name. */
static void
warn_of_other_cluster(const char *directory, const char *cluster_id)
{
    struct series series;
    char why[ARCHIVE_WHY_MAX];
    if (!series_open(directory, &series, why)) {
        fprintf(stderr, "quorderctl: warning: %s.\n", why);
        return;
    }
    for (uint32_t i = 0; i < series.damaged_count; i++) {
        fprintf(stderr, "quorderctl: warning: %s.\n", series.damaged[i].why);
    }
    if (series.cluster_id[0] != '\0' && strcmp(series.cluster_id, cluster_id) != 0) {
        fprintf(stderr,
                "quorderctl: warning: %s also has backups of cluster %s, so `verify` and `restore` "
                "will reject it: give each cluster its own directory.\n",
                directory, series.cluster_id);
    }
    series_close(&series);
}

/* A damaged backup must not replace an intact one, nor pass for one. */
static bool
add_damaged_suffix(struct target *target)
{
    size_t size = strlen(target->path), room = sizeof target->path - size;
    errno = ENAMETOOLONG;
    return (size_t)snprintf(target->path + size, room, ".damaged") < room;
}

/* Gives the complete file its final name. Makes its content and its name durable. */
static bool
finish_target(struct target *target, const struct backup_fetch *fetch)
{
    const struct manifest *manifest = &fetch->manifest;
    if (!backup_fetch_is_accepted(
            fetch)) { /* The directory may have changed during the transfer. */
        return false;
    }
    if (is_directory(target->path)) {
        warn_of_other_cluster(target->path, manifest->cluster_id);
    }
    target->is_damaged = backup_fetch_report_damage(fetch);
    bool has_name = is_directory(target->path) ? make_name(target, manifest)
                                               : !target->is_damaged || add_damaged_suffix(target);
    return (has_name && fsync(target->fd) == 0 && rename(target->part, target->path) == 0 &&
            sync_parent(target->path)) ||
           report_write_error(target->path);
}

/* Returns whether the file may be written: it must not exist, unless it is a regular file and
 * --force is given. Call this only while holding the lock that open_target() takes. Otherwise
 * another process could create the file after this check. */
static bool
may_write(const struct ctl *ctl, const struct target *target)
{
    struct stat found;
    if (stat(target->path, &found) != 0 || S_ISDIR(found.st_mode)) {
        return true;
    }
    if (!S_ISREG(found.st_mode)) { /* rename() would remove the device or pipe. */
        fprintf(stderr,
                "quorderctl: %s is not a regular file; use `backup create -` and redirect the "
                "output.\n",
                target->path);
        return false;
    }
    if (ctl->given[KEY_FORCE]) {
        return true;
    }
    fprintf(stderr,
            "quorderctl: %s already exists; choose another name, or replace it with --force.\n",
            target->path);
    return false;
}

/* Creates `path` as a directory if it is missing and its name has no extension, as in /srv/quorder.
 * A file with that name would make all later backups fail. --force always refers to a file. */
static bool
make_missing_directory(const struct ctl *ctl, const char *path)
{
    const char *slash = strrchr(path, '/');
    bool names_directory =
        strchr(slash == NULL ? path : slash, '.') == NULL && !ctl->given[KEY_FORCE];
    if (!names_directory || access(path, F_OK) == 0) {
        return true;
    }
    if (mkdir(path, 0700) != 0 || !sync_parent(path)) {
        return errno == EEXIST || report_write_error(path);
    }
    fprintf(stderr, "quorderctl: created the directory %s.\n", path);
    return true;
}

/* Returns the directory that must accept a backup at `path`, or NULL. A named .tar file is only
 * checked among the files of `backup follow`: other directories may collect unrelated backups. */
static const char *
find_guarded_directory(const char *path, char buffer[PATH_SIZE])
{
    int error;
    bool is_followed = false;
    if (is_directory(path)) {
        return path;
    }
    (void)snprintf(buffer, PATH_SIZE, "%s", path);
    const char *parent = dirname(buffer);
    DIR *listing = fnmatch("*.tar", path, 0) == 0 ? opendir(parent) : NULL;
    if (listing == NULL) {
        return NULL;
    }
    for (const char *name; !is_followed && (name = directory_next(listing, &error)) != NULL;) {
        is_followed = fnmatch("*.followed", name, 0) == 0;
    }
    (void)closedir(listing);
    return is_followed ? parent : NULL;
}

static int
create_file(struct ctl *ctl, const char *path)
{
    char parent[PATH_SIZE];
    struct target target;
    struct backup_fetch fetch;
    if (!make_missing_directory(ctl, path) || !open_target(&target, path)) {
        return EXIT_ERROR;
    }
    if (!may_write(ctl, &target)) {
        (void)unlink(target.part);
        (void)close(target.fd);
        return EXIT_ERROR;
    }
    const char *guarded = find_guarded_directory(path, parent);
    int status = backup_fetch_to_file(&fetch, ctl, target.fd, guarded);
    if (status == EXIT_OK && !finish_target(&target, &fetch)) {
        status = EXIT_ERROR;
    }
    (void)close(target.fd);
    if (status == EXIT_OK) {
        backup_fetch_end(&fetch);
        json_t *object = make_row(target.path, &fetch.manifest, fetch.size);
        if (ctl->format == FORMAT_TABLE) {
            print_row(stdout, object);
        } else {
            ctl_print_json(ctl, object);
        }
        json_decref(object);
        if (guarded != NULL && !is_directory(path)) {
            fprintf(stderr,
                    "quorderctl: warning: `backup follow` prunes this directory, so %s will expire "
                    "like the other backups. To keep it, copy it elsewhere.\n",
                    path);
        }
        status = target.is_damaged ? EXIT_DAMAGED : EXIT_OK;
    } else {
        (void)unlink(target.part);
    }
    backup_fetch_free(&fetch);
    return status;
}

int
run_backup_create(struct ctl *ctl)
{
    const char *path = ctl->arguments[0];
    struct backup_fetch fetch;
    if (clock_guard_is_wanted("quorderctl")) {
        clock_guard_start(NULL); /* The file's name has the time at the end of the transfer. */
    }
    int status = ctl_check_node(ctl);
    if (status != EXIT_OK) {
        return status;
    }
    if (strcmp(path, "-") != 0) {
        return create_file(ctl, path);
    }
    if (isatty(STDOUT_FILENO) != 0) {
        fprintf(stderr, "quorderctl: a backup is binary; redirect it to a file or a program.\n");
        return EXIT_USAGE;
    }
    status = backup_fetch(&fetch, ctl, STDOUT_FILENO);
    if (status == EXIT_OK) {
        backup_fetch_end(&fetch);
        json_t *object = make_row(path, &fetch.manifest, fetch.size);
        print_row(stderr, object);
        json_decref(object);
        status = backup_fetch_report_damage(&fetch) ? EXIT_DAMAGED : EXIT_OK;
    }
    backup_fetch_free(&fetch);
    return status;
}

/* -- backup verify ----------------------------------------------------------------------------- */

/* Verifies one backup file and adds a row for it to `rows`. If the file is damaged, prints which
 * part of it is damaged and returns false. */
static bool
verify_archive(const char *path, json_t *rows, bool is_alone)
{
    struct manifest manifest;
    struct stat found;
    char why[ARCHIVE_WHY_MAX];
    if (!archive_read(path, ARCHIVE_READ, NULL, &manifest, why)) {
        fprintf(stderr, "quorderctl: %s.\n", why);
        return false;
    }
    uint64_t size = stat(path, &found) == 0 ? (uint64_t)found.st_size : 0;
    json_t *row = make_row(path, &manifest, size);
    if (is_alone) {
        struct series_state state = {.manifest = manifest};
        backup_report_add(row, &(struct series){.states = &state, .states_count = 1});
    }
    json_add(rows, row);
    manifest_free(&manifest);
    return true;
}

static int
is_archive(const struct dirent *entry)
{
    size_t size = strlen(entry->d_name);
    return size > 4 && strcmp(entry->d_name + size - 4, ".tar") == 0 ? 1 : 0;
}

/* Drops the damaged states. Those with a row have already been read. */
static void
drop_damaged_states(struct series *series, const json_t *rows)
{
    for (uint32_t at = series->states_count; at-- > 0;) {
        char path[SERIES_PATH_MAX];
        bool has_row = false;
        series_path(series, series->states[at].name, path);
        for (size_t i = 0; i < json_array_size(rows) && !has_row; i++) {
            has_row = strcmp(json_string_value(json_object_get(json_array_get(rows, i), "file")),
                             path) == 0;
        }
        if (!has_row && !series->states[at].is_omitted) {
            (void)series_check_state(series, at);
        }
    }
}

static void
print_omitted(const struct series *series)
{
    unsigned count = 0;
    for (uint32_t at = 0; at < series->states_count; at++) {
        count += series->states[at].is_omitted ? 1 : 0;
    }
    if (count > 0) {
        fprintf(stderr,
                "quorderctl: the download has omitted %u of %u full backups; they are not "
                "verified, but count for the ranges.\n",
                count, series->states_count);
    }
}

/* verify_archive() reports the damaged files that exist. */
static void
print_failed_downloads(const struct series *series)
{
    for (uint32_t i = 0; i < series->damaged_count; i++) {
        char path[SERIES_PATH_MAX];
        series_path(series, series->damaged[i].name, path);
        if (access(path, F_OK) != 0) {
            fprintf(stderr, "quorderctl: warning: skipped %s.\n", series->damaged[i].why);
        }
    }
}

static void
report_no_backup(const char *directory)
{
    struct series series;
    char ignored[ARCHIVE_WHY_MAX];
    bool has_omitted =
        series_open_with_omitted(directory, &series, ignored) && series.states_count > 0;
    print_failed_downloads(&series);
    fprintf(stderr, "quorderctl: %s contains no backup%s.\n", directory,
            has_omitted ? " that was downloaded; `quorderd restore` names the one to fetch" : "");
    series_close(&series);
}

/* Verifies the log in the directory, if there is one. `backup follow` has written this log, which
 * contains the Raft entries that follow the snapshots in the .tar files. */
static bool
verify_log(const char *directory, json_t *rows, bool has_damaged_archive)
{
    struct series series;
    char why[ARCHIVE_WHY_MAX], path[SERIES_PATH_MAX];
    bool opened = series_open_with_omitted(directory, &series, why);
    print_omitted(&series);
    print_failed_downloads(&series);
    drop_damaged_states(&series, rows);
    bool is_valid = opened && series_verify(&series, why);
    if (!is_valid) {
        fprintf(stderr, "quorderctl: %s.\n", why);
    } else if (series.segments_count > 0 && !has_damaged_archive) {
        json_t *row = json_object();
        series_path(&series, "*.log", path);
        json_set(row, "file", json_text(path));
        json_set(row, "cluster_id", json_text(series.cluster_id));
        json_set(row, "seq", json_null());
        json_set(row, "time", series.time != 0 ? json_integer(series.time) : json_null());
        json_set(row, "size", json_integer((json_int_t)series_log_size(&series)));
        json_add(rows, row);
    }
    if (opened && json_array_size(rows) > 0) {
        backup_report_add(json_array_get(rows, json_array_size(rows) - 1), &series);
        json_decref(backup_report_gaps(&series));
    }
    series_close(&series);
    return is_valid;
}

static bool
verify_directory(const char *given, json_t *rows)
{
    char directory[PATH_SIZE], why[ARCHIVE_WHY_MAX];
    struct dirent **entries;
    if (!sealed_locate(given, directory, why)) {
        fprintf(stderr, "quorderctl: %s\n", why);
        return false;
    }
    int count = scandir(directory, &entries, is_archive, alphasort);
    bool is_valid = count > 0;
    if (count < 0) {
        fprintf(stderr, "quorderctl: cannot open %s: %s.\n", directory, strerror(errno));
        return false;
    }
    if (count == 0) {
        report_no_backup(directory);
        free(entries);
        return false;
    }
    for (int i = 0; i < count; i++) {
        char path[PATH_SIZE];
        int size = snprintf(path, sizeof path, "%s/%s", directory, entries[i]->d_name);
        struct stat found;
        /* `backup follow` may have removed the file since the directory was read. */
        bool is_removed = lstat(path, &found) != 0 && errno == ENOENT;
        is_valid = size > 0 && (size_t)size < sizeof path &&
                   (is_removed || verify_archive(path, rows, false)) && is_valid;
        free(entries[i]); /* Not mem_free(), because scandir() has allocated it. */
    }
    free(entries);
    return verify_log(directory, rows, !is_valid) && is_valid;
}

int
run_backup_verify(struct ctl *ctl)
{
    const char *path = ctl->arguments[0];
    char why[ARCHIVE_WHY_MAX];
    if (!sealed_check_download(path, why)) {
        fprintf(stderr, "quorderctl: %s.\n", why);
        return EXIT_ERROR;
    }
    json_t *rows = json_array();
    bool is_valid =
        is_directory(path) ? verify_directory(path, rows) : verify_archive(path, rows, true);
    if (ctl->format != FORMAT_TABLE) {
        ctl_print_rows(ctl, rows, columns, sizeof columns / sizeof columns[0]);
    } else {
        size_t index = 0;
        json_t *row = NULL;
        json_array_foreach(rows, index, row)
        {
            print_row(stdout, row);
            backup_report_print(row);
            if (index + 1 < json_array_size(rows)) {
                puts("");
            } else if (is_valid) {
                puts(json_array_size(json_object_get(row, "overlaps")) > 0
                         ? "The backup is intact, but two clusters have written to it, so a "
                           "restore asks which was real."
                         : "The backup is intact.");
            }
        }
    }
    json_decref(rows);
    return is_valid ? EXIT_OK : EXIT_ERROR;
}
