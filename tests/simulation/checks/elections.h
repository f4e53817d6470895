/*
 * elections: checks every request for a vote and every answer to one.
 *
 *   stored   the last log entry that a candidate names in a request for a vote or a pre-vote is
 *            durable on its disk
 *   once     in each term a member votes for only one candidate, which may be itself, also across
 *            restarts
 *   sticky   a member that has just restarted does not vote against a working leader whose message
 *            it received less than an election timeout ago
 *   forgets  a member does not refuse a vote because of a leader from which it has received nothing
 *            for an election timeout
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
