/*
 * folder: a temporary directory of a test.
 */
#ifndef SUPPORT_FOLDER_H
#define SUPPORT_FOLDER_H

#include "support/test.h"

#include <dirent.h>
#include <stdlib.h>
#include <unistd.h>

/* Creates the directory. `path` must end with XXXXXX, which is replaced by a unique suffix. */
static inline void
folder_make(char *path)
{
    assert_non_null(mkdtemp(path));
}

/* Removes the directory and the files in it. */
static inline void
folder_remove(const char *path)
{
    const struct dirent *entry;
    DIR *listing = opendir(path);
    assert_non_null(listing);
    while ((entry = readdir(listing)) != NULL) {
        (void)unlinkat(dirfd(listing), entry->d_name, 0);
    }
    assert_int_equal(closedir(listing), 0);
    assert_int_equal(rmdir(path), 0);
}

#endif
