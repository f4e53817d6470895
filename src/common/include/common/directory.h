/* directory: lists and syncs directories. Thread: any; blocks on disk. */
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

#endif
