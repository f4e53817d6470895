/* See forgets.h. Thread: loop; run_scan() runs on a background thread. */
#include "forgets.h"

#include "common/assert.h"
#include "common/level.h"
#include "common/limits.h"
#include "machine/machine.h"
#include "parts.h"
#include "store/forget.h"

struct forgets {
    int64_t next_us; /* When the next scan starts. */
    bool busy;       /* True during a scan, and until its commands are executed. */
    /* The id of the last order that a scan has examined. If it is empty, the next scan starts with
     * the first order. */
    struct buf last;
    struct host_work work;
    struct arena arena; /* Holds the ids in `orders`. */
    uint32_t count;
    struct forget orders[QO_FORGETS_PER_ENTRY_MAX];
    struct command commands[QO_FORGETS_PER_ENTRY_MAX];
};

struct forgets *
forgets_open(void)
{
    return mem_zalloc(sizeof(struct forgets));
}

/* Reports whether the order is in a final state. An order that no longer exists counts as ended, so
 * that the leader proposes a COMMAND_FORGET for it. That command removes the id from the list of
 * orders that wait for their erasure. */
static bool
has_ended(struct store_view *view, struct bytes id, struct buf *bytes)
{
    struct order_record record;
    buf_clear(bytes);
    if (!store_view_get_order(view, id, bytes)) {
        return true;
    }
    if (!order_record_decode(buf_bytes(bytes), &record)) {
        qo_fatal(FATAL_CORRUPT, "the record of order %.*s does not decode", BYTES_FORMAT(id));
    }
    const struct definition *definition =
        registry_get(store_registry(store_view_store(view)), REGISTRY_PUBLISHED, record.definition);
    QO_ASSERT(definition != NULL);
    return machine_state_final(definition->machine, record.state);
}

static void
run_scan(struct host_work *work)
{
    struct engine *engine = work->owner;
    struct forgets *forgets = engine->forgets;
    struct store_view *view = store_view_begin(engine->store);
    struct bytes id, last = forgets->last.size > 0 ? buf_bytes(&forgets->last) : BYTES_NONE;
    struct store_forgets *waiting = store_forgets_begin(view, STORE_WAITING, last);
    struct buf record = {0};
    bool more = true;
    arena_reset(&forgets->arena);
    forgets->count = 0;
    for (uint32_t looked = 0;
         looked < QO_FORGET_LOOK_MAX && forgets->count < QO_FORGETS_PER_ENTRY_MAX; looked++) {
        more = store_forgets_next(waiting, &id);
        if (!more) {
            break;
        }
        buf_clear(&forgets->last);
        buf_append(&forgets->last, id.data, id.size);
        if (has_ended(view, id, &record)) {
            forgets->orders[forgets->count++].id = arena_copy(&forgets->arena, id);
        }
    }
    if (!more) {
        buf_clear(&forgets->last);
    }
    buf_free(&record);
    store_forgets_end(waiting);
    store_view_end(view);
}

static void
forgets_executed(struct engine *engine, bool executed)
{
    struct forgets *forgets = engine->forgets;
    QO_ASSERT(forgets->busy);
    forgets->busy = false;
    if (executed) {
        forgets->next_us = 0; /* Scan again at once: orders with many events need more commands. */
    }
}

static void
scan_done(struct host_work *work)
{
    struct engine *engine = work->owner;
    struct forgets *forgets = engine->forgets;
    QO_ASSERT(forgets->busy);
    if (forgets->count == 0 || !engine->view.ready || engine->disk_low) {
        forgets->busy = false;
        return;
    }
    for (uint32_t i = 0; i < forgets->count; i++) {
        forgets->commands[i] =
            (struct command){.kind = COMMAND_FORGET, .forget = &forgets->orders[i]};
    }
    writes_add_own(engine, forgets->commands, forgets->count, forgets_executed);
}

void
forgets_tick(struct engine *engine)
{
    struct forgets *forgets = engine->forgets;
    int64_t now_us = engine_now_us(engine);
    if (!engine->view.ready || engine->view.level < LEVEL_5 || forgets->busy ||
        now_us < forgets->next_us) {
        return;
    }
    forgets->busy = true;
    forgets->next_us = now_us + (int64_t)QO_FORGET_SCAN_MS * 1000;
    forgets->work = (struct host_work){.run = run_scan, .done = scan_done, .owner = engine};
    engine->host->work(engine->host->context, &forgets->work);
}
