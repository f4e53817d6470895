/*
 * identity: the node and the cluster that a directory belongs to. The file `identity` has all of
 * struct consensus_identity except `boot` (the number of starts), with a checksum
 * (files/checked.h). It is written when the directory is created, and again by recovery_finish().
 * Thread: any; blocks on disk.
 */
#ifndef CONSENSUS_START_IDENTITY_H
#define CONSENSUS_START_IDENTITY_H

#include <raft.h>

#include "consensus/consensus.h"

/* Replaces the file durably. On failure, returns false and sets errno. */
bool identity_write(const char *directory, const struct consensus_identity *identity);

/* Returns the node's own entry in its list of members. */
const struct consensus_member *identity_self(const struct consensus_identity *identity);

/* Builds a libraft configuration in which all members of the identity are voters. The caller frees
 * it with raft_configuration_close(). */
void identity_configuration(const struct consensus_identity *identity,
                            struct raft_configuration *out);

#endif
