/* See consensus/consensus.h: reports the status of a node and its cluster. Thread: the loop. */
#include <stdio.h>

#include "consensus/consensus.h"
#include "raft/configuration.h"
#include "raft/peek.h"
#include "state.h"

const struct consensus_identity *
consensus_identity(const struct consensus *consensus)
{
    return &consensus->environment.identity;
}

const struct host *
consensus_host(const struct consensus *consensus)
{
    return consensus->environment.host;
}

bool
consensus_time(const struct consensus *consensus, int64_t *time_us_out,
               struct time_details *details_out)
{
    return clocks_majority(&consensus->clocks, time_us_out, details_out);
}

void
consensus_set_clock_baseline(struct consensus *consensus, int64_t baseline_us)
{
    consensus->clocks.has_baseline = true;
    consensus->clocks.baseline_us = baseline_us;
}

uint32_t
consensus_round_trip_ms(const struct consensus *consensus)
{
    return clocks_round_trip_ms(&consensus->clocks);
}

uint8_t
consensus_level_of(const struct consensus *consensus, uint32_t member)
{
    return member == consensus->levels.self ? consensus->levels.level
                                            : levels_of(&consensus->levels, member);
}

uint8_t
consensus_level(const struct consensus *consensus, uint32_t *member_out)
{
    return levels_lowest(&consensus->levels, member_out);
}

bool
consensus_is_disputed(const struct consensus *consensus, uint32_t except)
{
    return digests_are_disputed(&consensus->digests, except);
}

const struct histogram *
consensus_appends(const struct consensus *consensus)
{
    return consensus->environment.appends;
}

static void
fill_member_status(const struct consensus *consensus, const struct raft_server *server,
                   struct consensus_member_status *out)
{
    const struct raft *raft = &consensus->raft;
    const struct raft_progress *progress = peek_progress(raft, server->id);
    bool self = server->id == raft->id;
    *out = (struct consensus_member_status){.id = (uint32_t)server->id};
    (void)snprintf(out->address, sizeof out->address, "%s", server->address);
    roster_update_address(&consensus->roster, out->id, out->address);
    out->role = server->role == RAFT_VOTER     ? CONSENSUS_VOTER
                : server->role == RAFT_STANDBY ? CONSENSUS_STANDBY
                                               : CONSENSUS_SPARE;
    out->known = self || progress != NULL;
    out->leads_last = (fitness_flags(&consensus->fitness, out->id) & FITNESS_LEADS_LAST) != 0;
    out->damaged = (fitness_flags(&consensus->fitness, out->id) & FITNESS_DAMAGED) != 0;
    out->clock_known = clocks_off(&consensus->clocks, out->id, &out->clock_off_ms);
    out->differs_at = digests_differs_at(&consensus->digests, out->id);
    if (self) {
        out->match_index = raft->last_stored;
        out->reachable = true;
        out->needs_rebuild = behind_now(consensus);
    } else if (progress != NULL) {
        out->match_index = progress->match_index;
        out->reachable =
            shim_ms_since_message(&consensus->shim, server->id) <= 2ull * raft->election_timeout;
        out->needs_rebuild = peek_wants_snapshot(progress);
    }
}

/* A standby starts no election, so libraft lets it name its last leader forever. Readers would then
 * stay with a standby that is cut off. */
static bool
is_abandoned_standby(const struct raft *raft)
{
    const struct raft_server *self = peek_server(raft, raft->id);
    return raft->state == RAFT_FOLLOWER && self != NULL && self->role == RAFT_STANDBY &&
           raft->io->time(raft->io) > raft->election_timer_start + 2ull * raft->election_timeout;
}

static void
fill_leader(const struct consensus *consensus, struct consensus_status *out)
{
    const struct raft *raft = &consensus->raft;
    raft_id leader = peek_leader(raft); /* 0 if unknown: no member has that id. */
    const struct raft_server *server = peek_server(raft, leader);
    if (server == NULL) {
        /* A leader that is removing itself is only in the committed configuration. */
        server = configuration_find(&consensus->shim.committed, leader);
    }
    if (server != NULL && !is_abandoned_standby(raft)) {
        out->leader_id = (uint32_t)leader;
        (void)snprintf(out->leader_address, sizeof out->leader_address, "%s", server->address);
        roster_update_address(&consensus->roster, out->leader_id, out->leader_address);
    }
}

void
consensus_status(const struct consensus *consensus, struct consensus_status *status_out)
{
    const struct raft *raft = &consensus->raft;
    if (consensus->without_log) {
        without_log_status(consensus, status_out);
        return;
    }
    *status_out = (struct consensus_status){
        .state = raft->state == RAFT_LEADER      ? CONSENSUS_LEADER
                 : raft->state == RAFT_CANDIDATE ? CONSENSUS_CANDIDATE
                                                 : CONSENSUS_FOLLOWER,
        .ready = consensus_is_ready(consensus),
        .term = raft->current_term,
        .last_index = peek_last_index(raft),
        .stored_index = raft->last_stored,
        .committed_index = consensus->committed_seen,
        .leader_committed_index = consensus->shim.leader_commit,
        .term_begun = peek_term(raft, raft->commit_index) == raft->current_term,
        .delivered_index = consensus->delivered_index,
        .digest_comparisons = consensus->digests.comparisons,
        .snapshot_index = raft->log.snapshot.last_index,
        .log_bytes = consensus->snapshots.bytes,
        .needs_rebuild = behind_now(consensus),
        .disk_slow = consensus->fitness.slow,
        .uncommitted_change = raft->configuration_uncommitted_index != 0,
        .changing_id = consensus->change.callback != NULL ? consensus->change.id : 0,
        .members_count = raft->configuration.n,
    };
    QO_ASSERT(raft->configuration.n <= QO_MEMBERS_MAX);
    QO_ASSERT(status_out->delivered_index <= status_out->committed_index || !consensus->started);
    fill_leader(consensus, status_out);
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        fill_member_status(consensus, &raft->configuration.servers[i], &status_out->members[i]);
    }
}
