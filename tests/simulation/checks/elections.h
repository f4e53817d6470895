/*
 * elections: checks every request for a vote and every answer to one.
 *
 *   stored   the last log entry that a candidate names in a request for a vote or a pre-vote is
 *            durable on its disk
 *   once     in each term a member votes for only one candidate, which may be itself, also across
 *            restarts
 *   sticky   if a member received a message from the current leader less than an election timeout
 *            ago, it grants no vote, even though it has restarted since then
 *   forgets  if a member has received nothing from its leader for an election timeout, it no longer
 *            refuses votes on the grounds that it has a leader
 *
 * Thread: the simulator has only one. Called inside member_run() (member.h).
 */
#ifndef SIMULATION_ELECTIONS_H
#define SIMULATION_ELECTIONS_H

#include <raft.h>
#include <stdint.h>

/* Checks a message that member `from` sends. */
void elections_sent(unsigned from, const struct raft_message *message);

/* Records that member `to` has received entries or a heartbeat from `leader` in `term`. */
void elections_heard(unsigned to, unsigned leader, uint64_t term);

#endif
