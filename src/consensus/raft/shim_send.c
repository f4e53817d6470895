/* The rules for outgoing messages in the shim, the layer between libraft and its disk and network
 * (shim.h). Each rule works around a fault of libraft. With these rules, a follower acknowledges
 * only entries that were compared with the leader's, a candidate counts only entries that are on
 * its disk, and messages have a limited size. Thread: the loop. */
#include "common/assert.h"
#include "common/bytes.h"
#include "peek.h"
#include "shim_parts.h"

enum { ENTRY_OVERHEAD_BYTES = 32 }; /* Bytes counted for each entry besides its data. */

struct shim_send {
    struct raft_io_send below;
    struct shim *shim;
    struct raft_io_send *request; /* libraft's. */
    raft_io_send_cb callback;     /* May be NULL. */
    struct shim_peer *peer;
    uint64_t bytes;
    int status;
    struct shim_send *next;

    /* The entries that libraft passed, including those that trim_to_window() has cut off. Valid
     * until the callback. */
    const struct raft_entry *entries;
    raft_index entries_first;
    unsigned entries_count;
    struct shim_send *newer, *older; /* Neighbours in the list shim->unsent. */
};

/* -- Entries in flight ------------------------------------------------------------------------- */

static void
add_to_unsent(struct shim_send *send, const struct raft_message *message)
{
    struct shim *shim = send->shim;
    if (message->type != RAFT_IO_APPEND_ENTRIES || message->append_entries.n_entries == 0) {
        return;
    }
    send->entries = message->append_entries.entries;
    send->entries_first = message->append_entries.prev_log_index + 1;
    send->entries_count = message->append_entries.n_entries;
    send->older = shim->unsent;
    if (shim->unsent != NULL) {
        shim->unsent->newer = send;
    }
    shim->unsent = send;
}

static void
remove_from_unsent(const struct shim_send *send)
{
    if (send->entries_count == 0) {
        return;
    }
    if (send->older != NULL) {
        send->older->newer = send->newer;
    }
    if (send->newer != NULL) {
        send->newer->older = send->older;
    } else {
        QO_ASSERT(send->shim->unsent == send);
        send->shim->unsent = send->older;
    }
}

bool
shim_sends_entry(const struct shim *shim, raft_index index, raft_term term)
{
    const struct shim_send *send = shim->unsent;
    while (send != NULL &&
           (index < send->entries_first || index - send->entries_first >= send->entries_count ||
            send->entries[index - send->entries_first].term != term)) {
        send = send->older;
    }
    return send != NULL;
}

/* -- Rules for a message ----------------------------------------------------------------------- */

/*
 * Rule clamp_acks: a follower acknowledges only entries that the leader of the acknowledgement's
 * term has sent, or that this leader's messages have shown to match its log. Without this rule, a
 * libraft follower acknowledges its whole log. The log may end with entries that this leader has
 * not sent and never compared. The leader then counts copies that do not exist, and acknowledged
 * writes are lost. An acknowledgement of index 0 has no effect, except that it shows that the
 * follower is alive.
 */
static void
clamp_ack(struct shim *shim, struct raft_append_entries_result *ack)
{
    if (!shim->rules.clamp_acks || ack->rejected != 0) {
        return;
    }
    if (ack->term == shim->message_term) {
        shim_note_verified(shim);
    }
    raft_index most = shim->verified_term == ack->term ? shim->verified_index : 0;
    if (ack->last_log_index > most) {
        ack->last_log_index = most;
    }
    QO_POST(ack->last_log_index <= most);
}

/* Rule stored_candidacy: a request for a vote names the last entry of the candidate's log. libraft
 * names the last entry in memory; this function replaces it with the last entry on the disk. */
static void
name_stored_log(const struct shim *shim, struct raft_request_vote *request)
{
    const struct raft *raft = shim_raft(shim);
    if (shim->rules.stored_candidacy && request->last_log_index > raft->last_stored) {
        request->last_log_index = raft->last_stored;
        request->last_log_term = peek_term(raft, raft->last_stored);
    }
    QO_POST(!shim->rules.stored_candidacy || request->last_log_index <= raft->last_stored);
}

/* Returns whether the member may get more entries. A member keeps entries in memory until they are
 * on its disk. If that disk is slower than the others for a long time, the entries would fill the
 * memory. So a leader sends entries in portions of QO_LOG_BYTES_MAX_DEFAULT / 2 bytes. `peer->mark`
 * is the index of the last entry before the current portion. The next portion begins only when the
 * member has stored that entry. */
static bool
stores_in_time(const struct shim *shim, struct shim_peer *peer, raft_index previous)
{
    const struct raft_progress *progress = peek_progress(shim_raft(shim), peer->id);
    if (progress == NULL || !peek_streams(progress) || progress->match_index >= peer->mark) {
        peer->mark = previous;
        peer->mark_bytes = 0;
    }
    return peer->mark_bytes < QO_LOG_BYTES_MAX_DEFAULT / 2;
}

/*
 * Rule windows: libraft sends all entries that it has, without a limit. While it probes (searches
 * for the last matching entry in a follower's log), it sends them again at every heartbeat. This
 * function limits one message to QO_APPEND_BYTES_MAX, and all messages in flight to one peer to
 * QO_PEER_WINDOW_BYTES_MAX. The entries that are cut off are sent later (shim_state.c). A message
 * without entries is still a heartbeat. Returns the bytes of the remaining entries.
 */
static uint64_t
trim_to_window(struct shim *shim, struct shim_peer *peer, struct raft_append_entries *message)
{
    uint64_t window =
        peer->bytes < QO_PEER_WINDOW_BYTES_MAX ? QO_PEER_WINDOW_BYTES_MAX - peer->bytes : 0;
    window = stores_in_time(shim, peer, message->prev_log_index) ? window : 0;
    uint64_t most = window < QO_APPEND_BYTES_MAX ? window : QO_APPEND_BYTES_MAX;
    uint64_t bytes = 0;
    unsigned n = 0;
    while (n < message->n_entries && (!shim->rules.windows || n < QO_APPEND_ENTRIES_MAX)) {
        uint64_t more = message->entries[n].buf.len + ENTRY_OVERHEAD_BYTES;
        if (shim->rules.windows && bytes + more > most && (n > 0 || more > window)) {
            break;
        }
        bytes += more;
        n++;
    }
    if (n < message->n_entries) {
        message->n_entries = n;
        /* The receiver commits up to leader_commit, which must not be beyond the message. */
        raft_index end = message->prev_log_index + n;
        message->leader_commit = message->leader_commit < end ? message->leader_commit : end;
        peer->trimmed_next = end + 1;
    }
    QO_ASSERT(!shim->rules.windows || bytes <= window);
    peer->mark_bytes += bytes;
    return bytes;
}

/* A follower uses the commit index of a message with entries after it has stored them, and that of
 * a heartbeat at once. */
static void
record_commit(const struct shim *shim, struct shim_peer *peer,
              const struct raft_append_entries *message)
{
    const struct raft_progress *progress = peek_progress(shim_raft(shim), peer->id);
    peer->commit_sent = peer->commit_usable = message->leader_commit;
    if (message->n_entries == 0 && progress != NULL && progress->match_index < peer->commit_sent) {
        peer->commit_usable = progress->match_index;
    }
}

static void
apply_rules(struct shim *shim, struct shim_send *send, struct raft_message *message)
{
    switch (message->type) {
    case RAFT_IO_APPEND_ENTRIES:
        if (send->peer != NULL) {
            send->bytes = trim_to_window(shim, send->peer, &message->append_entries);
            record_commit(shim, send->peer, &message->append_entries);
        }
        break;
    case RAFT_IO_APPEND_ENTRIES_RESULT:
        clamp_ack(shim, &message->append_entries_result);
        break;
    case RAFT_IO_REQUEST_VOTE:
        name_stored_log(shim, &message->request_vote);
        break;
    default:
        break;
    }
}

/* -- Sending ----------------------------------------------------------------------------------- */

/*
 * Rule probe_from_end: after a failed send, the next probe starts at the end of the leader's log,
 * as after an election. Without this rule, libraft probes after the last entry that the member has
 * acknowledged in this term. If the member has been away since the election, that is index 1, which
 * a log with a snapshot no longer holds. So when the member returns, the leader offers it a
 * snapshot and sends it no entries as long as it leads, although the member may need only a few.
 * The rule applies even while the leader's log still has all entries, because a snapshot may be
 * taken before the member returns.
 */
static void
probe_from_end(struct shim *shim, const struct shim_send *send)
{
    if (send->status != 0 && send->peer != NULL && shim->rules.probe_from_end) {
        peek_probe_from_end(shim_raft(shim), send->peer->id);
    }
}

static void
report_send(struct shim_send *send)
{
    struct shim *shim = send->shim;
    remove_from_unsent(send);
    if (send->callback != NULL) {
        shim_enter(shim);
        send->callback(send->request, send->status);
        shim_leave(shim);
    }
    probe_from_end(shim, send);
    mem_free(send);
}

/* libraft still uses the request after send() has returned, so the callback cannot run inside
 * send(). */
static void
report_send_later(struct shim_send *send, int status)
{
    struct shim *shim = send->shim;
    send->status = status;
    *shim->failed_end = send;
    shim->failed_end = &send->next;
}

bool
shim_report_failed_sends(struct shim *shim)
{
    struct shim_send *send = shim->failed_first;
    shim->failed_first = NULL; /* Sends that fail in the callbacks wait for the next call. */
    shim->failed_end = &shim->failed_first;
    bool any = send != NULL;
    while (send != NULL) {
        struct shim_send *next = send->next;
        report_send(send);
        send = next;
    }
    return any;
}

struct shim *
shim_finish_send(struct raft_io_send *below, int status)
{
    struct shim_send *send = below->data;
    struct shim *shim = send->shim;
    QO_PRE(shim->inside == 0);
    if (send->peer != NULL) {
        QO_ASSERT(send->peer->messages_count > 0 && send->peer->bytes >= send->bytes);
        send->peer->messages_count--;
        send->peer->bytes -= send->bytes;
    }
    send->status = status;
    report_send(send);
    return shim;
}

/* The shim allocates its own request for each send, because libraft may free its request for a
 * TimeoutNow message while the message is still being sent. */
void
shim_send(struct shim *shim, struct raft_io_send *request, const struct raft_message *message,
          raft_io_send_cb callback, raft_io_send_cb sent)
{
    struct raft_message changed = *message;
    struct shim_send *send = mem_zalloc(sizeof *send);
    send->shim = shim;
    send->request = request;
    send->callback = callback;
    send->below.data = send;
    if (message->server_id == 0) {
        /* This is an answer to the leader, but this node has forgotten its leader while the entries
         * were being written (failover.h). The answer is dropped. */
        report_send_later(send, 0);
        return;
    }
    QO_ASSERT(message->server_id != shim_raft(shim)->id);
    add_to_unsent(send, message);
    send->peer = shim_peer(shim, message->server_id);
    if (shim->rules.windows && send->peer != NULL &&
        send->peer->messages_count >= QO_PEER_MESSAGES_MAX) {
        report_send_later(send, RAFT_NOCONNECTION);
        return;
    }
    apply_rules(shim, send, &changed);
    if (send->peer != NULL) {
        send->peer->messages_count++;
        send->peer->bytes += send->bytes;
    }
    int status = shim->below->send(shim->below, &send->below, &changed, sent);
    QO_ASSERT(status == 0);
}
