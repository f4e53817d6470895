/* A member whose disk is slow or nearly full should not lead (fitness.h). If another voter is fit
 * to lead, such a member transfers its leadership, and starts elections later than the others.
 * state.h declares the functions. Thread: the loop. */
#include "common/assert.h"
#include "common/log.h"
#include "common/thread.h"
#include "raft/peek.h"
#include "raft/shim_parts.h"
#include "state.h"

/* Counts the other voters that are fit to lead. */
static uint32_t
count_better(const struct consensus *consensus)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;
    uint32_t better = 0;
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];
        better += server->role == RAFT_VOTER && server->id != consensus->raft.id &&
                  fitness_good(&consensus->fitness, (uint32_t)server->id);
    }
    return better;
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

void
yield_tick(struct consensus *consensus)
{
    update_fitness(consensus);
    uint64_t now_ms = consensus->shim.ticked_ms;
    consensus->shim.stands_last =
        !fitness_good(&consensus->fitness, (uint32_t)consensus->raft.id) &&
        count_better(consensus) > 0;
    if (consensus->shim.stands_last && consensus_is_ready(consensus) &&
        now_ms >= consensus->yield_ms &&
        consensus_transfer(consensus, 0, ignore_outcome, NULL) == QO_OK) {
        consensus->yield_ms = now_ms + QO_YIELD_AGAIN_MS;
    }
}

bool
consensus_should_yield(const struct consensus *consensus)
{
    return consensus->shim.stands_last;
}

void
consensus_set_disk_low(struct consensus *consensus, bool low)
{
    QO_PRE(thread_is(THREAD_LOOP));
    consensus->fitness.disk_low = low;
}
