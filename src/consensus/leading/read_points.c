/* A read point is the log index that a linearizable read must wait for (consensus/consensus.h).
 * rounds.c confirms read points; this file connects rounds.c to libraft's state. Thread: the loop.
 */
#include "common/assert.h"
#include "common/thread.h"
#include "state.h"

static void
fill_view(void *context, struct rounds_view *view_out)
{
    const struct consensus *consensus = context;
    const struct raft *raft = &consensus->raft;
    QO_ASSERT(raft->configuration.n <= QO_MEMBERS_MAX);
    view_out->self = (uint32_t)raft->id;
    view_out->term = raft->current_term; /* Already durable: set_term() has stored it. */
    view_out->ready = consensus_is_ready(consensus);
    view_out->abstains = consensus->shim.abstains;
    view_out->committed_index = consensus->committed_seen > raft->commit_index
                                    ? consensus->committed_seen
                                    : raft->commit_index;
    view_out->members_count = raft->configuration.n;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        view_out->members[i] =
            (struct rounds_member){(uint32_t)server->id, server->role == RAFT_VOTER};
    }
}

void
read_points_init(struct consensus *consensus)
{
    const struct consensus_environment *environment = &consensus->environment;
    const struct rounds_options options = {
        .transport = environment->transport,
        .context = consensus,
        .view = fill_view,
        .without = environment->rounds_without,
    };
    rounds_init(&consensus->rounds, &options);
}

struct read_point
consensus_read_point(struct consensus *consensus)
{
    QO_PRE(thread_is(THREAD_LOOP));
    return rounds_read(&consensus->rounds);
}

enum read_point_state
consensus_read_point_state(const struct consensus *consensus, const struct read_point *point)
{
    return rounds_state(&consensus->rounds, point);
}

void
consensus_begin_round(struct consensus *consensus)
{
    const struct host *host = consensus->environment.host;
    QO_PRE(thread_is(THREAD_LOOP));
    rounds_begin(&consensus->rounds, host->monotonic_us(host->context));
}
