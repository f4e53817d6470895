/*
 * Passes committed entries and changes of leadership to the client of this module
 * (struct consensus_client), which is the engine. See state.h. This happens after libraft has
 * finished handling an event, such as a message or a tick. It does not happen in libraft's
 * callbacks, because some of those callbacks run while libraft's own state is only half changed.
 * Thread: the loop.
 */
#include "common/assert.h"
#include "common/log.h"
#include "raft/peek.h"
#include "state.h"

/* -- Entries ----------------------------------------------------------------------------------- */

static struct bytes
command_bytes(const struct raft_entry *entry)
{
    return entry->type == RAFT_COMMAND ? bytes_make(entry->buf.base, entry->buf.len) : BYTES_NONE;
}

uint64_t
consensus_delivered(const struct consensus *consensus)
{
    return consensus->delivered_index;
}

bool
consensus_read_entry(const struct consensus *consensus, uint64_t index, uint64_t *term_out,
                     struct bytes *entry_out)
{
    const struct raft_entry *entry = consensus->started && index <= consensus->delivered_index
                                         ? peek_entry(&consensus->raft, index)
                                         : NULL;
    if (entry != NULL) {
        *term_out = entry->term;
        *entry_out = command_bytes(entry);
    }
    return entry != NULL;
}

/*
 * Delivers the committed entries: those that libraft has applied, and those up to the index that
 * this member knew to be committed before its restart (start/committed.h). They are read from the
 * log at the client's pace. libraft's apply callback is not used for this, because it may neither
 * wait nor fail, and one message can commit hundreds of megabytes on a node that was behind. No
 * entry is removed from the log before it is delivered: only a snapshot removes entries, and a
 * snapshot is completed only after the client has executed them.
 */
void
deliver_entries(struct consensus *consensus)
{
    const struct raft *raft = &consensus->raft;
    const struct consensus_client *client = &consensus->client;
    const uint64_t remembered = consensus->committed.remembered;
    const uint64_t committed = raft->last_applied > remembered ? raft->last_applied : remembered;
    bool room = true;
    QO_PRE(consensus->started);
    while (room && consensus->delivered_index < committed) {
        uint64_t index = consensus->delivered_index + 1;
        const struct raft_entry *entry = peek_entry(raft, index);
        if (entry == NULL) {
            qo_fatal(FATAL_RAFT, "entry %llu was removed from the log before it was delivered",
                     (unsigned long long)index);
        }
        QO_ASSERT(entry->term <= raft->current_term); /* Terms only grow along the log. */
        QO_ASSERT(entry->term >= peek_term(raft, index - 1));
        if (index > consensus->applied_index) {
            struct bytes bytes = command_bytes(entry);
            room = client->room(client->context, bytes.size);
            if (room) {
                client->deliver(client->context, index, entry->term, bytes);
            }
            if (consensus->first_command_index == 0 && entry->type == RAFT_COMMAND) {
                consensus->first_command_index = index;
            }
        }
        consensus->delivered_index += room ? 1 : 0;
    }
    QO_POST(consensus->delivered_index <= consensus->committed_seen);
}

/* -- Leadership -------------------------------------------------------------------------------- */

static void
log_leader(struct consensus *consensus)
{
    const struct raft *raft = &consensus->raft;
    /* While this node transfers its leadership it takes no proposals, so the log line reports no
     * leader. */
    raft_id leader = raft->transfer != NULL ? 0 : peek_leader(raft);
    if (leader != consensus->leader_seen) {
        consensus->leader_seen = leader;
        log_line(LOG_INFO, leader != 0 ? "leader" : "no_leader", "leader=%llu term=%llu", leader,
                 raft->current_term);
    }
}

/* Reports whether the client has executed the entries of earlier terms, except for at most
 * QO_READY_BEHIND_ENTRIES. After a restart, executing them can take a minute. If the leader became
 * ready before that, it would accept commands but could not answer them for all that time.
 *
 * The first command is never among the exceptions. Until the client has executed a command, its
 * state is that of a new cluster, and as a leader it would choose the cluster's level again. */
static bool
has_executed_former_terms(const struct consensus *consensus)
{
    const struct consensus_client *client = &consensus->client;
    uint64_t barrier_index = consensus->shim.barrier_index;
    uint64_t applied = client->applied(client->context);
    return consensus->delivered_index >= barrier_index &&
           applied >= consensus->first_command_index &&
           applied + QO_READY_BEHIND_ENTRIES >= barrier_index;
}

void
deliver_leadership(struct consensus *consensus)
{
    const struct raft *raft = &consensus->raft;
    const struct consensus_client *client = &consensus->client;
    bool was_ready = consensus->ready && consensus->ready_term == raft->current_term;
    bool ready =
        shim_ready(&consensus->shim) && (was_ready || has_executed_former_terms(consensus));
    log_leader(consensus);
    if (consensus->ready && (!ready || consensus->ready_term != raft->current_term)) {
        consensus->ready = false;
        client->leadership(client->context, false, consensus->ready_term);
    }
    if (ready && !consensus->ready) {
        QO_ASSERT(raft->current_term > consensus->ready_term); /* A node leads a term only once. */
        consensus->ready = true;
        consensus->ready_term = raft->current_term;
        client->leadership(client->context, true, consensus->ready_term);
    }
}

bool
consensus_prepares_to_lead(const struct consensus *consensus)
{
    return consensus->started && consensus->raft.state == RAFT_LEADER &&
           !consensus_is_ready(consensus);
}
