/* See transfer.h. Thread: the loop. */
#include "transfer.h"

#include "common/assert.h"
#include "common/log.h"
#include "common/thread.h"
#include "raft/peek.h"
#include "raft/shim_parts.h"
#include "state.h"

/* The leader signals the target to start an election by sending TimeoutNow. It repeats the signal
 * after this many heartbeat intervals. */
enum { HEARTBEATS_BETWEEN = 2 };

static raft_time
transfer_time_ms(const struct transfer *transfer)
{
    return transfer->shim->below->time(transfer->shim->below);
}

static void
enter_phase(struct transfer *transfer, enum transfer_phase phase)
{
    transfer->phase = phase;
    transfer->since_ms = transfer_time_ms(transfer);
}

static bool
phase_exceeds(const struct transfer *transfer, raft_time most_ms)
{
    return transfer_time_ms(transfer) - transfer->since_ms > most_ms;
}

/* Logs the outcome and calls back. `why` is the reason for a failure, or NULL if the transfer has
 * succeeded. */
static void
end_transfer(struct transfer *transfer, raft_id leader, const char *why)
{
    QO_PRE(transfer->phase != TRANSFER_NONE && transfer->callback != NULL);
    if (why == NULL) {
        log_line(LOG_INFO, "handed_over", "leader=%llu ms=%llu", leader,
                 transfer_time_ms(transfer) - transfer->begun_ms);
    } else {
        log_line(LOG_WARN, "not_handed_over", "to=%llu leader=%llu why=\"%s\"", transfer->target,
                 leader, why);
    }
    transfer->phase = TRANSFER_NONE;
    transfer->callback(transfer->context, (uint32_t)leader, why);
}

/* -- The target -------------------------------------------------------------------------------- */

static bool
is_other_voter(const struct raft *raft, raft_id id)
{
    const struct raft_server *server = peek_server(raft, id);
    return server != NULL && server->role == RAFT_VOTER && id != raft->id;
}

/* Reports whether the member has sent a message within the last election timeout. If not, it has
 * missed several heartbeats. */
static bool
is_responding(const struct transfer *transfer, raft_id id)
{
    return shim_ms_since_message(transfer->shim, id) <= shim_raft(transfer->shim)->election_timeout;
}

/* Returns how many entries the member has not acknowledged. */
static uint64_t
count_missing(const struct raft *raft, raft_id id)
{
    const struct raft_progress *progress = peek_progress(raft, id);
    uint64_t last = peek_last_index(raft);
    return progress == NULL || progress->match_index > last ? last : last - progress->match_index;
}

/* Returns the voter that is missing the fewest entries, or 0 if none responds. Only the
 * voters with the best rank (fitness.h) are considered. A voter that was already signalled but
 * has started no election counts as missing one more entry, so that another voter wins a tie. */
static raft_id
choose_target(const struct transfer *transfer)
{
    const struct raft *raft = shim_raft(transfer->shim);
    const struct fitness *fitness = transfer->fitness;
    raft_id best = 0;
    uint64_t fewest = UINT64_MAX;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        raft_id id = raft->configuration.servers[i].id;
        if (is_other_voter(raft, id) && is_responding(transfer, id)) {
            bool signalled = transfer->signalled_ms != 0 && id == transfer->target;
            uint64_t rank = fitness != NULL ? fitness_rank(fitness, (uint32_t)id) : RANK_GOOD;
            uint64_t entries = count_missing(raft, id) + (signalled ? 1 : 0) +
                               rank * (UINT64_MAX / (RANK_UNFIT + 1));
            best = entries < fewest ? id : best;
            fewest = entries < fewest ? entries : fewest;
        }
    }
    QO_POST(best == 0 || is_other_voter(raft, best));
    return best;
}

/* -- Phases ------------------------------------------------------------------------------------ */

/* Under load, many entries are always on their way to a distant target. So this measures its lag
 * in time, and reports whether it would catch up early in the next phase. */
static bool
has_short_lag(struct transfer *transfer)
{
    const struct raft *raft = shim_raft(transfer->shim);
    raft_index last = peek_last_index(raft);
    if (transfer->probe_index == 0 ||
        transfer_time_ms(transfer) - transfer->probe_ms > QO_TRANSFER_HOLD_MS / 2) {
        transfer->probe_index = last;
        transfer->probe_ms = transfer_time_ms(transfer);
    }
    return last - count_missing(raft, transfer->target) >= transfer->probe_index;
}

static void
wait_for_target(struct transfer *transfer)
{
    const struct raft *raft = shim_raft(transfer->shim);
    transfer->target = transfer->wanted != 0 ? transfer->wanted : choose_target(transfer);
    if (transfer->target == 0 || !is_responding(transfer, transfer->target)) {
        end_transfer(transfer, raft->id, "it does not respond");
    } else if (count_missing(raft, transfer->target) <= QO_PROPOSALS_MAX ||
               has_short_lag(transfer)) {
        enter_phase(transfer, TRANSFER_HOLD);
    } else if (phase_exceeds(transfer, QO_TRANSFER_FOLLOW_MS)) {
        end_transfer(transfer, raft->id, "its log is too far behind");
    }
}

/* Reports whether the target and a majority have stored the last entry. The majority is needed
 * because a member does not vote for the target while it is still writing entries to its disk. The
 * function does not wait for the commit of the entry. libraft commits an entry only after this node
 * has stored it too, and this node's slow disk may be the reason for the transfer. */
static bool
is_target_ready(const struct transfer *transfer)
{
    const struct raft *raft = shim_raft(transfer->shim);
    unsigned voters = 0, complete = 0;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        bool stored = server->id == raft->id ? raft->last_stored == peek_last_index(raft)
                                             : count_missing(raft, server->id) == 0;
        voters += server->role == RAFT_VOTER ? 1 : 0;
        complete += server->role == RAFT_VOTER && stored ? 1 : 0;
    }
    return complete > voters / 2 && count_missing(raft, transfer->target) == 0;
}

/*
 * Works around a libraft bug (the rule `transfer_stored` in raft/shim.h). libraft signals the
 * target to start an election when the last entry has been sent. If the target has not stored the
 * entry yet, it ignores the signal. libraft never repeats the signal, and nothing can be proposed
 * in the meantime. So this function sends the signal only when the target has acknowledged
 * everything, and repeats it until the target starts an election.
 */
static void
signal_target(struct transfer *transfer)
{
    struct shim *shim = transfer->shim;
    struct raft *raft = shim_raft(shim);
    QO_PRE(raft->state == RAFT_LEADER && transfer->phase == TRANSFER_HOLD);
    raft_time between_ms = (raft_time)HEARTBEATS_BETWEEN * shim->heartbeat_ms;
    bool waits = transfer->signalled_ms != 0 &&
                 (!shim->rules.transfer_stored ||
                  transfer_time_ms(transfer) - transfer->signalled_ms < between_ms);
    if (waits) {
        return;
    }
    raft_id best = transfer->wanted == 0 ? choose_target(transfer) : transfer->wanted;
    transfer->target = best != 0 ? best : transfer->target;
    bool ready = !shim->rules.transfer_stored || is_target_ready(transfer);
    if (!ready || !is_other_voter(raft, transfer->target)) {
        return;
    }
    peek_end_transfer(raft);
    transfer->signalled_ms = transfer_time_ms(transfer);
    shim_enter(shim);
    int status = raft_transfer(raft, &transfer->request, transfer->target, NULL);
    shim_leave(shim);
    /* raft_transfer() cannot fail: this node is the leader, the target is a voter, and errors in
     * sending are only reported later. */
    QO_ASSERT(status == 0);
}

static void
wait_for_election(struct transfer *transfer)
{
    struct raft *raft = shim_raft(transfer->shim);
    bool may_lead = transfer->wanted == 0 || is_other_voter(raft, transfer->wanted);
    if (!may_lead || phase_exceeds(transfer, QO_TRANSFER_HOLD_MS)) {
        peek_end_transfer(raft);
        end_transfer(transfer, raft->id,
                     may_lead ? "it did not become the leader" : "it is no longer a voter");
    } else {
        signal_target(transfer);
    }
}

/* Waits until a new leader is known. If the target's election fails, the next election begins after
 * at most two election timeouts, so the wait is somewhat longer than that. */
static void
look_for_leader(struct transfer *transfer)
{
    const struct raft *raft = shim_raft(transfer->shim);
    raft_id leader = peek_leader(raft);
    bool handed = transfer->wanted != 0 ? leader == transfer->wanted : leader != raft->id;
    if (leader != 0) {
        const char *why = leader == raft->id ? "the old leader was elected again"
                                             : "another member is now the leader";
        end_transfer(transfer, leader, handed ? NULL : why);
    } else if (phase_exceeds(transfer, 2 * raft->election_timeout + QO_TRANSFER_LOOK_MS)) {
        end_transfer(transfer, 0, "no leader is known");
    }
}

/* -- Interface --------------------------------------------------------------------------------- */

void
transfer_init(struct transfer *transfer, struct shim *shim, const struct fitness *fitness)
{
    QO_PRE(shim != NULL);
    *transfer = (struct transfer){.shim = shim, .fitness = fitness};
}

bool
transfer_is_caught_up(const struct transfer *transfer, raft_id id)
{
    const struct raft *raft = shim_raft(transfer->shim);
    return is_other_voter(raft, id) && is_responding(transfer, id) &&
           count_missing(raft, id) <= QO_FAILOVER_BEHIND_ENTRIES;
}

enum qo_error
transfer_begin(struct transfer *transfer, raft_id id, consensus_transfer_cb callback, void *context)
{
    const struct raft *raft = shim_raft(transfer->shim);
    QO_PRE(callback != NULL);
    if (transfer->phase != TRANSFER_NONE) {
        return QO_OVERLOADED;
    }
    if (raft->state != RAFT_LEADER) {
        return QO_NOT_LEADER;
    }
    transfer->signalled_ms = 0;
    raft_id target = id != 0 ? id : choose_target(transfer);
    if (!is_other_voter(raft, target)) {
        return QO_NOT_FOUND;
    }
    transfer->wanted = id;
    transfer->probe_index = 0;
    transfer->target = target;
    transfer->term = raft->current_term;
    transfer->begun_ms = transfer_time_ms(transfer);
    transfer->callback = callback;
    transfer->context = context;
    enter_phase(transfer, TRANSFER_FOLLOW);
    log_line(LOG_INFO, "hands_over", "to=%llu term=%llu", target, raft->current_term);
    return QO_OK;
}

void
transfer_settle(struct transfer *transfer)
{
    const struct raft *raft = shim_raft(transfer->shim);
    bool leads = raft->state == RAFT_LEADER && raft->current_term == transfer->term;
    if (transfer->phase == TRANSFER_NONE) {
        return;
    }
    if (!leads && transfer->phase != TRANSFER_LOOK) {
        enter_phase(transfer, TRANSFER_LOOK);
    }
    if (transfer->phase == TRANSFER_FOLLOW) {
        wait_for_target(transfer);
    }
    if (transfer->phase == TRANSFER_HOLD) {
        wait_for_election(transfer);
    } else if (transfer->phase == TRANSFER_LOOK) {
        look_for_leader(transfer);
    }
}

enum qo_error
consensus_transfer(struct consensus *consensus, uint32_t id, consensus_transfer_cb callback,
                   void *context)
{
    QO_PRE(thread_is(THREAD_LOOP));
    if (!consensus->started) {
        return QO_NOT_LEADER; /* Without a log, libraft is not initialized. */
    }
    bool begins = consensus->raft.state == RAFT_LEADER && !consensus_is_ready(consensus);
    return begins ? QO_UNAVAILABLE : transfer_begin(&consensus->transfer, id, callback, context);
}

bool
consensus_transfer_was_signalled(const struct consensus *consensus)
{
    return consensus->transfer.signalled_ms != 0;
}

bool
consensus_is_transferring(const struct consensus *consensus)
{
    return transfer_holds(&consensus->transfer);
}
