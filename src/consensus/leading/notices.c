/*
 * Notifies followers of a commit if no write follows. Raft sends the commit index only with the
 * next entries or the next heartbeat, so in a quiet cluster, feeds and `local` reads on a follower
 * would lag by up to two heartbeat intervals. state.h declares the function. Thread: the loop.
 *
 * A *notice* is an ordinary heartbeat that libraft sends early. So a follower of any release
 * understands it, and compares its log with the leader's before it commits. A notice that is lost
 * is replaced by the next heartbeat.
 *
 * The leader first waits for QO_NOTICE_DELAY_MS. A client that writes in a loop sends its next
 * write within that time, and that entry carries the commit index at no cost.
 */
#include "common/assert.h"
#include "raft/peek.h"
#include "raft/shim_parts.h"
#include "state.h"

/* A follower commits only entries that it has stored, and does not remember a higher commit index.
 * So a member with a slower disk than the quorum needs a second notice after its acknowledgement.
 * A member that is still catching up needs none, because more entries will be sent to it. */
static bool
needs_notice(const struct raft *raft, const struct shim_peer *peer)
{
    raft_index committed = raft->commit_index;
    if (peer->id == 0 || peer->commit_usable >= committed) {
        return false;
    }
    const struct raft_progress *progress = peek_progress(raft, peer->id);
    return progress != NULL && peek_streams(progress) &&
           progress->next_index > peek_last_index(raft) &&
           peek_server(raft, peer->id)->role != RAFT_SPARE &&
           (peer->commit_sent < committed || peer->commit_usable < progress->match_index);
}

static bool
any_needs_notice(const struct consensus *consensus)
{
    for (unsigned i = 0; i < SHIM_PEERS_MAX && consensus->raft.state == RAFT_LEADER; i++) {
        if (needs_notice(&consensus->raft, &consensus->shim.peers[i])) {
            return true;
        }
    }
    return false;
}

static void
send_notices(void *owner)
{
    struct consensus *consensus = owner;
    struct shim *shim = &consensus->shim;
    QO_PRE(consensus->notice_planned && consensus->raft.state == RAFT_LEADER);
    consensus->notice_planned = false;
    for (unsigned i = 0; i < SHIM_PEERS_MAX; i++) {
        if (needs_notice(&consensus->raft, &shim->peers[i])) {
            peek_make_heartbeat_due(&consensus->raft, shim->peers[i].id);
        }
    }
    shim_tick(shim); /* libraft measures time with the clock, so an extra tick shortens nothing. */
    shim_settle(shim);
}

void
notices_settle(struct consensus *consensus)
{
    const struct host *host = consensus->environment.host;
    bool needed = any_needs_notice(consensus);
    if (needed && !consensus->notice_planned) {
        host->set_alarm(host->context, QO_NOTICE_DELAY_MS, send_notices, consensus);
    } else if (!needed && consensus->notice_planned) {
        host->cancel_alarm(host->context);
    }
    consensus->notice_planned = needed;
}
