/* trees: finds the files and directories of a node. Thread: any; blocks on the disk. */
#ifndef CONSENSUS_TREES_H
#define CONSENSUS_TREES_H

#include <stdbool.h>

/* Returns whether DIRECTORY/NAME exists, as a file or a directory. */
bool tree_exists(const char *directory, const char *name);

#endif
