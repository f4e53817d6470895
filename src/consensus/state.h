/*
 * state: struct consensus, and the functions that the files of this module call in each other, in
 * one section per file. In this file, the *client* is the engine, which uses this module and
 * executes the entries (struct consensus_client). Thread: the loop, unless noted.
 */
#ifndef CONSENSUS_STATE_H
#define CONSENSUS_STATE_H

#include <raft.h>

#include "consensus/consensus.h"
#include "leading/fitness.h"
#include "leading/rounds.h"
#include "leading/transfer.h"
#include "links/transport.h"
#include "members/abstention.h"
#include "members/clocks.h"
#include "members/digests.h"
#include "members/levels.h"
#include "raft/io.h"
#include "raft/shim.h"
#include "start/committed.h"

/* The request that libraft needs for each call of consensus_propose(). */
struct proposal {
    struct raft_apply request;
    struct consensus *consensus;
    struct proposal *next; /* The next unused proposal. */
};

struct snapshots {
    struct raft_fsm fsm;
    uint64_t bytes_max;
    uint64_t counted_index;  /* The last entry that is counted in the next two fields. */
    uint64_t bytes, entries; /* Committed since the last snapshot. */
    uint64_t index;          /* The index of the snapshot in progress, or 0. */
    raft_time retry_ms;      /* After a failure, no snapshot starts before this time. */
};

/* The change of members that this leader has in progress. */
struct change {
    struct raft_change request;
    consensus_change_cb callback; /* NULL if no change is in progress. */
    void *context;
    uint32_t id;
    int role;      /* The new role, or CHANGE_REMOVE. */
    bool finished; /* libraft has called back with `status`. */
    int status;
};

/* Transfers that a leader starts because it should not lead. */
struct yield {
    uint64_t next_ms; /* No transfer starts before this time. */
    /* Only for a leader with `leads_last`: */
    uint32_t successor; /* The member that is being observed, or 0. */
    uint64_t steady_ms; /* When that observation is complete. */
    uint32_t turn;      /* Selects the next member to observe. */
    uint32_t failures;  /* Failed transfers in a row. */
};

/* Members and their addresses, as reported by another member. */
struct member_list {
    uint64_t at; /* The log index for which the list is valid, or 0 if there is no list. */
    uint32_t count;
    struct transport_member list[QO_MEMBERS_MAX];
};

/* The members that this node knows and keeps connections to. */
struct roster {
    /* Log indexes of the newest and the committed configuration, from which `list` was made. */
    raft_index newest_at, committed_at;
    uint32_t count;
    struct transport_member list[QO_MEMBERS_MAX];
    uint32_t last_id;            /* The highest id that any member has ever had. */
    struct member_list reported; /* The newest committed configuration that another member sent. */
    uint64_t reported_at;        /* `reported.at` when `list` was made. */
    uint64_t next_report_ms;     /* When to send this node's lists to the other members again. */
    /* Addresses from entries that this node has not executed yet. Another member has sent them, or
     * they were saved before a restart. They are used until this node has caught up. */
    struct member_list addresses;
    uint32_t moved_count;
    struct consensus_member moved[QO_MEMBERS_MAX]; /* New addresses, from the client's state. */
    bool member;         /* This node has been in a committed configuration. */
    uint32_t removed_by; /* The member that reported this node's removal, or 0. */
    bool removal_handled;
};

/* Everything that a node needs from outside this module. consensus_open() provides the real parts;
 * the simulated cluster has its own. All pointers stay valid until the process ends. */
struct consensus_environment {
    struct consensus_identity identity; /* Its counter `boot` already includes this start. */
    const struct transport *transport;
    const struct host *host;
    struct io *io;       /* NULL if the node has no log (without_log.c). */
    struct links *links; /* For consensus_accept_link(). May be NULL. */
    /* Remembers which data directory each other member uses (links/incarnations.h). May be NULL. */
    struct incarnations *incarnations;
    const struct histogram *appends; /* May be NULL. */
    const char *directory;           /* May be NULL. */
    const struct shim_rules *rules;
    unsigned rounds_without; /* Flags of enum rounds_without; 0 except in tests. */
};

struct consensus {
    struct raft raft;
    struct shim shim;
    struct consensus_environment environment;
    struct consensus_client client;
    struct consensus_post post;
    raft_time behind_ms; /* When the leader last reported that this node needs a rebuild, or 0. */
    uint64_t applied_index, applied_term; /* The last entry in the client's state at startup. */
    bool started;
    /* The node has no log and waits for the state of another member. libraft is not used, and
     * `started` stays false. */
    bool without_log;

    uint64_t delivered_index;
    uint64_t first_command_index; /* The first command to be delivered since the start, or 0. */
    struct committed committed;
    /* The highest commit index so far. libraft's own commit index can decrease. */
    uint64_t committed_seen;
    bool ready;
    uint64_t ready_term;
    raft_id leader_seen; /* The leader that this node last named in a log message. */

    struct proposal proposals[QO_PROPOSALS_MAX];
    struct proposal *free_proposals;
    bool notice_planned; /* The host's alarm is set (leading/notices.c). */
    struct rounds rounds;
    struct abstention abstention;
    raft_time ticked_ms; /* The last tick that this module has handled. */
    struct clocks clocks;
    struct digests digests;
    struct levels levels;
    struct transfer transfer;
    struct fitness fitness;
    struct yield yield;
    struct snapshots snapshots;
    struct change change;
    struct roster roster;
};

/* -- consensus.c ------------------------------------------------------------------------------- */

/* Creates a node in this environment. The options `directory` and `loop` are ignored; the rest is
 * described at consensus_open(), which calls this. */
struct consensus *consensus_build(const struct consensus_options *options,
                                  const struct consensus_environment *environment);

/* Replaces options that are 0 by their defaults. */
void consensus_set_defaults(struct consensus_options *options);

/* Returns whether this node leads, an entry of its term is committed and delivered, and the client
 * has been notified of that. */
static inline bool
consensus_is_ready(const struct consensus *consensus)
{
    const struct raft *raft = &consensus->raft;
    return consensus->started && raft->state == RAFT_LEADER && consensus->ready &&
           consensus->ready_term == raft->current_term;
}

/* Returns QO_OK if this node accepts proposals and reads. Otherwise returns the reason. */
static inline enum qo_error
consensus_refusal(const struct consensus *consensus)
{
    if (!consensus->started || consensus->raft.state != RAFT_LEADER) {
        return QO_NOT_LEADER;
    }
    return consensus_is_ready(consensus) ? QO_OK : QO_UNAVAILABLE;
}

/* -- events.c ---------------------------------------------------------------------------------- */

/* Starts to receive from the other members. */
void events_listen(struct consensus *consensus);
/* Called after every event by the shim, the layer between libraft and the disk and network
 * (raft/shim.h). `context` is the node. */
void events_settle(void *context);

/* -- deliver.c --------------------------------------------------------------------------------- */

/* Delivers committed entries while the client has room. */
void deliver_entries(struct consensus *consensus);
/* Notifies the client if this node has become ready to lead, or no longer is. */
void deliver_leadership(struct consensus *consensus);

/* -- leading/notices.c ------------------------------------------------------------------------- */

/* Called after every event. If this node leads and a follower does not know of a commit, plans a
 * heartbeat for it. Cancels that plan if entries have carried the commit index in the meantime. */
void notices_settle(struct consensus *consensus);

/* -- leading/read_points.c --------------------------------------------------------------------- */

void read_points_init(struct consensus *consensus);

/* -- leading/yield.c --------------------------------------------------------------------------- */

/* Called on every tick. If this node leads although its disk is slow or nearly full, transfers the
 * leadership to a healthy member. */
void yield_tick(struct consensus *consensus);
/* Called when the process of member `id` has ended. This node stops deferring elections for it. */
void yield_member_gone(struct consensus *consensus, uint32_t id);
/* Reports whether this node has a large backlog of committed entries to execute. */
bool yield_has_backlog(const struct consensus *consensus);

/* -- members/without_log.c --------------------------------------------------------------------- */

void without_log_build(struct consensus *consensus);
void without_log_start(struct consensus *consensus);
void without_log_status(const struct consensus *consensus, struct consensus_status *status_out);

/* -- members/behind.c -------------------------------------------------------------------------- */

/* Called on the leader. Notifies `member`, whose log ends with entry `last`, that this log no
 * longer has the entries that follow. `context` is the node. */
void behind_notify(void *context, raft_id member, raft_index last);
void behind_receive(struct consensus *consensus, uint8_t kind, struct bytes body);
/* Returns whether this node needs a rebuild: it must fetch another member's state, because the
 * leader's log no longer has the entries that it needs. */
bool behind_now(const struct consensus *consensus);

/* -- members/changes.c ------------------------------------------------------------------------- */

/* Called after every event. Reports a finished change to the caller that requested it. */
void changes_settle(struct consensus *consensus);

/* -- members/roster.c -------------------------------------------------------------------------- */

/* Called at startup, before the first roster_settle(). Reads the members and addresses that this
 * node knew before the restart. The log ends at `last_index`. */
void roster_start(struct consensus *consensus, uint64_t last_index);
/* Called after every event and at startup. If the configuration has changed, passes the new members
 * to the links, and to the comparisons of clocks, digests and levels. */
void roster_settle(struct consensus *consensus);
/* Replaces `address` if the member has moved. */
void roster_update_address(const struct roster *roster, uint32_t id,
                           char address[QO_ADDRESS_MAX + 1]);
/* Takes over the addresses that another member has sent. */
void roster_set_addresses(struct consensus *consensus, const struct member_list *addresses);
/* Ends the process if the node of this directory was removed: its id is never used again. */
void roster_check_directory(const char *directory);
/* Called when member `by` reports that this node was removed. `context` is the node. */
void roster_removed(void *context, uint32_t by);
/* Called when member `by` proves that it was recovered. Ends this process and all later ones. */
void roster_recovered(void *context, uint32_t by);
/* This file exists in the directory of a node that is no longer a member. If a recovery is the
 * reason, it contains the survivor's id:le32. */
#define REMOVED_FILE "removed"
/* If this node was removed, records that on disk and notifies the client. Ends the process if the
 * client has no callback. Called on ticks and not at once, so that the answers of the previous loop
 * iteration can still be sent. */
void roster_handle_removal(struct consensus *consensus);

/* -- members/news.c ---------------------------------------------------------------------------- */

/* Called on every tick. Periodically sends the members and their addresses to the other members. */
void news_tick(struct consensus *consensus);
/* Called at startup. Reads the newest list of members that another member sent before the
 * restart. */
void news_start(struct consensus *consensus);
void news_receive_members(struct consensus *consensus, struct bytes body);
void news_receive_addresses(struct consensus *consensus, struct bytes body);

/* -- raft/process.c ---------------------------------------------------------------------------- */

/* Sets libraft's memory allocator. This is the part of consensus_prepare_process() that a process
 * without libuv needs too. */
void process_set_heap(void);

/* -- raft/snapshots.c -------------------------------------------------------------------------- */

void snapshots_init(struct consensus *consensus, uint64_t bytes_max);
/* Appends the same description as consensus_describe_start(): where a log continues after a state
 * with all entries up to `end`. The caller need not set `end.bufs`: they are made from `manifest`,
 * the engine's description of its checkpoint. */
void snapshots_describe(struct raft_snapshot end, struct bytes manifest, struct buf *out);
/* Counts the entries that were delivered, and lets libraft take a snapshot if there are enough of
 * them. */
void snapshots_consider(struct consensus *consensus);

#endif
