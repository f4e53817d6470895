/*
 * The command `backup download`. It downloads an off-site copy (backup/sealed.h) with rclone, but
 * only the newest full backup of each subdirectory. Of the others it saves the manifests, from
 * which a restore can tell whether it needs them (backup/series.h). A manifest is at the end of its
 * archive, so it takes only a short read.
 *
 * Thread: main.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/sealed.h"
#include "cli/output.h"
#include "commands.h"
#include "tools/json.h"

/* The first read covers the manifest of about 2,500 files. */
enum { TAIL_BYTES_MIN = 256 * 1024, TAIL_GROWTH = 16, READ_BYTES = 64 * 1024, WORDS_MAX = 12 };

struct full_backup {
    const char *path; /* Below the remote and the directory. */
    int64_t size;
    uint64_t epoch, index; /* Zeros if the manifest is unreadable. */
    bool is_unreachable;   /* rclone has failed to read the manifest. */
};

struct download {
    const char *remote, *directory;
    struct buf listing; /* Has the paths of `backups`. */
    struct full_backup *backups;
    size_t count;
    bool has_failed;        /* A file is missing, and a restore may not notice it. */
    bool has_failed_backup; /* A full backup is missing, and a restore will notice it. */
};

/* -- rclone ------------------------------------------------------------------------------------ */

/* Returns 0 or an errno. */
static int
spawn_rclone(const char *const *words, int output_fd, pid_t *pid_out)
{
    char program[] = "rclone", *line[WORDS_MAX + 2] = {program};
    posix_spawn_file_actions_t actions;
    for (size_t i = 0; i < WORDS_MAX && words[i] != NULL; i++) {
        memcpy(&line[i + 1], &words[i], sizeof line[0]); /* posix_spawnp() does not change them. */
    }
    (void)posix_spawn_file_actions_init(&actions);
    int error = posix_spawn_file_actions_adddup2(&actions, output_fd, STDOUT_FILENO);
    if (error == 0) {
        error = posix_spawnp(pid_out, program, &actions, NULL, line, environ);
    }
    (void)posix_spawn_file_actions_destroy(&actions);
    return error;
}

static bool
read_output(int fd, struct buf *output)
{
    ssize_t size;
    do {
        size = read(fd, buf_reserve(output, READ_BYTES), READ_BYTES);
        output->size += size > 0 ? (size_t)size : 0;
    } while (size > 0 || (size < 0 && errno == EINTR));
    return size == 0;
}

/* Runs rclone, which prints its own errors. `words` ends with NULL. If `output` is NULL, rclone's
 * output goes to standard error. */
static bool
run_rclone(const char *const *words, struct buf *output)
{
    int ends[2], status;
    pid_t pid = 0;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        fprintf(stderr, "quorderctl: cannot create a socket: %s.\n", strerror(errno));
        return false;
    }
    int error = spawn_rclone(words, output != NULL ? ends[1] : STDERR_FILENO, &pid);
    (void)close(ends[1]);
    bool is_read = output == NULL || read_output(ends[0], output);
    (void)close(ends[0]);
    if (error != 0) {
        fprintf(stderr, "quorderctl: cannot run rclone: %s.\n", strerror(error));
        return false;
    }
    return waitpid(pid, &status, 0) == pid && WIFEXITED(status) && WEXITSTATUS(status) == 0 &&
           is_read;
}

/* Returns the string BASE/PATHSUFFIX, which belongs to `out`. */
static const char *
join_path(const char *base, const char *path, const char *suffix, struct buf *out)
{
    size_t size = strlen(base);
    bool is_root = size > 0 && (base[size - 1] == ':' || base[size - 1] == '/');
    buf_clear(out);
    buf_format(out, "%s%s%s%s", base, is_root ? "" : "/", path, suffix);
    buf_put_u8(out, 0);
    return (const char *)out->data;
}

/* -- Full backups ------------------------------------------------------------------------------ */

/* Rejects empty, `.` and `..` components, with which a path could lead out of the directory. */
static bool
is_plain_path(const char *path)
{
    for (;; path++) {
        size_t size = strcspn(path, "/");
        if (size <= 2 && strspn(path, ".") == size) {
            return false;
        }
        path += size;
        if (*path == '\0') {
            return true;
        }
    }
}

static bool
list_full_backups(struct download *download)
{
    const char *const words[] = {"lsf",          "--progress=false", "--recursive",
                                 "--files-only", "--format=sp",      "--include=*.tar",
                                 "--",           download->remote,   NULL};
    struct buf backups = {0};
    char *rest = NULL;
    if (!run_rclone(words, &download->listing)) {
        fprintf(stderr, "quorderctl: cannot list %s.\n", download->remote);
        return false;
    }
    buf_put_u8(&download->listing, 0);
    for (char *line = strtok_r((char *)download->listing.data, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        char *end;
        struct full_backup backup = {.size = strtoll(line, &end, 10)};
        if (*end == ';' && !is_plain_path(end + 1)) {
            fprintf(stderr, "quorderctl: skipping the invalid path '%s'; remove it from %s.\n",
                    end + 1, download->remote);
            download->has_failed = true;
        } else if (*end == ';') {
            backup.path = end + 1;
            buf_append(&backups, &backup, sizeof backup);
        }
    }
    download->backups = (struct full_backup *)(void *)backups.data;
    download->count = backups.size / sizeof *download->backups;
    if (download->count == 0) {
        fprintf(stderr, "quorderctl: %s contains no full backup.\n", download->remote);
    }
    return download->count > 0;
}

/* Returns the text of the manifest, which belongs to `tail`, or nothing if it is unreadable. Sets
 * `is_unreachable`. */
static struct bytes
fetch_manifest(const struct download *download, struct full_backup *backup, struct buf *tail)
{
    struct buf source = {0};
    struct bytes text = BYTES_NONE;
    char offset[40];
    const char *const words[] = {"cat",
                                 "--progress=false",
                                 offset,
                                 "--",
                                 join_path(download->remote, backup->path, "", &source),
                                 NULL};
    bool is_found = false;
    for (int64_t size = TAIL_BYTES_MIN, from = backup->size;
         !is_found && from > 0 && size <= ARCHIVE_MANIFEST_BYTES_MAX; size *= TAIL_GROWTH) {
        from = backup->size > size ? backup->size - size : 0;
        (void)snprintf(offset, sizeof offset, "--offset=%" PRId64, from);
        buf_clear(tail);
        if (!run_rclone(words, tail)) {
            fprintf(stderr, "quorderctl: rclone cannot read %s.\n", (const char *)source.data);
            backup->is_unreachable = true;
            break;
        }
        is_found = archive_find_manifest(buf_bytes(tail), &text);
    }
    buf_free(&source);
    return is_found ? text : BYTES_NONE;
}

/* Creates the directories above the file. */
static bool
write_file(char *path, struct bytes text)
{
    for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        (void)mkdir(path, 0700);
        *slash = '/';
    }
    FILE *file = fopen(path, "we");
    bool is_written =
        file != NULL && (text.size == 0 || fwrite(text.data, text.size, 1, file) == 1);
    if (file == NULL || fclose(file) != 0 || !is_written) {
        fprintf(stderr, "quorderctl: cannot write %s: %s.\n", path, strerror(errno));
        return false;
    }
    return true;
}

/* Saves the manifest, and sets `epoch` and `index`. If it is unreadable, keeps the one from an
 * earlier run, or else saves an empty file, so that a restore never overlooks the full backup. */
static bool
save_manifest(const struct download *download, struct full_backup *backup)
{
    struct buf target = {0}, tail = {0};
    struct manifest manifest;
    (void)unlink(join_path(download->directory, backup->path, SERIES_FAILED, &target));
    const char *path = join_path(download->directory, backup->path, SERIES_OMITTED, &target);
    struct bytes text = fetch_manifest(download, backup, &tail);
    bool is_saved =
        (text.size == 0 && access(path, F_OK) == 0) || write_file((char *)target.data, text);
    if (is_saved && archive_read_manifest(path, &manifest)) {
        backup->epoch = manifest.epoch;
        backup->index = manifest.index;
        manifest_free(&manifest);
    }
    buf_free(&tail);
    buf_free(&target);
    return is_saved;
}

static struct bytes
parent_of(const struct full_backup *backup)
{
    const char *slash = strrchr(backup->path, '/');
    return bytes_make(backup->path, slash != NULL ? (size_t)(slash - backup->path) : 0);
}

/* Sorts like the full backups of a series. */
static bool
is_newer(const struct full_backup *one, const struct full_backup *other)
{
    return one->epoch != other->epoch   ? one->epoch > other->epoch
           : one->index != other->index ? one->index > other->index
                                        : strcmp(one->path, other->path) > 0;
}

/* A file with a damaged manifest is downloaded too, so that a restore can judge its damage. */
static bool
is_wanted(const struct download *download, const struct full_backup *backup)
{
    if (backup->is_unreachable && backup->index == 0) {
        return false;
    }
    for (size_t i = 0; i < download->count && backup->index != 0; i++) {
        const struct full_backup *other = &download->backups[i];
        if (bytes_equal(parent_of(other), parent_of(backup)) && is_newer(other, backup)) {
            return false;
        }
    }
    return true;
}

/* Otherwise a restore would ask for this file forever, instead of for the previous one. */
static void
mark_failure(struct download *download, const struct full_backup *backup)
{
    struct buf path = {0};
    (void)join_path(download->directory, backup->path, SERIES_FAILED, &path);
    download->has_failed_backup = true;
    download->has_failed |= !write_file((char *)path.data, BYTES_NONE);
    buf_free(&path);
}

/* Downloads the file if it is wanted, and returns its row of the result. */
static json_t *
fetch_full_backup(struct download *download, const struct full_backup *backup)
{
    struct buf source = {0}, target = {0};
    const char *path = join_path(download->directory, backup->path, "", &target);
    const char *const words[] = {
        "copyto", "--", join_path(download->remote, backup->path, "", &source), path, NULL};
    bool is_fetched = is_wanted(download, backup) || access(path, F_OK) == 0;
    if (is_fetched && !run_rclone(words, NULL)) {
        is_fetched = false;
        mark_failure(download, backup);
    }
    json_t *row = json_object();
    json_set(row, "file", json_text(path));
    json_set(row, "size", json_integer(backup->size));
    json_set(row, "downloaded", json_boolean(is_fetched));
    buf_free(&source);
    buf_free(&target);
    return row;
}

/* -- The command ------------------------------------------------------------------------------- */

/* Makes everything durable that this process and rclone have written to the directory. */
static bool
sync_download(const struct download *download)
{
    int fd = open(download->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_synced = fd >= 0 && syncfs(fd) == 0;
    if (!is_synced) {
        fprintf(stderr, "quorderctl: cannot sync %s: %s.\n", download->directory, strerror(errno));
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return is_synced;
}

/* A file that cannot be downloaded does not stop the others, because it may be damaged for good.
 * Returns false after a local error. */
static bool
fetch_files(struct download *download, json_t *rows)
{
    const char *const words[] = {"copy",           "--exclude=*.tar",   "--",
                                 download->remote, download->directory, NULL};
    for (size_t i = 0; i < download->count; i++) {
        if (!save_manifest(download, &download->backups[i])) {
            return false;
        }
        download->has_failed_backup |= download->backups[i].is_unreachable;
    }
    download->has_failed |= !run_rclone(words, NULL);
    for (size_t i = 0; i < download->count; i++) {
        json_add(rows, fetch_full_backup(download, &download->backups[i]));
    }
    return true;
}

/* A partial file looks like a short log or a damaged backup, so a marker blocks restores until all
 * files are on the disk. It precedes even the listing, because the directory may contain an older
 * download. */
static bool
fetch_with_marker(struct download *download, json_t *rows)
{
    struct buf marker = {0};
    const char *path = join_path(download->directory, SEALED_INCOMPLETE, "", &marker);
    bool has_log = write_file((char *)marker.data, BYTES_NONE) && sync_download(download) &&
                   list_full_backups(download) && fetch_files(download, rows) &&
                   !download->has_failed && sync_download(download);
    bool is_complete = has_log && !download->has_failed_backup;
    if (has_log && !is_complete) {
        fprintf(stderr,
                "quorderctl: the download has the whole log, but a full backup has failed; run the "
                "command again. If that file is permanently damaged, delete %s: the restore then "
                "uses an earlier full backup, or names it.\n",
                path);
    } else if (!is_complete) {
        fprintf(stderr, "quorderctl: the download is incomplete; run the command again.\n");
    } else if (unlink(path) != 0) {
        fprintf(stderr, "quorderctl: cannot remove %s: %s.\n", path, strerror(errno));
        is_complete = false;
    }
    buf_free(&marker);
    return is_complete;
}

int
run_backup_download(struct ctl *ctl)
{
    static const struct table_column columns[] = {
        {.key = "file", .title = "FILE"},
        {.key = "size", .title = "BYTES"},
        {.key = "downloaded", .title = "DOWNLOADED"},
    };
    struct download download = {.remote = ctl->arguments[0], .directory = ctl->arguments[1]};
    if (download.remote[0] == '\0' || download.directory[0] == '\0') {
        fprintf(stderr, "quorderctl: REMOTE and DIR must not be empty.\n");
        return EXIT_USAGE;
    }
    json_t *rows = json_array();
    (void)umask(077); /* The files are not encrypted. */
    bool is_complete = fetch_with_marker(&download, rows);
    if (json_array_size(rows) > 0) {
        ctl_print_rows(ctl, rows, columns, sizeof columns / sizeof columns[0]);
    }
    json_decref(rows);
    mem_free(download.backups);
    buf_free(&download.listing);
    return is_complete ? EXIT_OK : EXIT_ERROR;
}
