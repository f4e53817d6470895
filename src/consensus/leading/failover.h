/*
 * failover: starts an election at once, instead of waiting for a timeout, when the leader's process
 * has ended or the cluster is new.
 *
 * A report that the leader's process has ended is only a hint. It makes a follower forget its
 * leader and start an election sooner. Neither step can make Raft unsafe, whenever it happens. If
 * the hint is wrong, the members that still follow the leader refuse the pre-vote, and no term
 * changes.
 *
 * Thread   the loop, not from inside libraft.
 */
#ifndef CONSENSUS_LEADING_FAILOVER_H
#define CONSENSUS_LEADING_FAILOVER_H

#include "raft/shim.h"

/*
 * Call it when the process of member `gone` has ended. Does nothing unless this node follows that
 * member. Members start elections one after the other, in the order of their ids, so that they do
 * not split the votes.
 *
 *   behind  this node has a large backlog of committed entries to execute, for instance because it
 *           has just started with an old state. As a leader it would answer no requests until it
 *           has caught up, so its turn comes after all others. It still starts an election no later
 *           than its normal timeout, in case it is the only member that can win.
 */
void failover_member_gone(struct shim *shim, raft_id gone, bool behind);

/*
 * Call it when a link to another member is up. If the cluster has never had a leader, there is no
 * point in waiting for a heartbeat, so the members start elections at once, one after the other. In
 * any other cluster, this function does nothing.
 */
void failover_member_linked(struct shim *shim);

#endif
