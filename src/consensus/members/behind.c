/* If a member needs entries that the leader's log no longer has, the leader notifies the member.
 * The member then needs a rebuild: it fetches another member's state. Thread: the loop.
 */
#include "common/assert.h"
#include "notes.h"
#include "raft/peek.h"
#include "state.h"

/* The notification is a note (notes.h) that contains one index, as le64. The state that the member
 * fetches must contain all entries before this index. A member that has these entries already
 * ignores the note.
 *
 * The index is usually the start of the leader's log. But the member's log can extend to that start
 * and still be useless, for example if it ends with entries of a deposed leader. If the member's
 * last entry has the index `last`, it would ignore a note with `last + 1` or less. So the leader
 * sends at least `last + 2`. */
enum { BEHIND_BYTES = 8 };

void
behind_notify(void *context, raft_id member, raft_index last)
{
    const struct consensus *consensus = context;
    const struct transport *transport = consensus->environment.transport;
    uint8_t body[BEHIND_BYTES];
    QO_PRE(consensus->raft.state == RAFT_LEADER && member != consensus->raft.id);
    uint64_t first = peek_first_index(&consensus->raft);
    put_le64(body, first > last + 2 ? first : last + 2);
    transport->note(transport->context, (uint32_t)member, BEHIND_TELL,
                    bytes_make(body, sizeof body));
}

void
behind_receive(struct consensus *consensus, uint8_t kind, struct bytes body)
{
    const struct consensus_client *client = &consensus->client;
    if (kind != BEHIND_TELL || body.size != BEHIND_BYTES) {
        return;
    }
    uint64_t first_index = get_le64(body.data);
    if (first_index > peek_last_index(&consensus->raft) + 1) {
        consensus->behind_ms = consensus->shim.ticked_ms;
        client->behind(client->context, first_index);
    }
}

/* The leader repeats the note at every heartbeat. If the notes stop, the member may not need a
 * rebuild any more: a new leader may have the entries that the previous one did not have. */
bool
behind_now(const struct consensus *consensus)
{
    const struct raft *raft = &consensus->raft;
    return consensus->behind_ms != 0 &&
           consensus->shim.ticked_ms - consensus->behind_ms <= 2ull * raft->election_timeout;
}
