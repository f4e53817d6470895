/*
 * together: makes sure that all members that are restored from one backup directory get the same
 * state. The members are restored one after another, and `quorderctl backup follow` may add log
 * entries to the directory in the meantime. Members with different states would reject each other.
 *
 * The first restore records its last log entry in a hidden file of the directory, and the restores
 * of the other members stop at this entry. The record is for one cluster id and one list of
 * members. If a member is restored a second time, that restore counts as the first again and
 * replaces the record. The record expires TOGETHER_S seconds after the last restore. If the
 * directory is not writable, there is no record, and the operator has to pass the entry with
 * --until.
 *
 * Thread: main.
 */
#ifndef SERVER_BACKUP_TOGETHER_H
#define SERVER_BACKUP_TOGETHER_H

#include "consensus/consensus.h"

enum { TOGETHER_S = 900 };

/* Returns the index of the log entry up to which the other members were restored. Returns 0 if
 * there is no valid record, or if it already lists this member. */
uint64_t together_read(const char *directory, const struct consensus_identity *identity);

/* Records that a member was restored up to the entry `index`. `continues` is true if
 * together_read() has returned this entry. The member is then added to the members in the record.
 * Otherwise a new record begins. */
void together_write(const char *directory, const struct consensus_identity *identity,
                    uint64_t index, bool continues);

#endif
