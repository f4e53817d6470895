/* See directories.h. Thread: any. */
#include "directories.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/directory.h"
#include "common/limits.h"

void
directory_make(const char *path)
{
    if (mkdir(path, 0700) != 0 && errno != EEXIST) {
        qo_fatal(fatal_of_path(errno), "cannot create directory %s: %s", path, strerror(errno));
    }
}

void
directory_names(const char *path, void (*each)(void *context, const char *name), void *context)
{
    DIR *directory = opendir(path);
    int error = errno;
    const char *name;
    while (directory != NULL && (name = directory_next(directory, &error)) != NULL) {
        each(context, name);
    }
    if (directory == NULL || error != 0) {
        qo_fatal(FATAL_STORAGE, "cannot read directory %s: %s", path, strerror(error));
    }
    closedir(directory);
}

static void
remove_directory_file(void *context, const char *name)
{
    const char *directory = context;
    char path[QO_PATH_MAX + NAME_MAX + 2];
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    if (unlink(path) != 0 && errno != ENOENT) {
        qo_fatal(FATAL_STORAGE, "cannot remove %s: %s", path, strerror(errno));
    }
}

void
directory_remove(const char *path)
{
    union {
        const char *given;
        void *context;
    } directory = {.given = path};
    struct stat status;
    if (stat(path, &status) != 0 && errno == ENOENT) {
        return;
    }
    directory_names(path, remove_directory_file, directory.context);
    if (rmdir(path) != 0) {
        qo_fatal(FATAL_STORAGE, "cannot remove %s: %s", path, strerror(errno));
    }
}

/* Makes the entries of the parent directory durable. */
static void
sync_parent_directory(const char *path)
{
    char parent[QO_PATH_MAX + 1];
    const char *end = strrchr(path, '/');
    QO_PRE(end != NULL && end - path <= QO_PATH_MAX);
    memcpy(parent, path, (size_t)(end - path));
    parent[end - path] = '\0';
    if (!directory_sync(parent)) {
        qo_fatal(FATAL_STORAGE, "cannot sync directory %s: %s", parent, strerror(errno));
    }
}

bool
directory_rename(const char *from, const char *to)
{
    bool renamed = rename(from, to) == 0;
    if (!renamed && errno != ENOTEMPTY && errno != EEXIST) {
        qo_fatal(FATAL_STORAGE, "cannot rename %s: %s", from, strerror(errno));
    }
    /* Also syncs if `to` existed: the process may have crashed between an earlier rename and its
     * sync. */
    sync_parent_directory(to);
    return renamed;
}
