/*
 * scratch: temporary directories that are removed when the process ends.
 *
 * The process may end without cleaning up, for example after a RocksDB error or Ctrl-C. So a child
 * process waits until it has ended, and then removes the directories.
 *
 * Thread: one at a time.
 */
#ifndef REHEARSAL_SCRATCH_H
#define REHEARSAL_SCRATCH_H

#include <stdbool.h>

#include "common/limits.h"

struct scratch {
    char path[QO_PATH_MAX + 1];
};

/* Makes an empty directory. Returns false and sets errno on failure. */
bool scratch_make(struct scratch *scratch_out);
/* Removes the directory with its content. */
void scratch_remove(const struct scratch *scratch);

#endif
