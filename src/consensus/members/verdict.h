/*
 * verdict: stops a member whose digest differs from that of a majority (digests.h), and keeps it
 * stopped until it is rebuilt.
 *
 * The verdict is the empty file DIRECTORY/store/wrong. Because the file is inside the store, it
 * disappears in the same step in which a rebuild moves or replaces that store. Because it is empty,
 * it cannot be torn, and needs no free block.
 *
 * Thread: the loop's; blocks on disk.
 */
#ifndef CONSENSUS_MEMBERS_VERDICT_H
#define CONSENSUS_MEMBERS_VERDICT_H

#include <stdbool.h>

#include "digests.h"

/* Records the verdict, and ends the process (FATAL_DIGEST). `directory` may be NULL. */
_Noreturn void verdict_end_process(const char *directory, const struct digests_verdict *verdict);

/* Ends the process (FATAL_DIGEST) if the store in this node directory was found wrong. */
void verdict_check_directory(const char *directory);

/* Returns false and writes a message to `text_out` if the store was found wrong. */
bool verdict_allows_recovery(const char *directory, char *text_out);

#endif
