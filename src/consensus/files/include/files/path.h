/* path: paths in a node directory. Thread: any. */
#ifndef CONSENSUS_PATH_H
#define CONSENSUS_PATH_H

#include "common/limits.h"

/* Writes DIRECTORY/NAME to `out`. Ends the process if the path is too long (FATAL_DIRECTORY). */
void path_in(const char *directory, const char *name, char out[QO_PATH_MAX]);

#endif
