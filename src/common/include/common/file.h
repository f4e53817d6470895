/* file: replaces a small file atomically. Thread: any; blocks on disk. */
#ifndef COMMON_FILE_H
#define COMMON_FILE_H

#include <sys/types.h>

#include <stdbool.h>

#include "common/bytes.h"

/* Writes and syncs a temporary file, and renames it to `path`, so that a reader finds either the
 * old or the new content. The caller syncs the directory if the new content must survive a crash.
 *
 * The temporary name is `path` with `suffix`, so that the next call replaces what a crash has left.
 * If several processes may write, pass NULL for a unique name. Sets errno if it returns false. */
bool file_replace(const char *path, const char *suffix, struct bytes content, mode_t mode);

#endif
