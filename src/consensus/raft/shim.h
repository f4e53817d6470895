/*
 * shim: a layer between libraft and the disk and network. It implements raft_io, the interface
 * through which libraft uses them. The packaged libraft 0.15 has faults that lose acknowledged
 * writes or stop a cluster. Each rule here works around one of them from outside (struct
 * shim_rules).
 *
 * Words
 *   below    the raft_io that does the work: io.h or a simulated one. Its requests never fail,
 *            except that a send may end with RAFT_NOCONNECTION, and it never calls back from inside
 *            a call.
 *   event    anything that comes from below: a tick, a message, a completion.
 *   settle   the work after each event, when no call of libraft is on the stack: postponed
 *            completions are reported to libraft, a new leader proposes the first entry of its
 *            term, and then hooks.settled is called.
 *
 * Thread   the loop. The only clock is below->time().
 * Memory   the owner provides the struct, and does not move it while libraft and `below` exist.
 */
#ifndef CONSENSUS_RAFT_SHIM_H
#define CONSENSUS_RAFT_SHIM_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/limits.h"

/* One flag for each rule. The comment on a flag describes the fault that appears WITHOUT the rule.
 * For a full explanation, search this folder for "Rule" and the flag's name. All flags are on,
 * except in tests that show a fault. */
struct shim_rules {
    /* A follower acknowledges entries that this leader never sent, so writes are lost. */
    bool clamp_acks;
    /* A committed entry of an older term is overwritten. */
    bool own_entry_first;
    /* A continuous stream of writes prevents commits. */
    bool pace_completions;
    /* A candidate wins votes for entries that are not on its disk yet. */
    bool stored_candidacy;
    /* After a partition, a former leader gets new entries only after one heartbeat for each of its
     * uncommitted entries, up to 65. */
    bool step_back;
    /* The process of a node whose disk hangs, or whose libraft has turned itself off, keeps
     * running, so nothing restarts it. */
    bool watch;
    /* A restarted node votes against a working leader. */
    bool late_votes;
    /* Each heartbeat sends all entries that a member needs, possibly hundreds of megabytes. A
     * message with more than 262,144 entries cannot be read. */
    bool windows;
    /* The leader offers only snapshots to a member that was away and needs just a few entries. */
    bool probe_from_end;
    /* Entries that are already compacted are appended again, and libraft turns itself off. */
    bool skip_committed;
    /* Two members refuse each other's pre-votes forever if one has the longer log and the other the
     * higher term. */
    bool learn_terms;
    /* The leader offers only snapshots to a member whose acknowledgements were lost. */
    bool believe_refusals;
    /* A follower still refuses its vote although the leader is gone. */
    bool forget_silent;
    /* Entries that arrive a second time while they are still being written are acknowledged too
     * early. */
    bool spare_unstored;
    /* An entry is freed while a link still sends it. */
    bool spare_unsent;
    /* After a transfer of the leadership, one term has two leaders. */
    bool vote_once;
    /* A leader that is elected again soon after it has transferred the leadership cannot propose
     * any entries. */
    bool end_transfers;
    /* If the target of a transfer is still writing entries, it starts no election for a whole
     * timeout (transfer.c). */
    bool transfer_stored;

    /* The remaining rules concern changes of members. */

    /* The next start treats an uncommitted configuration in a snapshot as committed
     * (snapshots.c). */
    bool settled_snapshots;
    /* A restarted member uses a configuration that another leader has overwritten. */
    bool doubt_loaded;
    /* libraft reads a configuration from an entry that a snapshot has removed. */
    bool restore_members;
    /* A new voter that does not know of its promotion yet refuses a vote that a candidate needs. */
    bool vote_by_log;
    /* A voter that is being demoted or removed starts no elections, although it may be the only
     * member whose log is long enough to win. */
    bool stand_voteless;
    /* After a crash, a sole voter reuses its term. Its new entries can then have the same index and
     * term as different entries on its non-voting followers. */
    bool own_term_alone;
    /* After many changes of members, former members occupy all of `peers`, so the rules that need a
     * slot there do not work for new members. */
    bool reuse_slots;
    /* Two membership changes rely on different majorities, and two leaders commit different
     * entries. */
    bool change_in_own_term;
};
extern const struct shim_rules shim_rules_all;

/* The contents of the log when it was loaded, before libraft gets them. */
struct shim_loaded {
    uint64_t snapshot_index, snapshot_term; /* 0 if there is no snapshot. */
    uint64_t start_index;
    const struct raft_entry *entries; /* Valid until hooks.loaded returns. */
    uint64_t entries_count;
};

/* Callbacks to the owner; each may be NULL. */
struct shim_hooks {
    void *context;
    /* After every event, when no call of libraft is on the stack. */
    void (*settled)(void *context);
    void (*loaded)(void *context, const struct shim_loaded *loaded);
    /* Called on the leader if `member` needs the entries after `last`, and the leader's log no
     * longer has them. Called again for each answer of the member. */
    void (*behind)(void *context, raft_id member, raft_index last);
    /* Reports how long an append took on this node's disk. */
    void (*appended)(void *context, uint64_t ms);
};

struct shim_write; /* An append whose completion libraft has not received. */
struct shim_send;  /* A message that is being sent, or whose failure libraft has not received. */

/* Room for all members, and for removed members while messages to them are in flight. */
enum { SHIM_PEERS_MAX = 2 * QO_MEMBERS_MAX };

struct shim_peer {
    raft_id id; /* 0 if the slot is free. */
    uint32_t messages_count;
    uint64_t bytes; /* The size of the entries in flight. */
    /* A leader sends entries in portions, so that a slow member does not keep too many in memory
     * (shim_send.c). The current portion starts after entry `mark`, and `mark_bytes` of it were
     * sent. */
    raft_index mark;
    uint64_t mark_bytes;
    /* If the last message was shortened, the first entry that was cut off. Otherwise 0. */
    uint64_t trimmed_next;
    /* The commit index in the last AppendEntries to the member, and the part of it that the member
     * is certain to have stored when it uses that index (leading/notices.c). */
    raft_index commit_sent, commit_usable;
    raft_time received_ms; /* When the member's last message arrived, or 0. */
    /* Rule own_entry_first: the term of an acknowledgement that is held back, or 0. */
    raft_term held_term;
    raft_index held_index;
    /* The last term in which `needs_rebuild` was logged for the member, or 0. */
    raft_term behind_term;
};

struct shim {
    struct raft_io io; /* The interface that libraft uses. */
    struct raft_io *below;
    struct shim_rules rules;
    struct shim_hooks hooks;
    raft_io_tick_cb tick; /* libraft's callbacks. */
    raft_io_recv_cb recv;
    unsigned heartbeat_ms;
    raft_time started_ms, ticked_ms;
    bool abstains; /* Grants no votes and starts no elections (abstention.h). */
    /* This node starts elections later than the others, because it should not lead (fitness.h). */
    bool stands_last;
    bool is_full; /* Accepts no entries until the log has room again (snapshots.c). */
    int inside;   /* Number of calls into libraft or `below` on the stack. */
    bool settling;

    /* Rule clamp_acks: up to `verified_index`, this log is known to equal the log of the leader of
     * `verified_term`. */
    raft_term verified_term;
    raft_index verified_index;
    raft_term message_term;   /* The term of the AppendEntries being received, or 0. */
    raft_index message_end;   /* The last index in that message. */
    raft_index leader_commit; /* The highest commit index that a leader has sent to this node. */

    /* Rule own_entry_first: the barrier is the empty entry with which a leader starts its term. */
    struct raft_barrier barrier;
    raft_term lead_term; /* The last term in which this node has led. */
    raft_index barrier_index;
    bool barrier_pending, barrier_applied; /* The state of the barrier of `lead_term`. */

    /* The appends whose completion libraft has not received yet, oldest first. */
    struct shim_write *writes_first, **writes_end;
    raft_time stored_ms; /* When the last append was durable. */

    /* libraft stores one snapshot at a time. */
    struct {
        struct raft_io_snapshot_put below;
        struct raft_io_snapshot_put *request; /* NULL if there is none. */
        raft_io_snapshot_put_cb callback;
        uint64_t waited_ms;
    } put;

    /* The checkpoint that libraft has requested and shim_begin_work() has not started yet, or
     * NULL. */
    struct raft_io_async_work *work;
    raft_io_async_work_cb work_done;

    /* Messages that could not be sent, and whose callbacks have not run yet. */
    struct shim_send *failed_first, **failed_end;
    struct shim_send *unsent; /* Sends with entries in flight, newest first. */
    struct shim_peer peers[SHIM_PEERS_MAX];

    /* The newest configuration that is committed on this node, and its index. */
    struct raft_configuration committed;
    raft_index committed_at;
    /* libraft's real configuration, while shim_tick() has replaced it with a temporary one. At all
     * other times, `n` is 0. */
    struct raft_configuration own_members;
    /* Index of a configuration in the loaded log that may not be committed, or 0. */
    raft_index change_loaded;
};

/* Makes `shim` the layer between libraft and `below`. The shim uses below->data. Pass &shim->io to
 * raft_init(). */
void shim_init(struct shim *shim, struct raft_io *below, const struct shim_hooks *hooks);

/* The caller surrounds every call into libraft that is not an event, such as raft_apply() and
 * raft_start(), with shim_enter() and shim_leave(), so that nothing calls back inside that call.
 * Postponed completions are reported after the next event. */
void shim_enter(struct shim *shim);
void shim_leave(struct shim *shim);

/* Does the work that follows each event ("settle" at the top of this file). Call it after
 * raft_start() too, because a sole voter becomes the leader inside that call. */
void shim_settle(struct shim *shim);

/* Starts the work that libraft passed to async_work(), if any. Must not be called from inside
 * libraft. */
void shim_begin_work(struct shim *shim);

/* Returns whether this node is still in the first term: the cluster has never had a leader. */
bool shim_in_first_term(const struct shim *shim);

/* Returns whether this node leads and the first entry of its own term is committed and applied. */
bool shim_ready(const struct shim *shim);

/* Returns whether this node leads and may change the members (rule change_in_own_term). The caller
 * checks that no other change is in progress. */
bool shim_may_change(const struct shim *shim);

/* Returns the milliseconds since the last message from this member, UINT64_MAX if none came. */
uint64_t shim_ms_since_message(const struct shim *shim, raft_id id);

#endif
