/* replace_file: writes a small file atomically. Thread: any; blocks on the disk. */
#ifndef CTL_REPLACE_FILE_H
#define CTL_REPLACE_FILE_H

#include <stdbool.h>
#include <sys/types.h>

#include "common/bytes.h"

/* A concurrent reader finds either the old or the new content. On failure, returns false and sets
 * errno. */
bool replace_file(const char *path, struct bytes content, mode_t mode);

#endif
