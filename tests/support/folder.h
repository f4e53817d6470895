/*
 * folder: a temporary directory of a test.
 */
#ifndef SUPPORT_FOLDER_H
#define SUPPORT_FOLDER_H

#include "support/test.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Creates the directory. `path` must end with XXXXXX, which is replaced by a unique suffix. */
static inline void
folder_make(char *path)
{
    assert_non_null(mkdtemp(path));
}

/* Removes the directory and all that it contains. */
static inline void
folder_remove(const char *path)
{
    const struct dirent *entry;
    DIR *listing = opendir(path);
    assert_non_null(listing);
    while ((entry = readdir(listing)) != NULL) {
        char inner[1024];
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
            unlinkat(dirfd(listing), entry->d_name, 0) != 0 && errno == EISDIR) {
            assert_true(snprintf(inner, sizeof inner, "%s/%s", path, entry->d_name) <
                        (int)sizeof inner);
            folder_remove(inner);
        }
    }
    assert_int_equal(closedir(listing), 0);
    assert_int_equal(rmdir(path), 0);
}

#endif
