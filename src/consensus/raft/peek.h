/*
 * peek: reads, and in a few cases changes, internal data for which libraft 0.15 has no functions:
 * the entries in its log, a leader's information about members, and pending requests. The header of
 * libraft 0.15 defines these structures; later versions hide them. Other files use only simple
 * fields of struct raft, such as the state and the term. Thread: the loop.
 */
#ifndef CONSENSUS_RAFT_PEEK_H
#define CONSENSUS_RAFT_PEEK_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

/* Returns the entry at `index`, or NULL if the log does not hold it. The pointer is valid until the
 * next call into libraft. */
const struct raft_entry *peek_entry(const struct raft *raft, uint64_t index);

/* Returns the term of the entry at `index`, or of the snapshot if it ends there; 0 if unknown. */
uint64_t peek_term(const struct raft *raft, uint64_t index);

/* Returns the index of the first entry in the log, or the next index if the log is empty. */
uint64_t peek_first_index(const struct raft *raft);
uint64_t peek_last_index(const struct raft *raft);

/* Returns a member of the newest configuration, or NULL. */
const struct raft_server *peek_server(const struct raft *raft, raft_id id);

/* Returns the leader that this node knows, or 0. */
raft_id peek_leader(const struct raft *raft);

/* Returns a leader's information about a member, or NULL if this node does not lead or there is no
 * such member. */
const struct raft_progress *peek_progress(const struct raft *raft, raft_id id);

/* Returns whether the leader wants to send a snapshot to this member instead of entries. */
bool peek_wants_snapshot(const struct raft_progress *progress);

/* Returns whether the leader sends entries to this member without waiting for its answers. */
bool peek_streams(const struct raft_progress *progress);

/* Makes the leader send the entries from `next` on again. Does nothing unless the leader streams to
 * this member (peek_streams()) and counts these entries as sent. Sending entries again is always
 * safe. */
void peek_lower_next(struct raft *raft, raft_id id, uint64_t next);

/* The leader probes a member to find the last entry that their logs have in common. If it is
 * probing member `id`, this function makes the next probe start at the end of the leader's log, as
 * after an election. The member answers with the end of its own log. This is always safe. */
void peek_probe_from_end(struct raft *raft, raft_id id);

/* Makes the leader send member `id` the entries from `next` on, instead of a snapshot. This is
 * always safe, because the member checks that the entry before them matches its own log. */
void peek_probe_at(struct raft *raft, raft_id id, uint64_t next);

/* Makes the leader send a heartbeat to member `id` in its next tick. This is always safe. */
void peek_make_heartbeat_due(struct raft *raft, raft_id id);

/* Discards libraft's uncommitted configuration (list of members), and installs `configuration` as
 * the committed one. Takes ownership of its memory. */
void peek_set_configuration(struct raft *raft, struct raft_configuration configuration);

/* Ends the leadership transfer in progress. Afterwards libraft no longer uses its
 * `struct raft_transfer`. */
void peek_end_transfer(struct raft *raft);

/* A member has to catch up before it becomes a voter. If this node leads and is waiting for such a
 * member, this function cancels the promotion and returns its request, which libraft no longer
 * uses. Otherwise returns NULL. */
struct raft_change *peek_end_promotion(struct raft *raft);

/* Makes a follower forget its leader, as after a start, so that it votes for others again. */
void peek_forget_leader(struct raft *raft);

#endif
