/*
 * fetched_state: stores the state that was fetched from another member or from a backup, until the
 * next start installs it (install.h). The node runs on its old state in the meantime.
 *
 *   DIRECTORY/incoming/   the files received so far, with the state in its subdirectory `store`
 *   DIRECTORY/reborn/     the complete state, ready to be installed:
 *     start               where the new log starts: index and term of the last entry that the state
 *                         holds, and the members at that index (io_manifest.h); with a checksum
 *     store               the state
 *     log                 the new log; created when the installation begins
 *
 * Thread: any that may block on disk.
 */
#ifndef CONSENSUS_START_FETCHED_STATE_H
#define CONSENSUS_START_FETCHED_STATE_H

#include <stdbool.h>

#include "common/bytes.h"
#include "files/checked.h"

#define INCOMING_DIRECTORY "incoming"
#define READY_DIRECTORY "reborn"

/* Reads the file `start` in the directory `ready_path` into the buffer `file`. `start_out` points
 * into that buffer. On failure, returns false and sets errno. */
bool fetched_state_read_start(const char *ready_path, uint8_t file[CHECKED_BYTES_MAX],
                              struct bytes *start_out);

/* Removes `incoming` and `reborn`, if they exist. On failure, returns false and sets errno. */
bool fetched_state_remove(const char *directory);

#endif
