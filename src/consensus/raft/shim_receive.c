/* The shim's rules for incoming messages. Each rule works around a fault of libraft (shim.h).
 * Thread: the loop. */
#include <string.h>

#include "common/assert.h"
#include "common/log.h"
#include "peek.h"
#include "shim_parts.h"

/* -- Votes ------------------------------------------------------------------------------------- */

/*
 * Rule stored_candidacy: libraft stands for election with entries that are not on its disk. So
 * while writes are in progress on a node that does not lead, the shim passes no ticks to libraft,
 * which therefore starts no election. The shim also drops TimeoutNow messages, with which a leader
 * would make the node a candidate. As a result, a node whose disk hangs cannot become the leader.
 */
bool
shim_may_not_stand(const struct shim *shim)
{
    bool writes = shim->rules.stored_candidacy && shim->writes_first != NULL;
    return shim_raft(shim)->state != RAFT_LEADER && (shim->abstains || writes);
}

/*
 * Rule late_votes: a node that has just restarted has forgotten its leader, and would vote for a
 * candidate although its peers still follow that leader. So it grants no vote within one election
 * timeout after its start, unless the cluster has never had a leader.
 *
 * During a transfer of the leadership, the target's requests for votes have the flag
 * `disrupt_leader`. Such a vote may depose a working leader, and the target may still lose the
 * election. Another member must then be able to take over. So a node votes for the target only if
 * it could stand for election itself at this moment (rule stored_candidacy).
 */
static bool
refuses_vote(const struct shim *shim, const struct raft_request_vote *request)
{
    raft_time age = shim->below->time(shim->below) - shim->started_ms;
    bool may_have_followed = shim->rules.late_votes && !shim_in_first_term(shim);
    return shim->abstains || (may_have_followed && age < shim_raft(shim)->election_timeout) ||
           (request->disrupt_leader && shim_may_not_stand(shim));
}

/*
 * Rule vote_once: a libraft node that transfers its leadership votes for the target even if it has
 * voted for another candidate in that term, so the term may get two leaders. To prevent this, once
 * this node has voted, the shim drops the requests of all other candidates in that term.
 */
static bool
has_voted_for_another(const struct shim *shim, const struct raft_request_vote *request)
{
    const struct raft *raft = shim_raft(shim);
    return shim->rules.vote_once && !request->pre_vote && request->term == raft->current_term &&
           raft->voted_for != 0 && raft->voted_for != request->candidate_id;
}

/* Returns whether libraft must not get the message. Such messages have no entries to free. */
static bool
drops_message(const struct shim *shim, const struct raft_message *message)
{
    switch (message->type) {
    case RAFT_IO_REQUEST_VOTE:
        return refuses_vote(shim, &message->request_vote) ||
               has_voted_for_another(shim, &message->request_vote);
    case RAFT_IO_TIMEOUT_NOW:
        return shim_may_not_stand(shim);
    default:
        return false;
    }
}

/*
 * Rule learn_terms: libraft's answer to a request for a pre-vote has the term of the request, so a
 * candidate never learns that others are terms ahead. If member A has the longer log and member B
 * the higher term, each then refuses the other's pre-votes forever. With this rule, a node that
 * knows no leader adopts the term of a member that asks for a pre-vote, as it would from any other
 * message. That term is one less than the term in the request. To make libraft adopt it, the shim
 * passes libraft a request for a vote in that term from a candidate with an empty log. libraft
 * adopts the term and refuses the vote.
 */
static void
learn_term(struct shim *shim, const struct raft_message *message)
{
    const struct raft *raft = shim_raft(shim);
    const struct raft_request_vote *request = &message->request_vote;
    if (!shim->rules.learn_terms || !request->pre_vote || peek_leader(raft) != 0 ||
        request->term <= raft->current_term + 1) {
        return;
    }
    struct raft_message candidate = *message;
    candidate.request_vote = (struct raft_request_vote){.term = request->term - 1,
                                                        .candidate_id = request->candidate_id};
    shim_pass(shim, &candidate);
}

/*
 * Rule forget_silent: a libraft follower refuses all votes until its own election timer has
 * expired, which takes one to two election timeouts. So an election succeeds only once the timers
 * of a majority have expired. With this rule, a follower that has received nothing from its leader
 * for one election timeout forgets the leader when it is asked for a vote (Ongaro's thesis, 4.2.3:
 * the minimum timeout, not the randomized one). Only the leader's AppendEntries, which restart the
 * timer, count as a sign of life. Its other messages do not, because the old leader may have
 * stepped down and be asking for votes itself.
 */
static void
forget_lost_leader(struct shim *shim)
{
    struct raft *raft = shim_raft(shim);
    raft_time now = shim->below->time(shim->below);
    if (shim->rules.forget_silent && raft->state == RAFT_FOLLOWER &&
        raft->follower_state.current_leader.id != 0 &&
        now - raft->election_timer_start >= raft->election_timeout) {
        peek_forget_leader(raft);
    }
}

/* -- Entries ----------------------------------------------------------------------------------- */

/* Removes all entries from a message, which makes it a heartbeat. */
static void
free_entries(struct raft_append_entries *message)
{
    QO_PRE(message->n_entries > 0);
    raft_free(message->entries[0].batch); /* Shared by all entries of a message. */
    raft_free(message->entries);
    message->entries = NULL;
    message->n_entries = 0;
}

/* Keeps the first `count` entries. */
static void
cut_entries(struct raft_append_entries *message, unsigned count)
{
    QO_PRE(count < message->n_entries);
    raft_index end = message->prev_log_index + count;
    message->leader_commit = message->leader_commit < end ? message->leader_commit : end;
    if (count == 0) {
        free_entries(message);
    }
    message->n_entries = count;
}

/*
 * Rule skip_committed: libraft compares a message only with entries that its log still holds. A
 * message may start before them, for example if a leader probes from index 1 after a failed send.
 * Then libraft treats all entries of the message as new, appends them at the end, and turns itself
 * off. So the shim removes from the message all entries up to this node's commit index. They need
 * no comparison, because committed entries are the same in the log of every leader that this node
 * can follow.
 */
static void
skip_committed(const struct shim *shim, struct raft_append_entries *message)
{
    const struct raft *raft = shim_raft(shim);
    raft_term term = peek_term(raft, raft->commit_index);
    if (!shim->rules.skip_committed || message->prev_log_index >= raft->commit_index || term == 0) {
        return;
    }
    raft_index known = raft->commit_index - message->prev_log_index;
    unsigned skipped = known < message->n_entries ? (unsigned)known : message->n_entries;
    if (skipped > 0 && skipped == message->n_entries) {
        free_entries(message);
    } else if (skipped > 0) {
        message->n_entries -= skipped;
        memmove(message->entries, message->entries + skipped,
                message->n_entries * sizeof *message->entries);
    }
    QO_ASSERT((message->n_entries == 0) == (message->entries == NULL));
    message->prev_log_index = raft->commit_index;
    message->prev_log_term = term;
}

/*
 * Rule spare_unstored: when a write ends, libraft increments `last_stored` for each written entry
 * whose term matches the log in memory. If entries are truncated while they are being written, and
 * then arrive again from a leader, they are written and counted twice. From then on this node
 * acknowledges and executes entries that are not on its disk, and commits nothing if it is elected.
 * So the shim prevents truncations while a write is in progress: it cuts the message off before the
 * first entry that differs from the log. The leader sends the rest again after one of its next
 * heartbeats. The fault takes three leaders in a row: the first sends the entries, the second does
 * not have them and truncates them, and the third sends them again. That is possible only in a
 * cluster of five voters, or of three voters and another member.
 */
static void
spare_unstored(const struct shim *shim, struct raft_append_entries *message)
{
    unsigned equal = 0;
    raft_term term = 0; /* The term of this log's entry at the index being compared. */
    if (!shim->rules.spare_unstored || shim->writes_first == NULL) {
        return;
    }
    while (equal < message->n_entries &&
           (term = peek_term(shim_raft(shim), message->prev_log_index + 1 + equal)) ==
               message->entries[equal].term) {
        equal++;
    }
    if (equal == message->n_entries || term == 0) {
        return; /* Entries beyond the end of the log are appended after the ones being written. */
    }
    cut_entries(message, equal);
}

/*
 * Rule spare_unsent: libraft counts references to an entry by its index and term. A former leader
 * may still be sending an entry that has since been truncated from its log. If it receives the same
 * entry again, both copies share one count, and one copy is freed while it is in use. So the shim
 * cuts the message off before the first entry that is still being sent. The fault occurs only if
 * two elections take place while one send is pending. A send is pending at most until its
 * connection is closed.
 */
static void
spare_unsent(const struct shim *shim, struct raft_append_entries *message)
{
    const struct raft *raft = shim_raft(shim);
    if (!shim->rules.spare_unsent || shim->unsent == NULL) {
        return;
    }
    for (unsigned i = 0; i < message->n_entries; i++) {
        raft_index index = message->prev_log_index + 1 + i;
        raft_term term = message->entries[i].term;
        if (peek_term(raft, index) != term && shim_sends_entry(shim, index, term)) {
            cut_entries(message, i);
            return;
        }
    }
}

static void
prepare_entries(struct shim *shim, struct raft_append_entries *message)
{
    if (message->leader_commit > shim->leader_commit) {
        shim->leader_commit = message->leader_commit;
    }
    skip_committed(shim, message);
    if (shim->is_full && message->n_entries > 0) {
        cut_entries(message, 0); /* The leader sends them again after a heartbeat. */
    }
    spare_unstored(shim, message);
    spare_unsent(shim, message);
    shim_restore_committed(shim, message);
    shim->message_term = message->term;
    shim->message_end = message->prev_log_index + message->n_entries;
    if (shim->rules.windows && message->leader_commit > shim->message_end) {
        /* Rule windows shortens messages, so `leader_commit` may be beyond the end of this one.
         * libraft would then also commit later entries of its own log, which have not been compared
         * with the leader's log. */
        message->leader_commit = shim->message_end;
    }
    QO_POST(!shim->rules.windows || message->leader_commit <= shim->message_end);
}

/* -- Answers ----------------------------------------------------------------------------------- */

/* Reports that a member needs a rebuild, which means fetching another member's state. The member's
 * log ends at index `last`, and the leader's log no longer has the next entry. The member cannot
 * find that out by itself. The warning is logged once per term. */
static void
report_behind(struct shim *shim, raft_id id, raft_index last)
{
    const struct raft *raft = shim_raft(shim);
    struct shim_peer *peer = shim_peer(shim, id);
    if (peer != NULL && peer->behind_term != raft->current_term) {
        peer->behind_term = raft->current_term;
        log_line(LOG_WARN, "needs_rebuild", "member=%llu last_index=%llu first_index=%llu", id,
                 last, (unsigned long long)peek_first_index(raft));
    }
    if (shim->hooks.behind != NULL) {
        shim->hooks.behind(shim->hooks.context, id, last);
    }
}

/* A member also needs a rebuild if its log conflicts with the oldest entry that the leader's log
 * still holds. This happens if the member was a leader that was deposed long ago, and still has its
 * uncommitted entries. */
static void
check_common_entries(struct shim *shim, raft_id id, const struct raft_append_entries_result *answer)
{
    const struct raft *raft = shim_raft(shim);
    const struct raft_progress *progress = peek_progress(raft, id);
    raft_index at = answer->rejected;
    if (progress != NULL && answer->term == raft->current_term && at > 1 &&
        at > progress->match_index && at <= answer->last_log_index && peek_term(raft, at) != 0 &&
        peek_term(raft, at - 1) == 0) {
        report_behind(shim, id, answer->last_log_index);
    }
}

/*
 * Rule believe_refusals: if the acknowledgements of a member were lost and it then misses an entry,
 * it rejects the next message and names the end of its log. libraft still probes after the last
 * acknowledged entry. If the leader's log no longer holds that entry, libraft offers a snapshot and
 * sends no entries as long as this node leads, although the log has all entries that the member
 * needs. So if libraft wants to send a snapshot, the shim makes it probe at the end of the member's
 * log instead. A member that really needs older entries causes no flood of messages, because it
 * sends only one rejection per heartbeat.
 */
static void
believe_refusal(struct shim *shim, raft_id id, const struct raft_append_entries_result *answer)
{
    struct raft *raft = shim_raft(shim);
    const struct raft_progress *progress = peek_progress(raft, id);
    if (!shim->rules.believe_refusals || answer->rejected == 0 ||
        answer->term != raft->current_term || progress == NULL || !peek_wants_snapshot(progress)) {
        return;
    }
    uint64_t last = peek_last_index(raft);
    last = answer->last_log_index < last ? answer->last_log_index : last;
    if (last >= progress->match_index && peek_term(raft, last) != 0) {
        peek_probe_at(raft, id, last + 1);
    } else if (last < peek_first_index(raft)) {
        report_behind(shim, id, last);
    }
}

/*
 * Rule step_back: to find the last entry that two logs have in common, libraft goes back one entry
 * per heartbeat. That is slow, because a deposed leader can have QO_PROPOSALS_MAX + 1 uncommitted
 * entries: its proposals and the first entry of its term. So if a member rejects an index that its
 * log has, the shim makes the next probe go back by that many entries at once. Some entries may be
 * sent that the member has already, which is always safe. The probe never goes back beyond the
 * start of the leader's log, because libraft would then want to send a snapshot.
 */
static void
step_back(struct shim *shim, raft_id id, struct raft_append_entries_result *answer)
{
    const struct raft *raft = shim_raft(shim);
    const struct raft_progress *progress = peek_progress(raft, id);
    if (!shim->rules.step_back || answer->rejected == 0 || answer->term != raft->current_term ||
        progress == NULL || answer->rejected > answer->last_log_index) {
        return;
    }
    raft_index least = peek_first_index(raft);
    least = progress->match_index > least ? progress->match_index : least;
    raft_index step = QO_PROPOSALS_MAX + 1;
    raft_index next = answer->rejected > step ? answer->rejected - step : 0;
    next = next > least ? next : least;
    if (next < answer->rejected) {
        answer->last_log_index = next; /* libraft probes at the next index. */
    }
}

/* -- All messages ------------------------------------------------------------------------------ */

void
shim_receive(struct shim *shim, struct raft_message *message)
{
    struct shim_peer *peer = message->server_id != 0 ? shim_peer(shim, message->server_id) : NULL;
    QO_PRE(shim->inside == 0 && shim->message_term == 0);
    if (peer != NULL) {
        peer->received_ms = shim->below->time(shim->below);
    }
    if (drops_message(shim, message)) {
        return;
    }
    if (message->type == RAFT_IO_REQUEST_VOTE) {
        forget_lost_leader(shim);
        learn_term(shim, message);
        shim_pass_vote_request(shim, message);
        return;
    }
    if (message->type == RAFT_IO_APPEND_ENTRIES) {
        prepare_entries(shim, &message->append_entries);
    } else if (message->type == RAFT_IO_APPEND_ENTRIES_RESULT) {
        shim_hold_ack(shim, message);
        check_common_entries(shim, message->server_id, &message->append_entries_result);
        believe_refusal(shim, message->server_id, &message->append_entries_result);
        step_back(shim, message->server_id, &message->append_entries_result);
    }
    shim_pass(shim, message);
    shim->message_term = 0;
}
