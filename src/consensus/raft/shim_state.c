/* The state that all parts of the shim share. The shim is a layer around libraft that works around
 * its bugs, and each workaround is called a rule. See shim.h and shim_parts.h. Thread: the loop. */
#include "common/assert.h"
#include "peek.h"
#include "shim_parts.h"

const struct shim_rules shim_rules_all = {
    .clamp_acks = true,
    .own_entry_first = true,
    .pace_completions = true,
    .stored_candidacy = true,
    .step_back = true,
    .watch = true,
    .late_votes = true,
    .windows = true,
    .probe_from_end = true,
    .skip_committed = true,
    .learn_terms = true,
    .believe_refusals = true,
    .forget_silent = true,
    .spare_unstored = true,
    .spare_unsent = true,
    .vote_once = true,
    .end_transfers = true,
    .transfer_stored = true,
    .settled_snapshots = true,
    .doubt_loaded = true,
    .restore_members = true,
    .vote_by_log = true,
    .stand_voteless = true,
    .own_term_alone = true,
    .reuse_slots = true,
    .change_in_own_term = true,
};

/* -- Calls into libraft ------------------------------------------------------------------------ */

void
shim_enter(struct shim *shim)
{
    QO_PRE(shim->inside >= 0);
    shim->inside++;
}

/* libraft counts all entries that it wanted to send as sent. If the shim has shortened a message to
 * a member, this function makes libraft continue at the first entry that was not sent. */
static void
rewind_trimmed_streams(struct shim *shim)
{
    for (unsigned i = 0; i < SHIM_PEERS_MAX; i++) {
        struct shim_peer *peer = &shim->peers[i];
        if (peer->trimmed_next != 0) {
            peek_lower_next(shim_raft(shim), peer->id, peer->trimmed_next);
            peer->trimmed_next = 0;
        }
    }
}

void
shim_leave(struct shim *shim)
{
    QO_PRE(shim->inside > 0);
    shim->inside--;
    if (shim->inside == 0) {
        rewind_trimmed_streams(shim);
    }
}

void
shim_pass(struct shim *shim, struct raft_message *message)
{
    shim_enter(shim);
    shim->recv(&shim->io, message);
    shim_leave(shim);
}

void
shim_note_verified(struct shim *shim)
{
    if (shim->message_term == 0 || shim->message_term != shim_raft(shim)->current_term) {
        return;
    }
    QO_ASSERT(shim->verified_term <= shim->message_term);
    if (shim->verified_term != shim->message_term) {
        shim->verified_term = shim->message_term;
        shim->verified_index = 0;
    }
    if (shim->verified_index < shim->message_end) {
        shim->verified_index = shim->message_end;
    }
}

/* -- Members ----------------------------------------------------------------------------------- */

/* Implements the rule `reuse_slots`: if `peers` is full, a new member gets the slot of a former
 * member, provided that no messages to that member are in flight. */
struct shim_peer *
shim_peer(struct shim *shim, raft_id id)
{
    QO_PRE(id != 0);
    struct shim_peer *found = NULL, *unused = NULL;
    for (unsigned i = 0; i < SHIM_PEERS_MAX && found == NULL; i++) {
        struct shim_peer *peer = &shim->peers[i];
        if (peer->id == id || peer->id == 0) {
            found = peer;
            found->id = id;
        } else if (peer->messages_count == 0 && peek_server(shim_raft(shim), peer->id) == NULL) {
            unused = peer;
        }
    }
    if (found == NULL && unused != NULL && shim->rules.reuse_slots) {
        *unused = (struct shim_peer){.id = id};
        found = unused;
    }
    QO_POST(found == NULL || found->id == id);
    return found;
}

uint64_t
shim_ms_since_message(const struct shim *shim, raft_id id)
{
    for (unsigned i = 0; i < SHIM_PEERS_MAX; i++) {
        if (shim->peers[i].id == id && shim->peers[i].received_ms != 0) {
            return shim->below->time(shim->below) - shim->peers[i].received_ms;
        }
    }
    return UINT64_MAX;
}

/* -- This node --------------------------------------------------------------------------------- */

bool
shim_ready(const struct shim *shim)
{
    const struct raft *raft = shim_raft(shim);
    return raft->state == RAFT_LEADER &&
           (!shim->rules.own_entry_first ||
            (shim->lead_term == raft->current_term && shim->barrier_applied));
}

bool
shim_in_first_term(const struct shim *shim)
{
    return shim_raft(shim)->current_term <= 1; /* The first configuration has term 1. */
}
