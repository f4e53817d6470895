/* See consensus/consensus.h: builds and starts a node, and proposes entries. Thread: the loop. */
#include "consensus/consensus.h"

#include <limits.h>
#include <string.h>

#include "common/assert.h"
#include "common/log.h"
#include "common/thread.h"
#include "raft/io.h"
#include "start/identity.h"
#include "state.h"

enum {
    HEARTBEAT_MS_DEFAULT = 50,
    ELECTION_MS_DEFAULT = 500,
    /* The interval at which libraft asks for a snapshot to send to a member that is behind. libraft
     * never gets such a snapshot: see get_snapshot() in shim.c. */
    INSTALL_TIMEOUT_MS = 60000,
    /* A member becomes a voter only if it catches up with the leader within these limits. libraft's
     * defaults (10 rounds of 5 s) are too short for a member that is far behind. */
    CATCH_UP_ROUNDS = 100,
    CATCH_UP_ROUND_MS = 50000,
};

/* -- Building ---------------------------------------------------------------------------------- */

void
consensus_set_defaults(struct consensus_options *options)
{
    if (options->heartbeat_ms == 0) {
        options->heartbeat_ms = HEARTBEAT_MS_DEFAULT;
    }
    if (options->election_ms == 0) {
        options->election_ms = ELECTION_MS_DEFAULT;
    }
    if (options->log_bytes_max == 0) {
        options->log_bytes_max = QO_LOG_BYTES_MAX_DEFAULT;
    }
    if (options->level == 0) {
        options->level = 1;
    }
    QO_PRE(options->election_ms >= 4 * options->heartbeat_ms);
    QO_PRE(options->log_bytes_max <= QO_LOG_BYTES_MAX_MOST);
}

/*
 * This node's store has the results of the entries up to `applied_index`. The log must contain all
 * later entries, and the store must have been made from this log. Otherwise acknowledged data is
 * missing, and a node that continued would hide that.
 */
static void
check_applied(const struct consensus *consensus, const struct shim_loaded *loaded)
{
    uint64_t applied = consensus->applied_index;
    uint64_t last = loaded->start_index + loaded->entries_count - 1;
    uint64_t term = applied == loaded->snapshot_index ? loaded->snapshot_term : 0;
    last = last > loaded->snapshot_index ? last : loaded->snapshot_index;
    if (applied < loaded->snapshot_index || applied > last) {
        qo_fatal(FATAL_CORRUPT,
                 "acknowledged data is missing: the store has the entries up to %llu, the log has "
                 "%llu to %llu. Replace the member",
                 (unsigned long long)applied, (unsigned long long)loaded->snapshot_index,
                 (unsigned long long)last);
    }
    if (applied >= loaded->start_index && applied > loaded->snapshot_index) {
        term = loaded->entries[applied - loaded->start_index].term;
    }
    if (term != consensus->applied_term) {
        qo_fatal(FATAL_CORRUPT,
                 "the store and the log do not match: entry %llu has term %llu in the store and "
                 "%llu in the log. Replace the member",
                 (unsigned long long)applied, (unsigned long long)consensus->applied_term,
                 (unsigned long long)term);
    }
}

static void
log_was_loaded(void *context, const struct shim_loaded *loaded)
{
    struct consensus *consensus = context;
    check_applied(consensus, loaded);
    /* Committed entries are delivered to the engine for execution. Delivery skips the entries that
     * libraft does not apply. These are the entries in the snapshot or, if there is no snapshot,
     * entry 1: the first configuration, which is the same on all members. */
    consensus->delivered_index = loaded->snapshot_index != 0 ? loaded->snapshot_index : 1;
    consensus->snapshots.counted_index = consensus->delivered_index;
}

static void
append_finished(void *context, uint64_t ms)
{
    struct consensus *consensus = context;
    fitness_appended(&consensus->fitness, ms);
}

static void
configure_raft(struct raft *raft, const struct consensus_options *options)
{
    raft_set_heartbeat_timeout(raft, options->heartbeat_ms);
    raft_set_election_timeout(raft, options->election_ms);
    raft_set_pre_vote(raft, true); /* A node that was cut off must not depose a healthy leader. */
    raft_set_install_snapshot_timeout(raft, INSTALL_TIMEOUT_MS);
    raft_set_snapshot_threshold(raft, UINT_MAX); /* Never: snapshots.c takes the snapshots. */
    raft_set_max_catch_up_rounds(raft, CATCH_UP_ROUNDS);
    raft_set_max_catch_up_round_duration(raft, CATCH_UP_ROUND_MS);
}

static void
build_raft(struct consensus *consensus, const struct consensus_options *options)
{
    const struct consensus_environment *environment = &consensus->environment;
    const struct shim_hooks hooks = {
        .context = consensus,
        .settled = events_settle,
        .loaded = log_was_loaded,
        .behind = behind_notify,
        .appended = append_finished,
    };
    shim_init(&consensus->shim, io_raft(environment->io), &hooks);
    consensus->shim.rules = *environment->rules;
    int status =
        raft_init(&consensus->raft, &consensus->shim.io, &consensus->snapshots.fsm,
                  environment->identity.node_id, identity_self(&environment->identity)->address);
    QO_ASSERT(status == 0);
    configure_raft(&consensus->raft, options);
}

struct consensus *
consensus_build(const struct consensus_options *given,
                const struct consensus_environment *environment)
{
    struct consensus_options options = *given;
    const struct consensus_client *client = &options.client;
    QO_PRE(client->room != NULL && client->deliver != NULL && client->leadership != NULL);
    QO_PRE(client->checkpoint != NULL && client->restore != NULL);
    QO_PRE(client->behind != NULL && client->applied != NULL);
    consensus_set_defaults(&options);
    struct consensus *consensus = mem_zalloc(sizeof *consensus);
    const struct transport *transport = environment->transport;
    uint32_t id = environment->identity.node_id;
    consensus->environment = *environment;
    consensus->client = *client;
    consensus->roster.last_id = environment->identity.last_id;
    clocks_init(&consensus->clocks, environment->host, transport, id);
    digests_init(&consensus->digests, transport, id);
    levels_init(&consensus->levels, transport, id, options.level);
    fitness_init(&consensus->fitness, transport, id);
    consensus->fitness.leads_last = options.leads_last;
    read_points_init(consensus);
    transfer_init(&consensus->transfer, &consensus->shim, &consensus->fitness);
    snapshots_init(consensus, options.log_bytes_max);
    for (size_t i = 0; i < QO_PROPOSALS_MAX; i++) {
        consensus->proposals[i].next = consensus->free_proposals;
        consensus->free_proposals = &consensus->proposals[i];
    }
    consensus->without_log = environment->io == NULL;
    if (consensus->without_log) {
        without_log_build(consensus);
    } else {
        build_raft(consensus, &options);
    }
    return consensus;
}

/* -- Start ------------------------------------------------------------------------------------- */

void
consensus_start(struct consensus *consensus, uint64_t applied_index, uint64_t applied_term)
{
    QO_PRE(thread_is(THREAD_LOOP) && !consensus->started);
    events_listen(consensus);
    if (consensus->without_log) {
        without_log_start(consensus);
        return;
    }
    consensus->applied_index = applied_index;
    consensus->applied_term = applied_term;
    shim_enter(&consensus->shim);
    int status = raft_start(&consensus->raft);
    shim_leave(&consensus->shim);
    if (status != 0) {
        qo_fatal(status == RAFT_CORRUPT ? FATAL_CORRUPT : FATAL_STORAGE, "cannot load the log: %s",
                 raft_errmsg(&consensus->raft));
    }
    roster_start(consensus, raft_last_index(&consensus->raft));
    roster_settle(consensus);
    committed_start(consensus);
    consensus->started = true;
    log_line(LOG_INFO, "log_loaded", "last_index=%llu applied_index=%llu term=%llu boot=%llu",
             raft_last_index(&consensus->raft), (unsigned long long)applied_index,
             consensus->raft.current_term,
             (unsigned long long)consensus->environment.identity.boot);
    shim_settle(&consensus->shim);
}

/* -- Proposals --------------------------------------------------------------------------------- */

/* Returns the proposal to the free list. The proposer learns the outcome from its callbacks
 * `deliver` and `leadership` (struct consensus_client). */
static void
release_proposal(struct raft_apply *request, int status, void *result)
{
    struct proposal *proposal = request->data;
    struct consensus *consensus = proposal->consensus;
    (void)status;
    (void)result;
    proposal->next = consensus->free_proposals;
    consensus->free_proposals = proposal;
}

/* Copies the entry and pads it with zeros to a multiple of 8 bytes: libraft cannot read an entry of
 * any other length. */
static struct raft_buffer
copy_padded(struct bytes entry)
{
    struct raft_buffer buffer = {.len = (entry.size + 7) / 8 * 8};
    QO_ASSERT(buffer.len % 8 == 0 && buffer.len >= entry.size);
    buffer.base = raft_malloc(buffer.len);
    memcpy(buffer.base, entry.data, entry.size);
    memset((uint8_t *)buffer.base + entry.size, 0, buffer.len - entry.size);
    return buffer;
}

enum qo_error
consensus_propose(struct consensus *consensus, struct bytes entry)
{
    QO_PRE(thread_is(THREAD_LOOP));
    QO_PRE(entry.size > 0 && entry.size <= (size_t)QO_ENTRY_BYTES_MAX);
    enum qo_error error = consensus_refusal(consensus);
    struct proposal *proposal = consensus->free_proposals;
    if (error == QO_OK && consensus_is_transferring(consensus)) {
        error = QO_UNAVAILABLE;
    }
    if (error != QO_OK || proposal == NULL) {
        return error != QO_OK ? error : QO_OVERLOADED;
    }
    struct raft_buffer buffer = copy_padded(entry);
    consensus->free_proposals = proposal->next;
    *proposal = (struct proposal){.consensus = consensus};
    proposal->request.data = proposal;
    shim_enter(&consensus->shim);
    /* Passes a single buffer. With several, libraft would call back after the first one. */
    int status = raft_apply(&consensus->raft, &proposal->request, &buffer, 1, release_proposal);
    shim_leave(&consensus->shim);
    if (status != 0) {
        raft_free(buffer.base);
        proposal->next = consensus->free_proposals;
        consensus->free_proposals = proposal;
        /* libraft has appended nothing. The cause is never a disk error, which would have ended the
         * process. */
        return QO_UNAVAILABLE;
    }
    return QO_OK;
}

void
consensus_executed(struct consensus *consensus, uint64_t index, const struct digest *digest)
{
    QO_PRE(thread_is(THREAD_LOOP) && (index <= consensus->delivered_index || !consensus->started));
    digests_executed(&consensus->digests, index, digest);
}

void
consensus_resume(struct consensus *consensus)
{
    QO_PRE(thread_is(THREAD_LOOP));
    if (consensus->started) {
        shim_settle(&consensus->shim);
    }
}
