/*
 * configuration: functions that read libraft's list of members from a log entry, copy it and search
 * it. libraft itself only has functions that build and encode a list. Thread: any.
 */
#ifndef CONSENSUS_RAFT_CONFIGURATION_H
#define CONSENSUS_RAFT_CONFIGURATION_H

#include <raft.h>
#include <stdbool.h>

/* Reads the members from a RAFT_CHANGE entry. The caller frees the result with
 * raft_configuration_close(). Returns false if the entry is damaged; then there is nothing to
 * free. */
bool configuration_read(const struct raft_entry *entry, struct raft_configuration *out);

/* Copies `from` into `out`, which is overwritten. The caller frees the copy with
 * raft_configuration_close(). */
void configuration_copy(const struct raft_configuration *from, struct raft_configuration *out);

/* Returns the member with this id, or NULL. */
const struct raft_server *configuration_find(const struct raft_configuration *configuration,
                                             raft_id id);

/* Returns the number of members with a vote. */
unsigned configuration_voters(const struct raft_configuration *configuration);

#endif
