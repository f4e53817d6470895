/*
 * together: gives all members that are restored from one directory the same state, although
 * `quorderctl backup follow` may add log entries to the directory between the restores. Members
 * with different states would reject each other.
 *
 * The first restore records its last log entry in a hidden file of the directory, and the restores
 * of the other members stop at this entry. The record is for one cluster id and one list of
 * members. It is replaced when a member is restored a second time, and expires TOGETHER_S after the
 * last restore. If the directory is not writable, there is no record, and the operator has to pass
 * the entry with --until.
 *
 * Thread: main.
 */
#ifndef SERVER_BACKUP_TOGETHER_H
#define SERVER_BACKUP_TOGETHER_H

#include "consensus/consensus.h"

enum { TOGETHER_S = 900 };

/* Returns the last log entry of the members that were restored before this one, or 0. */
uint64_t together_read(const char *directory, const struct consensus_identity *identity);

/* Records that a member was restored up to the entry `index`. `continues` is true if
 * together_read() has returned this entry. The record then also keeps the members that were
 * restored before. */
void together_write(const char *directory, const struct consensus_identity *identity,
                    uint64_t index, bool continues);

#endif
