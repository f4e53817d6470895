/* See reads.h. Thread: loop. */
#include "reads.h"

#include "common/assert.h"
#include "parts.h"

/* Runs the read, or fails it if `error` is not QO_OK. */
static void
continue_read(struct engine *engine, struct engine_read *read, enum qo_error error)
{
    if (error != QO_OK) {
        engine_fail(engine, read->request, error);
    }
    bool wanted = engine_wanted(engine, read->request);
    (wanted ? engine->client.read : engine->client.dropped)(engine->client.context, read);
}

void
engine_read(struct engine *engine, struct engine_read *read)
{
#if defined(QO_MUTANT_FOLLOWER_READ)
    continue_read(engine, read, QO_OK);
#else
    engine_enter(engine, read->request, STAGE_MAJORITY);
    list_append(&engine->reads.arrived, &read->link);
#endif
}

static void
end_round(struct round *round, enum qo_error error)
{
    struct list reads = {0};
    list_move(&reads, &round->reads);
    LIST_EACH (struct engine_read, read, &reads, link) {
        continue_read(round->engine, read, error);
    }
}

static void
read_point_known(void *context, enum qo_error status, uint64_t index)
{
    struct round *round = context;
    QO_ASSERT(round->is_asking && round->index == 0);
    round->is_asking = false;
    if (status == QO_OK) {
        round->index = index;
        LIST_EACH (struct engine_read, read, &round->reads, link) {
            engine_enter(round->engine, read->request, STAGE_EXECUTION);
        }
    } else {
        end_round(round, QO_UNAVAILABLE);
    }
}

void
reads_flush(struct engine *engine)
{
    struct reads *reads = &engine->reads;
    struct round *round = reads->rounds;
    while (round < reads->rounds + ROUNDS_MAX && (round->reads.count > 0 || round->is_asking)) {
        round++;
    }
    if (reads->arrived.count == 0 || round == reads->rounds + ROUNDS_MAX) {
        return;
    }
    *round = (struct round){.engine = engine, .is_asking = true};
    list_move(&round->reads, &reads->arrived);
    if (!engine->view.ready ||
        consensus_read_point(engine->consensus, read_point_known, round) != QO_OK) {
        round->is_asking = false;
        end_round(round, QO_UNAVAILABLE);
    }
}

static void
take_unwanted(struct engine *engine, struct list *reads, struct list *unwanted)
{
    LIST_EACH (struct engine_read, read, reads, link) {
        if (!engine_wanted(engine, read->request)) {
            list_remove(reads, &read->link);
            list_append(unwanted, &read->link);
        }
    }
}

void
reads_expire(struct engine *engine)
{
    struct list unwanted = {0};
    take_unwanted(engine, &engine->reads.arrived, &unwanted);
    for (uint32_t i = 0; i < ROUNDS_MAX; i++) {
        take_unwanted(engine, &engine->reads.rounds[i].reads, &unwanted);
    }
    LIST_EACH (struct engine_read, read, &unwanted, link) {
        engine->client.dropped(engine->client.context, read);
    }
}

static bool
may_begin(const struct engine *engine, const struct round *round)
{
    return round->reads.count > 0 && round->index != 0 &&
           round->index <= engine_applied_index(engine);
}

bool
reads_may_begin(const struct engine *engine)
{
    bool any = false;
    for (uint32_t i = 0; i < ROUNDS_MAX; i++) {
        any = any || may_begin(engine, &engine->reads.rounds[i]);
    }
    return any;
}

bool
reads_wait(const struct engine *engine)
{
    bool any = false;
    for (uint32_t i = 0; i < ROUNDS_MAX; i++) {
        any = any || engine->reads.rounds[i].reads.count > 0;
    }
    return any;
}

void
reads_progress(struct engine *engine)
{
    struct reads *reads = &engine->reads;
    for (uint32_t i = 0; i < ROUNDS_MAX; i++) {
        if (may_begin(engine, &reads->rounds[i])) {
            end_round(&reads->rounds[i], QO_OK);
        }
    }
}
