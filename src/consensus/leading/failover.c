/* See failover.h. Thread: the loop. */
#include "failover.h"

#include "common/assert.h"
#include "raft/peek.h"
#include "raft/shim_parts.h"

/* Voters start elections one after the other. This is the time from one voter's turn to the next,
 * in heartbeat intervals. */
enum { HEARTBEATS_BETWEEN = 2 };

/* Returns this node's turn to start an election, counted from 0. The voters take turns in the order
 * of their ids. If `behind` is set, this node has a large backlog of entries to execute, and comes
 * after all voters without such a backlog. */
static unsigned
rank_among_voters(const struct raft *raft, raft_id gone, bool behind)
{
    unsigned rank = 0;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        if (server->role == RAFT_VOTER && server->id != gone) {
            rank += server->id < raft->id ? 1 : 0;
            rank += behind ? 1 : 0;
        }
    }
    return rank;
}

/* Makes this follower's election timer end at this node's turn, unless it ends earlier anyway. */
static void
shorten_timer(struct shim *shim, unsigned rank)
{
    struct raft *raft = shim_raft(shim);
    struct raft_io *below = shim->below;
    QO_PRE(raft->state == RAFT_FOLLOWER);
    raft_time timeout = raft->follower_state.randomized_election_timeout;
    raft_time wait = (raft_time)HEARTBEATS_BETWEEN * shim->heartbeat_ms * rank;
    wait += (raft_time)below->random(below, 0, (int)shim->heartbeat_ms / 2);
    raft_time start = below->time(below) + (wait < timeout ? wait : timeout);
    start = start > timeout ? start - timeout : 0;
    if (start < raft->election_timer_start) {
        raft->election_timer_start = start;
    }
}

void
failover_member_gone(struct shim *shim, raft_id gone, bool behind)
{
    struct raft *raft = shim_raft(shim);
    QO_PRE(shim->inside == 0 && gone != raft->id);
    if (peek_leader(raft) != gone) {
        return;
    }
    peek_forget_leader(raft);
    shorten_timer(shim, rank_among_voters(raft, gone, behind));
}

void
failover_member_linked(struct shim *shim)
{
    struct raft *raft = shim_raft(shim);
    if (raft->state == RAFT_FOLLOWER && shim_in_first_term(shim)) {
        shorten_timer(shim, rank_among_voters(raft, 0, false));
    }
}
