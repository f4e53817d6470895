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
    read->point = consensus_read_point(engine->consensus);
    list_append(&engine->reads.unconfirmed, &read->link);
#endif
}

void
reads_flush(struct engine *engine)
{
    if (engine->reads.unconfirmed.count > 0) {
        consensus_begin_round(engine->consensus);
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
    take_unwanted(engine, &engine->reads.unconfirmed, &unwanted);
    take_unwanted(engine, &engine->reads.confirmed, &unwanted);
    LIST_EACH (struct engine_read, read, &unwanted, link) {
        engine->client.dropped(engine->client.context, read);
    }
}

static enum read_point_state
state_of(const struct engine *engine, const struct engine_read *read)
{
    return consensus_read_point_state(engine->consensus, &read->point);
}

static bool
is_executed(const struct engine *engine, const struct engine_read *read)
{
    return read->point.index <= engine_applied_index(engine);
}

bool
reads_may_begin(const struct engine *engine)
{
    const struct reads *reads = &engine->reads;
    const struct engine_read *asking =
        LIST_ITEM(reads->unconfirmed.first, struct engine_read, link);
    const struct engine_read *next = LIST_ITEM(reads->confirmed.first, struct engine_read, link);
    return (asking != NULL && state_of(engine, asking) != READ_POINT_PENDING) ||
           (next != NULL && is_executed(engine, next));
}

bool
reads_wait(const struct engine *engine)
{
    return engine->reads.unconfirmed.count > 0 || engine->reads.confirmed.count > 0;
}

void
reads_progress(struct engine *engine)
{
    struct reads *reads = &engine->reads;
    struct list lost = {0}; /* Failed after the loop, because the client may add reads. */
    LIST_EACH (struct engine_read, read, &reads->unconfirmed, link) {
        enum read_point_state state = state_of(engine, read);
        if (state == READ_POINT_PENDING) {
            break;
        }
        list_remove(&reads->unconfirmed, &read->link);
        if (state == READ_POINT_CONFIRMED) {
            engine_enter(engine, read->request, STAGE_EXECUTION);
        }
        list_append(state == READ_POINT_CONFIRMED ? &reads->confirmed : &lost, &read->link);
    }
    LIST_EACH (struct engine_read, read, &lost, link) {
        continue_read(engine, read, QO_UNAVAILABLE);
    }
    LIST_EACH (struct engine_read, read, &reads->confirmed, link) {
        if (!is_executed(engine, read)) {
            break;
        }
        list_remove(&reads->confirmed, &read->link);
        continue_read(engine, read, QO_OK);
    }
}
