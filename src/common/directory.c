/* See directory.h. Thread: any. */
#include "common/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

const char *
directory_next(DIR *listing, int *error_out)
{
    const struct dirent *entry;
    do {
        errno = 0;
        entry = readdir(listing);
    } while (entry != NULL &&
             (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0));
    *error_out = entry == NULL ? errno : 0;
    return entry == NULL ? NULL : entry->d_name;
}

bool
directory_sync(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool synced = fd >= 0 && fsync(fd) == 0;
    int error = errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    errno = error;
    return synced;
}

bool
tree_remove(const char *path)
{
    char *roots[] = {NULL, NULL};
    memcpy(&roots[0], &path, sizeof path); /* fts_open() does not change it. */
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL);
    if (tree == NULL) {
        return errno == ENOENT;
    }
    int error = 0;
    for (const FTSENT *file; (file = fts_read(tree)) != NULL;) {
        /* A directory appears again after its contents. */
        if (file->fts_info != FTS_D && remove(file->fts_path) != 0 && errno != ENOENT) {
            error = error != 0 ? error : errno;
        }
    }
    error = error != 0 ? error : errno; /* fts_read() sets it to 0 at the end. */
    (void)fts_close(tree);
    errno = error;
    return error == 0;
}
