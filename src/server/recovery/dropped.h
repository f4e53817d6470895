/*
 * dropped: lists and saves the log entries that `quorderd recover --until` drops.
 *
 * The copy consists of two files in DIRECTORY/dropped. FIRST-LAST-term-TERM.log has the entries in
 * the format of backup/journal.h, and the .txt file has their list. The index and term of the last
 * entry identify a Raft log, so a later recovery never overwrites other entries. No node reads or
 * deletes these files.
 *
 * Thread: main.
 */
#ifndef SERVER_RECOVERY_DROPPED_H
#define SERVER_RECOVERY_DROPPED_H

#include <stdio.h>

#include "consensus/recovery.h"

#define DROPPED_DIRECTORY "dropped"

/* Prints a line for each command or operation in the entries after `kept`. On failure, this
 * function and the next one return false and set errno. */
bool dropped_list(const struct recovery *recovery, uint64_t kept, FILE *out);

/* Writes the copy durably, unless the entries after `kept` have no commands. */
bool dropped_save(const struct recovery *recovery, uint64_t kept);

#endif
