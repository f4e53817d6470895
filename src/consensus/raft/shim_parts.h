/* shim_parts: the functions that are shared between the source files of the shim. shim.h explains
 * the shim, its rules, and `below`, the layer that does the actual I/O. Thread: the loop. */
#ifndef CONSENSUS_RAFT_SHIM_PARTS_H
#define CONSENSUS_RAFT_SHIM_PARTS_H

#include "shim.h"

static inline struct shim *
shim_of(struct raft_io *io)
{
    return io->impl;
}

static inline struct raft *
shim_raft(const struct shim *shim)
{
    return shim->io.data; /* Set by raft_init(). */
}

/* -- shim_state.c: used by all other files ----------------------------------------------------- */

/* Returns the slot of a member. A new member gets a free slot, or that of a former member. Returns
 * NULL if all are in use. */
struct shim_peer *shim_peer(struct shim *shim, raft_id id);
/* Passes a message to libraft. */
void shim_pass(struct shim *shim, struct raft_message *message);
/* Call this when libraft has accepted the AppendEntries message that the shim is passing to it.
 * Records that this log equals the leader's up to the last entry of that message. */
void shim_note_verified(struct shim *shim);

/* -- shim_lead.c: the start of a term ---------------------------------------------------------- */

/* If this node has just become the leader, proposes the first entry of its term and returns
 * true. */
bool shim_begin_term(struct shim *shim);
/* Withholds the index in a follower's acknowledgement from libraft, until the leader has stored the
 * first entry of its term. */
void shim_hold_ack(struct shim *shim, struct raft_message *message);
/* Passes on the acknowledgements that were held back. Returns whether there were any. */
bool shim_release_acks(struct shim *shim);

/* -- shim_receive.c: incoming messages --------------------------------------------------------- */

/* Returns true if this node must not start an election now. */
bool shim_may_not_stand(const struct shim *shim);
/* Applies the rules to a message from below, and passes it to libraft unless a rule drops it. */
void shim_receive(struct shim *shim, struct raft_message *message);

/* -- shim_send.c: outgoing messages ------------------------------------------------------------ */

/* Sends as raft_io.send does; `sent` is called when `below` has finished. */
void shim_send(struct shim *shim, struct raft_io_send *request, const struct raft_message *message,
               raft_io_send_cb callback, raft_io_send_cb sent);
/* Reports to libraft that a message was sent, or could not be sent. Returns the shim to which the
 * request `below` belongs. */
struct shim *shim_finish_send(struct raft_io_send *below, int status);
/* Reports to libraft the messages that could not be sent. Returns whether there were any. */
bool shim_report_failed_sends(struct shim *shim);
/* Returns whether this entry is in a message that is being sent. */
bool shim_sends_entry(const struct shim *shim, raft_index index, raft_term term);

/* -- shim_write.c: the disk -------------------------------------------------------------------- */

int shim_set_term(struct raft_io *io, raft_term term);
int shim_set_vote(struct raft_io *io, raft_id vote);
int shim_truncate(struct raft_io *io, raft_index index);
/* Appends as raft_io.append does; `stored` is called when the entries are durable. */
void shim_append(struct shim *shim, struct raft_io_append *request,
                 const struct raft_entry entries[], unsigned n, raft_io_append_cb callback,
                 raft_io_append_cb stored);
/* Records that the entries of an append are durable. Returns the shim to which the request `below`
 * belongs. */
struct shim *shim_finish_append(struct raft_io_append *below, int status);
/* Reports durable appends to libraft, as far as rule pace_completions allows. Returns whether there
 * were any. */
bool shim_report_appends(struct shim *shim);
/* Rule watch: adds `step_ms`, the time since the last tick, to the time that the oldest append and
 * the snapshot in progress have waited for the disk. Ends the process if one of them exceeds its
 * limit. Without this rule, libraft would wait forever, and the member would vote and receive
 * entries without ever acknowledging one. */
void shim_watch_disk(struct shim *shim, uint64_t step_ms);
/* Returns how long the disk has worked on the oldest append, or 0 if none is in progress. */
uint64_t shim_appending_ms(const struct shim *shim);

/* -- shim_members.c: changes of members -------------------------------------------------------- */

/* Finds the newest configuration of the loaded log that is certainly committed. */
void shim_members_loaded(struct shim *shim, const struct raft_snapshot *snapshot, raft_index start,
                         const struct raft_entry *entries, size_t count);
/* Called inside raft_start(), after libraft has taken over the loaded log and before it can
 * lead. */
void shim_members_start(struct shim *shim);
/* Called after every event. Remembers the newest committed configuration. */
void shim_keep_committed(struct shim *shim);
/* Prepares libraft for an append request that truncates its newest configuration. */
void shim_restore_committed(struct shim *shim, const struct raft_append_entries *message);
/* Passes a request for a vote to libraft. */
void shim_pass_vote_request(struct shim *shim, struct raft_message *message);
/* Passes a tick to libraft. */
void shim_tick(struct shim *shim);
/* Restores libraft's real configuration, which shim_tick() replaces during the first half of some
 * ticks (see shim_members.c). */
void shim_put_back_members(struct shim *shim);

#endif
