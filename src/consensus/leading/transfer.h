/*
 * transfer: a leader passes its leadership to a voter that has all entries, so that the cluster
 * pauses only for one election and does not have to wait for an election timeout.
 *
 * Phases
 *   follow   the target catches up; the leader works as usual.
 *   hold     the leader takes no proposals. When the target has stored the last entry, the leader
 *            tells it to start an election, and repeats that until one begins.
 *   look     another term has begun: the node waits for a message from the new leader.
 *
 * Limits   each phase has a timeout (QO_TRANSFER_*). When it expires, this node continues to lead,
 *          or reports that it knows no leader.
 * Thread   the loop.
 */
#ifndef CONSENSUS_LEADING_TRANSFER_H
#define CONSENSUS_LEADING_TRANSFER_H

#include "consensus/consensus.h"
#include "fitness.h"
#include "raft/shim.h"

enum transfer_phase { TRANSFER_NONE, TRANSFER_FOLLOW, TRANSFER_HOLD, TRANSFER_LOOK };

struct transfer {
    struct shim *shim;
    const struct fitness *fitness; /* May be NULL. */
    struct raft_transfer request;  /* Used by libraft during a transfer. */
    enum transfer_phase phase;
    raft_time since_ms; /* Start of the phase. */
    raft_time begun_ms; /* Start of the transfer. */
    raft_term term;     /* This node's term when the transfer began. */
    raft_id wanted;     /* The requested target, or 0 for the most up-to-date voter. */
    raft_id target;
    raft_index probe_index; /* The end of the log at `probe_ms`, or 0. */
    raft_time probe_ms;
    raft_time signalled_ms; /* When the target was last told to start an election, or 0. */
    consensus_transfer_cb callback;
    void *context;
};

/* The pointers must stay valid until the process ends. */
void transfer_init(struct transfer *transfer, struct shim *shim, const struct fitness *fitness);

/* Reports whether `id` is another voter that responds to this leader and keeps up with its log. */
bool transfer_is_caught_up(const struct transfer *transfer, raft_id id);

/* See consensus_transfer(). */
enum qo_error transfer_begin(struct transfer *transfer, raft_id id, consensus_transfer_cb callback,
                             void *context);

/* Called after the loop has handled any message, tick or other callback. Continues the transfer,
 * and calls back when it has ended. */
void transfer_settle(struct transfer *transfer);

/* Returns whether the leader takes no proposals because of a transfer. */
static inline bool
transfer_holds(const struct transfer *transfer)
{
    return transfer->phase == TRANSFER_HOLD;
}

#endif
