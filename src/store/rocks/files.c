/* See store/files.h. Thread: any. */
#include "store/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/directory.h"
#include "common/hash.h"

static const char part_suffix[] = ".part";

struct path {
    char text[QO_PATH_MAX + STORE_FILE_NAME_MAX + 16];
};

static struct path
file_path(const char *directory, const char *name, bool part)
{
    struct path path;
    int size =
        snprintf(path.text, sizeof path.text, "%s/%s%s", directory, name, part ? part_suffix : "");
    QO_PRE(size > 0 && (size_t)size < sizeof path.text);
    return path;
}

/* -- Reading ------------------------------------------------------------------------------- */

bool
files_read(const char *directory, const char *name, uint64_t offset, size_t size, struct buf *out)
{
    struct path path = file_path(directory, name, false);
    int fd = open(path.text, O_RDONLY | O_CLOEXEC);
    size_t done = 0;
    uint8_t *at = buf_reserve(out, size);
    ssize_t more = fd >= 0 ? 1 : 0;
    while (more > 0 && done < size) {
        more = pread(fd, at + done, size - done, (off_t)(offset + done));
        done += more > 0 ? (size_t)more : 0;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    out->size += done == size ? size : 0;
    return done == size;
}

/* Returns false if the file cannot be read or is not a regular file. */
static bool
describe_file(const char *directory, const char *name, struct buf *tail,
              struct store_file *file_out)
{
    struct stat found;
    struct path path = file_path(directory, name, false);
    if (stat(path.text, &found) != 0 || !S_ISREG(found.st_mode)) {
        return false;
    }
    uint64_t size = (uint64_t)found.st_size;
    uint64_t from = size > STORE_MARK_BYTES ? size - STORE_MARK_BYTES : 0;
    buf_clear(tail);
    if (!files_read(directory, name, from, (size_t)(size - from), tail)) {
        return false;
    }
    (void)snprintf(file_out->name, sizeof file_out->name, "%s", name);
    file_out->size = size;
    file_out->mark = hash_crc32c(buf_bytes(tail));
    return true;
}

uint32_t
files_list(const char *directory, struct store_file **files_out)
{
    struct buf files = {0}, tail = {0};
    struct store_file file;
    DIR *listing = opendir(directory);
    int error;
    if (listing == NULL) {
        return UINT32_MAX;
    }
    for (const char *name; (name = directory_next(listing, &error)) != NULL;) {
        /* The store creates only regular files with short names. All others are ignored. */
        if (strlen(name) <= STORE_FILE_NAME_MAX && describe_file(directory, name, &tail, &file)) {
            buf_append(&files, &file, sizeof file);
        }
    }
    (void)closedir(listing);
    buf_free(&tail);
    if (error != 0) {
        buf_free(&files);
        errno = error;
        return UINT32_MAX;
    }
    *files_out = (struct store_file *)(void *)files.data;
    return (uint32_t)(files.size / sizeof file);
}

/* -- Writing ------------------------------------------------------------------------------- */

bool
files_make_directory(const char *directory)
{
    struct path path;
    QO_PRE(strlen(directory) <= QO_PATH_MAX);
    (void)snprintf(path.text, sizeof path.text, "%s", directory);
    for (char *slash = strchr(path.text + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(path.text, 0700) != 0 && errno != EEXIST) {
            return false;
        }
        *slash = '/';
    }
    return mkdir(path.text, 0700) == 0 || errno == EEXIST;
}

bool
files_write(const char *directory, const char *name, uint64_t offset, struct bytes bytes)
{
    struct path path = file_path(directory, name, true);
    int fd = open(path.text, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    size_t done = 0;
    ssize_t more = fd >= 0 ? 1 : -1;
    while (more > 0 && done < bytes.size) {
        more = pwrite(fd, bytes.data + done, bytes.size - done, (off_t)(offset + done));
        done += more > 0 ? (size_t)more : 0;
    }
    int error = errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    errno = error;
    return fd >= 0 && done == bytes.size;
}

bool
files_finish(const char *directory, const char *name)
{
    struct path part = file_path(directory, name, true), whole = file_path(directory, name, false);
    int fd = open(part.text, O_RDONLY | O_CLOEXEC);
    bool synced = fd >= 0 && fsync(fd) == 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return synced && rename(part.text, whole.text) == 0 && directory_sync(directory);
}

bool
files_remove(const char *directory, const char *name)
{
    struct path part = file_path(directory, name, true), whole = file_path(directory, name, false);
    return (unlink(part.text) == 0 || errno == ENOENT) &&
           (unlink(whole.text) == 0 || errno == ENOENT);
}

bool
files_remove_all(const char *directory)
{
    const struct dirent *entry;
    DIR *listing = opendir(directory);
    if (listing == NULL) {
        return errno == ENOENT;
    }
    while ((entry = readdir(listing)) != NULL) {
        (void)unlinkat(dirfd(listing), entry->d_name, 0);
    }
    (void)closedir(listing);
    return rmdir(directory) == 0;
}

bool
files_move(const char *from, const char *to)
{
    char parent[QO_PATH_MAX + 1];
    const char *end = strrchr(to, '/');
    QO_PRE(end != NULL && end - to <= QO_PATH_MAX);
    (void)snprintf(parent, sizeof parent, "%.*s", (int)(end - to), to);
    return rename(from, to) == 0 && directory_sync(parent);
}
