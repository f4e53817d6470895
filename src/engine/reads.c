/* See reads.h. Thread: loop. */
#include "reads.h"

#include "common/assert.h"
#include "parts.h"

static void
queue_init(struct read_queue *queue)
{
    queue->first = NULL;
    queue->end = &queue->first;
}

static void
queue_add(struct read_queue *queue, struct engine_read *read)
{
    read->next = NULL;
    *queue->end = read;
    queue->end = &read->next;
}

/* Empties the queue and returns its former first read. */
static struct engine_read *
queue_take_all(struct read_queue *queue)
{
    struct engine_read *first = queue->first;
    queue_init(queue);
    return first;
}

void
reads_open(struct reads *reads)
{
    *reads = (struct reads){0};
    queue_init(&reads->arrived);
}

/* Runs each read, or fails it if `error` is not QO_OK. */
static void
continue_reads(struct engine *engine, struct engine_read *first, enum qo_error error)
{
    struct engine_read *next;
    for (struct engine_read *read = first; read != NULL; read = next) {
        next = read->next;
        if (error != QO_OK) {
            engine_fail(engine, read->request, error);
        }
        bool wanted = engine_wanted(engine, read->request);
        (wanted ? engine->client.read : engine->client.dropped)(engine->client.context, read);
    }
}

/* -- Waiting for a read point ------------------------------------------------------------------ */

void
engine_read(struct engine *engine, struct engine_read *read)
{
#if defined(QO_MUTANT_FOLLOWER_READ)
    read->next = NULL;
    continue_reads(engine, read, QO_OK);
#else
    queue_add(&engine->reads.arrived, read);
#endif
}

static void
end_round(struct round *round, enum qo_error error)
{
    struct engine_read *first = round->first;
    round->first = NULL;
    continue_reads(round->engine, first, error);
}

static void
read_point_known(void *context, enum qo_error status, uint64_t index)
{
    struct round *round = context;
    QO_ASSERT(round->first != NULL && round->index == 0);
    if (status == QO_OK) {
        round->index = index;
    } else {
        end_round(round, QO_UNAVAILABLE);
    }
}

void
reads_flush(struct engine *engine)
{
    struct reads *reads = &engine->reads;
    struct round *round = reads->rounds;
    while (round < reads->rounds + ROUNDS_MAX && round->first != NULL) {
        round++;
    }
    if (reads->arrived.first == NULL || round == reads->rounds + ROUNDS_MAX) {
        return;
    }
    *round = (struct round){.engine = engine, .first = queue_take_all(&reads->arrived)};
    if (!engine->view.ready ||
        consensus_read_point(engine->consensus, read_point_known, round) != QO_OK) {
        end_round(round, QO_UNAVAILABLE);
    }
}

/* -- Progress ---------------------------------------------------------------------------------- */

static bool
may_begin(const struct engine *engine, const struct round *round)
{
    return round->first != NULL && round->index != 0 &&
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
        any = any || engine->reads.rounds[i].first != NULL;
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
