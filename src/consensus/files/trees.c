/* See trees.h. Thread: any. */
#include "files/trees.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "files/path.h"

bool
tree_exists(const char *directory, const char *name)
{
    char path[QO_PATH_MAX];
    struct stat found;
    path_in(directory, name, path);
    return lstat(path, &found) == 0;
}

/* `depth` limits the recursion. A node's directory tree is only three levels deep. */
static bool
remove_entry(const char *path, unsigned depth)
{
    struct stat found;
    if (lstat(path, &found) != 0) {
        return errno == ENOENT;
    }
    if (!S_ISDIR(found.st_mode) || depth == 0) {
        return unlink(path) == 0;
    }
    DIR *listing = opendir(path);
    const struct dirent *entry;
    bool removed = listing != NULL;
    while (removed && (entry = readdir(listing)) != NULL) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
            char below[QO_PATH_MAX];
            path_in(path, entry->d_name, below);
            removed = remove_entry(below, depth - 1);
        }
    }
    if (listing != NULL) {
        (void)closedir(listing);
    }
    return removed && rmdir(path) == 0;
}

bool
tree_remove(const char *path)
{
    enum { DEPTH_MAX = 6 };
    return remove_entry(path, DEPTH_MAX);
}
