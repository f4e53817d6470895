/*
 * drill: the file DIRECTORY/drill (files/checked.h), which marks the result of a drill
 * (consensus/recovery.h) permanently. Format: cluster_id:bytes8 address:bytes16, both of the
 * original member. Thread: main; blocks on disk.
 */
#ifndef CONSENSUS_START_DRILL_H
#define CONSENSUS_START_DRILL_H

#include "consensus/recovery.h"

/* On failure, returns false and sets errno. */
bool drill_write(const char *directory, const struct recovery_original *original);

#endif
