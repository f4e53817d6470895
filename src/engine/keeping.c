/* See keeping.h. Thread: loop; search_store() runs on a background thread. */
#include "keeping.h"

#include "common/assert.h"
#include "common/level.h"
#include "common/limits.h"
#include "parts.h"
#include "spread.h"
#include "store/keep.h"

struct keeping {
    int64_t next_us; /* When the next round starts. A round searches all machines for old data. */
    uint32_t definitions; /* How many definitions have been checked for `keep`. */
    bool kept;            /* At least one of these definitions has `keep`. */

    /* The current round. `until` is the time at which it started, and the age of data is computed
     * relative to this time. */
    bool in_round;
    uint32_t machine; /* The next machine to visit. */
    int64_t until;

    /* `busy` is true during a search, and until the removals (commands that delete old data) that
     * it has found are executed. The fields from `leads` to `spread` are valid during this time.
     * `leads` is true if this node was the leader when the search began. */
    bool busy, leads;
    struct host_work work;
    bool found;
    /* All removals of one search are the same command, which is proposed `count` times. Each
     * execution continues where the previous one ended. */
    struct keep keep;
    uint32_t count;
    struct spread spread;
    /* For each machine: see overdue_us(). It is -1 if the machine has no `keep`. */
    int64_t overdue_us[QO_DEFINITIONS_MAX];
    /* For each machine, a seq before which it has no events. While a hold (store/keep.h) delays the
     * removal, overdue_us() searches for the machine's oldest event. It starts at this seq, so that
     * it does not read the same events in every round. */
    uint64_t oldest_seq[QO_DEFINITIONS_MAX];
    /* How many more events the round may read to find the oldest event of each machine. */
    uint32_t looks;
};

struct keeping *
keeping_open(void)
{
    struct keeping *keeping = mem_zalloc(sizeof *keeping);
    memset(keeping->overdue_us, 0xff, sizeof keeping->overdue_us);
    return keeping;
}

/* -- The search -------------------------------------------------------------------------------- */

static const struct definition *
latest_definition(const struct registry *registry, uint32_t machine)
{
    uint32_t at = registry_count(registry, REGISTRY_PUBLISHED);
    while (at > 0) {
        const struct definition *definition = registry_get(registry, REGISTRY_PUBLISHED, --at);
        if (definition->machine_number == machine) {
            return definition;
        }
    }
    return NULL;
}

/* Returns the time of the machine's first definition. The machine has no older data. */
static int64_t
first_defined_at(const struct registry *registry, uint32_t machine)
{
    uint32_t at = 0;
    while (registry_get(registry, REGISTRY_PUBLISHED, at)->machine_number != machine) {
        at++;
    }
    return registry_get(registry, REGISTRY_PUBLISHED, at)->at;
}

/* Returns how long ago the machine's oldest data should have been removed. Data older than `time`
 * is due for removal, and `end` is the seq of the first event that is not due yet. `oldest` is the
 * time of the first event that still exists, of any machine. */
static int64_t
overdue_us(struct keeping *keeping, struct store_view *view, uint16_t machine, uint64_t end,
           int64_t time, int64_t oldest)
{
    const struct store_keep *keep = store_view_keep(view);
    const struct registry *registry = store_registry(store_view_store(view));
    if (keep_limit(keep, machine) < end) {
        uint64_t *from = &keeping->oldest_seq[machine], first = keep_first(keep, machine);
        *from = *from < first ? first : *from;
        oldest = keep_find_oldest(view, machine, from, end, &keeping->looks);
    } else {
        /* No hold delays the removal, so the data will soon be gone. An estimate of its age is
         * enough. */
        int64_t defined_at = first_defined_at(registry, machine);
        oldest = defined_at > oldest ? defined_at : oldest;
    }
    return time > oldest ? time - oldest : 0;
}

/* Returns whether data of the machine is too old and no hold keeps it. If so, fills keeping->keep,
 * the command that removes it. */
static bool
search_machine(struct keeping *keeping, struct store_view *view, uint16_t machine)
{
    const struct registry *registry = store_registry(store_view_store(view));
    int64_t period = keep_period(registry, REGISTRY_PUBLISHED, machine, keeping->until);
    keeping->overdue_us[machine] = period == 0 ? -1 : 0;
    if (period == 0) {
        return false;
    }
    const struct store_keep *keep = store_view_keep(view);
    uint64_t first = keep_first(keep, machine), limit = keep_limit(keep, machine);
    int64_t time = keeping->until - period, oldest;
    uint64_t end = keep_find_time(view, first, time, &oldest);
    if (end <= first || (first == 0 && end == 1)) {
        return false;
    }
    keeping->overdue_us[machine] = overdue_us(keeping, view, machine, end, time, oldest);
    end = limit < end ? limit : end;
    if (end <= first) {
        return false;
    }
    bool complete;
    uint32_t ended =
        keep_count_ended(view, machine, end, QO_KEEP_REMOVALS_MAX * QO_KEEP_ORDERS_MAX, &complete);
    keeping->count = ended == 0 ? 1 : (ended + QO_KEEP_ORDERS_MAX - 1) / QO_KEEP_ORDERS_MAX;
    const struct definition *latest = latest_definition(registry, machine);
    QO_ASSERT(latest != NULL);
    keeping->keep = (struct keep){.action = KEEP_REMOVE,
                                  .machine = machine_name(latest->machine),
                                  .has_seq = true,
                                  .seq = end,
                                  .definition = latest->number};
    return true;
}

static void
search_store(struct host_work *work)
{
    struct engine *engine = work->owner;
    struct keeping *keeping = engine->keeping;
    struct store_view *view = store_view_begin(engine->store);
    uint32_t machines = registry_machines_count(store_registry(engine->store), REGISTRY_PUBLISHED);
    keeping->found = false;
    while (keeping->machine < machines && !(keeping->found && keeping->leads)) {
        keeping->found = search_machine(keeping, view, (uint16_t)keeping->machine);
        /* A machine with old data is visited again: each search is limited to QO_KEEP_REMOVALS_MAX
         * removals, and there may be more. */
        keeping->machine += keeping->found && keeping->leads ? 0 : 1;
    }
    store_view_end(view);
}

/* -- Rounds ------------------------------------------------------------------------------------ */

static void search_done(struct host_work *work);

static void
search(struct engine *engine)
{
    struct keeping *keeping = engine->keeping;
    keeping->busy = true;
    keeping->leads = engine->view.ready;
    keeping->work = (struct host_work){.run = search_store, .done = search_done, .owner = engine};
    engine->host->work(engine->host->context, &keeping->work);
}

/* Once all removals were executed, searches for more. */
static void
continue_round(struct engine *engine)
{
    struct keeping *keeping = engine->keeping;
    QO_ASSERT(keeping->busy);
    if (spread_has_ended(&keeping->spread)) {
        keeping->busy = false;
        if (keeping->in_round) {
            search(engine);
        }
    }
}

/* Drops the removals that were not proposed yet. The next round finds them again. */
static void
stop_round(struct engine *engine)
{
    engine->keeping->spread.left = 0;
    engine->keeping->in_round = false;
}

void
keeping_removal_executed(struct engine *engine, bool executed)
{
    if (!executed) {
        stop_round(engine);
    }
    spread_removal_executed(&engine->keeping->spread);
    continue_round(engine);
}

bool
keeping_removal_due(const struct engine *engine)
{
    return spread_is_due(&engine->keeping->spread) && !engine->disk_low;
}

struct command
keeping_next_removal(struct engine *engine)
{
    spread_removal_proposed(&engine->keeping->spread);
    return (struct command){.kind = COMMAND_KEEP, .keep = &engine->keeping->keep};
}

void
keeping_operations_proposed(struct engine *engine, uint32_t operations)
{
    spread_operations_proposed(&engine->keeping->spread, operations);
}

static void
search_done(struct host_work *work)
{
    struct engine *engine = work->owner;
    struct keeping *keeping = engine->keeping;
    QO_ASSERT(keeping->busy);
    if (!keeping->found || !keeping->leads || !engine->view.ready || engine->disk_low) {
        keeping->busy = keeping->in_round = false;
        return;
    }
    spread_begin(&keeping->spread, keeping->count);
}

/* Reports whether any definition has `keep`. */
static bool
keeps_for_a_time(struct engine *engine)
{
    struct keeping *keeping = engine->keeping;
    const struct registry *registry = store_registry(engine->store);
    uint32_t count = registry_count(registry, REGISTRY_PUBLISHED);
    for (; keeping->definitions < count; keeping->definitions++) {
        const struct definition *definition =
            registry_get(registry, REGISTRY_PUBLISHED, keeping->definitions);
        struct bytes text;
        keeping->kept = keeping->kept || machine_keep(definition->machine, &text) != 0;
    }
    return keeping->kept;
}

void
keeping_tick(struct engine *engine)
{
    struct keeping *keeping = engine->keeping;
    int64_t now_us = engine_now_us(engine);
    if (keeping->spread.left > 0 && !engine->view.ready) {
        stop_round(engine);
        continue_round(engine);
    }
    if (keeping->busy || engine->view.level < LEVEL_5 ||
        (!keeping->in_round && now_us < keeping->next_us) || !keeps_for_a_time(engine)) {
        return;
    }
    if (!keeping->in_round) {
        keeping->in_round = true;
        keeping->machine = 0;
        keeping->looks = QO_KEEP_LOOK_MAX;
        keeping->next_us = now_us + (int64_t)QO_KEEP_EVERY_MS * 1000;
        keeping->until =
            engine->view.ready ? writes_time(engine) : engine->host->wall_us(engine->host->context);
    }
    search(engine);
}

const struct definition *
engine_overdue(const struct engine *engine, uint32_t *machine, int64_t *overdue_us_out)
{
    const struct keeping *keeping = engine->keeping;
    const struct registry *registry = store_registry(engine->store);
    uint32_t machines = registry_machines_count(registry, REGISTRY_PUBLISHED);
    while (*machine < machines && keeping->overdue_us[*machine] < 0) {
        ++*machine;
    }
    if (*machine >= machines) {
        return NULL;
    }
    *overdue_us_out = keeping->overdue_us[*machine];
    return latest_definition(registry, (*machine)++);
}
