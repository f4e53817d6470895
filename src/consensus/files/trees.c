/* See trees.h. Thread: any. */
#include "files/trees.h"

#include <sys/stat.h>

#include "files/path.h"

bool
tree_exists(const char *directory, const char *name)
{
    char path[QO_PATH_MAX];
    struct stat found;
    path_in(directory, name, path);
    return lstat(path, &found) == 0;
}
