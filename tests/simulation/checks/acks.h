/*
 * acks: checks that the entries which a member acknowledges are on its disk. Each check opens a
 * copy of the disk, which is slow. So only one member is checked, and only a few times. Thread: the
 * simulator has only one.
 */
#ifndef SIMULATION_ACKS_H
#define SIMULATION_ACKS_H

#include <raft.h>

/* Checks the next `looks` acknowledgements that member `id` sends while its disk is busy. Only one
 * member is watched at a time, so this ends the checks of the previous member. */
void acks_watch(unsigned id, unsigned looks);

/* Call it inside member_run() (member.h) for every message that member `from` sends. */
void acks_sent(unsigned from, const struct raft_message *message);

#endif
