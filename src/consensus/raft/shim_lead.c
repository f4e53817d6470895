/*
 * Implements the rule `own_entry_first`. The shim (shim.h) is a layer around libraft that works
 * around its bugs, and each workaround is called a rule.
 *
 * libraft commits entries of older terms by counting copies, which is unsafe (figure 8 of the Raft
 * paper), and does not start a term with a new entry. So when a node becomes the leader, the shim
 * proposes a barrier, which is an empty entry of the new term. It then holds back the followers'
 * acknowledgements until the barrier is on the leader's disk. libraft only ever tries to commit the
 * leader's last stored entry. By then that is the barrier or a later entry, so the first commit is
 * for an entry of the new term. Thread: the loop.
 */
#include "common/assert.h"
#include "peek.h"
#include "shim_parts.h"

static void
barrier_ended(struct raft_barrier *barrier, int status)
{
    struct shim *shim = barrier->data;
    shim->barrier_pending = false;
    shim->barrier_applied = status == 0;
}

bool
shim_begin_term(struct shim *shim)
{
    struct raft *raft = shim_raft(shim);
    if (!shim->rules.own_entry_first || raft->state != RAFT_LEADER ||
        shim->lead_term == raft->current_term) {
        return false;
    }
    QO_ASSERT(shim->lead_term < raft->current_term);
    QO_ASSERT(!shim->barrier_pending); /* The previous barrier ended with its term. */
    shim->lead_term = raft->current_term;
    shim->barrier_applied = false;
    shim->barrier_pending = true;
    shim->barrier.data = shim;
    shim_enter(shim);
    int status = raft_barrier(raft, &shim->barrier, barrier_ended);
    shim_leave(shim);
    if (status != 0) {
        qo_fatal(FATAL_RAFT, "elected in term %llu but cannot start it: %s", raft->current_term,
                 raft_strerror(status));
    }
    shim->barrier_index = raft_last_index(raft);
    return true;
}

static bool
holds_acks(const struct shim *shim)
{
    const struct raft *raft = shim_raft(shim);
    return shim->rules.own_entry_first && raft->state == RAFT_LEADER &&
           (shim->lead_term != raft->current_term || raft->last_stored < shim->barrier_index);
}

/* Remembers the acknowledged index for later, and replaces it with 0 in the message. libraft still
 * gets the message, as a sign that the follower is alive. */
void
shim_hold_ack(struct shim *shim, struct raft_message *message)
{
    struct raft_append_entries_result *ack = &message->append_entries_result;
    struct shim_peer *peer = shim_peer(shim, message->server_id);
    if (ack->rejected != 0 || peer == NULL || !holds_acks(shim)) {
        return;
    }
    if (peer->held_term != ack->term || peer->held_index < ack->last_log_index) {
        peer->held_term = ack->term;
        peer->held_index = ack->last_log_index;
    }
    ack->last_log_index = 0;
}

bool
shim_release_acks(struct shim *shim)
{
    struct raft *raft = shim_raft(shim);
    bool any = false;
    for (unsigned i = 0; i < SHIM_PEERS_MAX && !holds_acks(shim); i++) {
        struct shim_peer *peer = &shim->peers[i];
        const struct raft_server *server =
            peer->held_term != 0 ? peek_server(raft, peer->id) : NULL;
        struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES_RESULT};
        message.append_entries_result.term = peer->held_term;
        message.append_entries_result.last_log_index = peer->held_index;
        peer->held_term = 0;
        if (server == NULL || raft->state != RAFT_LEADER ||
            message.append_entries_result.term != raft->current_term) {
            continue;
        }
        message.server_id = server->id;
        message.server_address = server->address;
        shim_pass(shim, &message);
        any = true;
    }
    return any;
}
