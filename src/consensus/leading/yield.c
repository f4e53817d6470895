/* A member should not lead if its disk is slow or nearly full, if its store is damaged, or if it
 * has the setting `leads_last` (fitness.h). If another voter has a better rank, such a member
 * transfers its leadership, and starts elections later than the others. It still starts them,
 * because it may be the only voter that can win, and it does not wait for a voter that has failed.
 * state.h declares the functions. Thread: the loop. */
#include "common/assert.h"
#include "common/log.h"
#include "common/thread.h"
#include "raft/peek.h"
#include "raft/shim_parts.h"
#include "state.h"

/* Returns whether member `id` may be running. At a common start, the election would begin before
 * the first notes arrive. So a member without notes counts as running for as long as this node can
 * defer its first election: two timeouts of libraft's timer, and the extra ones. */
static bool
may_be_running(const struct consensus *consensus, uint32_t id)
{
    const struct shim *shim = &consensus->shim;
    uint64_t timeout_ms = consensus->raft.election_timeout;
    uint64_t age_ms = fitness_ms_since_note(&consensus->fitness, id);
    bool starts = shim->ticked_ms - shim->started_ms < (2 + QO_STANDS_LAST_TIMEOUTS) * timeout_ms;
    return !fitness_is_gone(&consensus->fitness, id) &&
           (starts || age_ms <= timeout_ms || age_ms <= 2ull * QO_FITNESS_TELL_MS);
}

static bool
has_other_voter(const struct consensus *consensus, enum fitness_rank rank)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];
        if (server->role == RAFT_VOTER && server->id != consensus->raft.id &&
            fitness_rank(&consensus->fitness, (uint32_t)server->id) == rank &&
            may_be_running(consensus, (uint32_t)server->id)) {
            return true;
        }
    }
    return false;
}

static void
update_stands_last(struct consensus *consensus)
{
    consensus->shim.stands_last =
        consensus_should_yield(consensus) ||
        (consensus->fitness.leads_last && has_other_voter(consensus, RANK_UNKNOWN));
}

bool
yield_has_backlog(const struct consensus *consensus)
{
    const struct consensus_client *client = &consensus->client;
    return consensus->raft.last_applied >
           client->applied(client->context) + QO_FAILOVER_BEHIND_ENTRIES;
}

static void
update_fitness(struct consensus *consensus)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;
    uint32_t ids[QO_MEMBERS_MAX];
    QO_ASSERT(configuration->n <= QO_MEMBERS_MAX);
    for (unsigned i = 0; i < configuration->n; i++) {
        ids[i] = (uint32_t)configuration->servers[i].id;
    }
    uint64_t now_ms = consensus->shim.ticked_ms;
    uint64_t due_ms = consensus->fitness.now_ms + consensus->shim.heartbeat_ms;
    fitness_tick_is_late(&consensus->fitness,
                         consensus->fitness.now_ms != 0 && now_ms > due_ms ? now_ms - due_ms : 0);
    fitness_appending(&consensus->fitness, shim_appending_ms(&consensus->shim));
    consensus->fitness.catches_up =
        consensus->shim.abstains || behind_now(consensus) || yield_has_backlog(consensus);
    fitness_tick(&consensus->fitness, now_ms, ids, configuration->n);
}

/* The callback of consensus_transfer(). It does nothing, because transfer.c logs the outcome. */
static void
ignore_outcome(void *context, uint32_t leader_id, const char *why)
{
    (void)context;
    (void)leader_id;
    (void)why;
}

/* -- A leader with `leads_last` or a damaged store --------------------------------------------- */

static bool
can_succeed(const struct consensus *consensus, uint32_t id)
{
    const struct fitness *fitness = &consensus->fitness;
    enum fitness_rank rank = fitness_rank(fitness, id);
    return transfer_is_caught_up(&consensus->transfer, id) && rank != RANK_UNKNOWN &&
           rank < fitness_rank(fitness, fitness->self) &&
           (fitness_flags(fitness, id) & FITNESS_CATCHES_UP) == 0;
}

/* Each attempt pauses the writes, so failed ones are repeated less and less often. */
static void
count_failure(void *context, uint32_t leader_id, const char *why)
{
    struct yield *yield = context;
    (void)leader_id;
    if (why == NULL) {
        yield->failures = 0;
    } else if (yield->failures < QO_YIELD_DOUBLINGS_MAX) {
        yield->failures++;
    }
}

/* This leader works, so it waits for a steady successor. Otherwise it would return the leadership
 * to a member that has just transferred it in order to stop, or that keeps crashing. */
static void
yield_to_successor(struct consensus *consensus, uint64_t now_ms)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;
    struct yield *yield = &consensus->yield;
    if (!can_succeed(consensus, yield->successor)) {
        yield->successor = (uint32_t)configuration->servers[yield->turn++ % configuration->n].id;
        yield->steady_ms = now_ms + QO_YIELD_STEADY_MS;
    } else if (now_ms >= yield->steady_ms && now_ms >= yield->next_ms &&
               consensus_transfer(consensus, yield->successor, count_failure, yield) == QO_OK) {
        yield->next_ms = now_ms + ((uint64_t)QO_YIELD_AGAIN_MS << yield->failures);
        yield->successor = 0;
    }
}

/* -- Interface --------------------------------------------------------------------------------- */

void
yield_tick(struct consensus *consensus)
{
    update_fitness(consensus);
    const struct fitness *fitness = &consensus->fitness;
    struct yield *yield = &consensus->yield;
    uint64_t now_ms = consensus->shim.ticked_ms;
    update_stands_last(consensus);
    if (!consensus_should_yield(consensus) || !consensus_is_ready(consensus)) {
        yield->successor = 0;
    } else if (fitness_rank(fitness, fitness->self) != RANK_UNFIT) {
        yield_to_successor(consensus, now_ms);
    } else if (now_ms >= yield->next_ms &&
               consensus_transfer(consensus, 0, ignore_outcome, NULL) == QO_OK) {
        yield->next_ms = now_ms + QO_YIELD_AGAIN_MS;
    }
}

void
yield_member_gone(struct consensus *consensus, uint32_t id)
{
    fitness_member_gone(&consensus->fitness, id);
    update_stands_last(consensus);
}

bool
consensus_should_yield(const struct consensus *consensus)
{
    enum fitness_rank own = fitness_rank(&consensus->fitness, consensus->fitness.self);
    return (own > RANK_GOOD && has_other_voter(consensus, RANK_GOOD)) ||
           (own > RANK_LEADS_LAST && has_other_voter(consensus, RANK_LEADS_LAST)) ||
           (own > RANK_DAMAGED && has_other_voter(consensus, RANK_DAMAGED));
}

bool
consensus_has_intact_source(const struct consensus *consensus, uint32_t except)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;
    const struct fitness *fitness = &consensus->fitness;
    for (unsigned i = 0; !consensus->without_log && i < configuration->n; i++) {
        uint32_t id = (uint32_t)configuration->servers[i].id;
        if (id != except && id != fitness->self && configuration->servers[i].role != RAFT_SPARE &&
            fitness_rank(fitness, id) != RANK_UNKNOWN && !fitness_is_gone(fitness, id) &&
            (fitness_flags(fitness, id) & (FITNESS_DAMAGED | FITNESS_CATCHES_UP)) == 0 &&
            digests_differs_at(&consensus->digests, id) == 0) {
            return true;
        }
    }
    return false;
}

bool
consensus_has_damaged_member(const struct consensus *consensus)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;
    const struct fitness *fitness = &consensus->fitness;
    bool is_found = fitness->damaged;
    for (unsigned i = 0; !consensus->without_log && i < configuration->n; i++) {
        uint32_t id = (uint32_t)configuration->servers[i].id;
        is_found = is_found || ((fitness_flags(fitness, id) & FITNESS_DAMAGED) != 0 &&
                                !fitness_is_gone(fitness, id));
    }
    return is_found;
}

void
consensus_set_damaged(struct consensus *consensus, bool damaged)
{
    QO_PRE(thread_is(THREAD_LOOP));
    consensus->fitness.damaged = damaged;
}

void
consensus_set_disk_low(struct consensus *consensus, bool low)
{
    QO_PRE(thread_is(THREAD_LOOP));
    consensus->fitness.disk_low = low;
}
