/*
 * roles: the role of each member in the newest configuration that any member knows to be committed.
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_ROLES_H
#define SIMULATION_ROLES_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

enum role { ROLE_NONE, ROLE_SPARE, ROLE_STANDBY, ROLE_VOTER };

/* Sets the first configuration: members 1 to `count`, of which the first `voters` vote. */
void roles_assign_first(unsigned count, unsigned voters);

/* Records that this entry is committed. Updates the roles if it is a new configuration. */
void roles_committed(uint64_t index, const struct raft_entry *entry);

enum role roles_of(unsigned id);
/* Returns whether the member was in a committed configuration and is not in the newest one. */
bool roles_was_removed(unsigned id);
/* Returns whether a committed configuration with a log index above `index` gave the member this
 * role. */
bool roles_became(unsigned id, enum role role, uint64_t index);
/* The log index of the newest committed configuration. */
uint64_t roles_index(void);

#endif
