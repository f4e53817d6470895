/* directory: lists, syncs and removes directories. Thread: any; blocks on disk. */
#ifndef COMMON_DIRECTORY_H
#define COMMON_DIRECTORY_H

#include <dirent.h>
#include <stdbool.h>

/* Returns the next name, skipping "." and "..". The name is valid until the next call. Returns NULL
 * at the end of the directory or after an error. `*error_out` gets that error's errno, or 0, so
 * that the caller cannot take an incomplete list for the whole. */
const char *directory_next(DIR *listing, int *error_out);

/* Makes the names in a directory durable, after files were created, renamed or removed. Sets errno
 * if it returns false. */
bool directory_sync(const char *path);

/* Removes a file, or a directory with its contents. Follows no symbolic link, and enters no other
 * file system. Returns true if the path no longer exists. Otherwise it has removed as much as it
 * could, and errno has the first error. */
bool tree_remove(const char *path);

#endif
