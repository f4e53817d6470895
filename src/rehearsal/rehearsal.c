/* See rehearsal/rehearsal.h. Thread: one at a time. */
#include "rehearsal/rehearsal.h"

#include <stdio.h>

#include "common/arena.h"
#include "common/assert.h"
#include "common/level.h"
#include "common/right.h"
#include "inside.h"
#include "machine/zones.h"
#include "periods.h"
#include "scratch.h"

/* The size of each cache and of the memtable. It can be small, since there are few orders. */
enum { MEMORY_BYTES = 1024 * 1024 };

struct rehearsal {
    struct scratch scratch;
    struct store *store;
    struct apply *apply;
    int64_t now;
    bool applies_periods;
    rehearsal_watch_fn *watch;
    void *watch_context;
    rehearsal_loss_fn *watch_losses;
    void *losses_context;
    uint64_t index; /* The index of the last entry. */
    struct buf entry, record;
    struct arena arena; /* The memory of the last result. */
};

struct rehearsal *
rehearsal_open(void)
{
    return rehearsal_open_at(LEVEL_NEWEST);
}

struct rehearsal *
rehearsal_open_at(uint32_t level)
{
    struct scratch scratch;
    if (!scratch_make(&scratch)) {
        return NULL;
    }
    struct rehearsal *rehearsal = mem_zalloc(sizeof *rehearsal);
    rehearsal->scratch = scratch;
    rehearsal->now = REHEARSAL_BEGIN_US;
    const struct store_options store_options = {.directory = rehearsal->scratch.path,
                                                .cluster_id = "rehearsal",
                                                .shards = 1,
                                                .block_cache_bytes = MEMORY_BYTES,
                                                .memtable_bytes = MEMORY_BYTES};
    const struct apply_options apply_options = {.cache_bytes = MEMORY_BYTES};
    rehearsal->store = store_open(&store_options);
    rehearsal->apply = apply_open(rehearsal->store, &apply_options);
    const struct command raise = {.kind = COMMAND_LEVEL, .level = (uint8_t)level};
    (void)rehearsal_command(rehearsal, &raise);
    return rehearsal;
}

void
rehearsal_close(struct rehearsal *rehearsal)
{
    if (rehearsal == NULL) {
        return;
    }
    apply_close(rehearsal->apply);
    store_close(rehearsal->store);
    scratch_remove(&rehearsal->scratch);
    buf_free(&rehearsal->entry);
    buf_free(&rehearsal->record);
    arena_free(&rehearsal->arena);
    mem_free(rehearsal);
}

int64_t
rehearsal_now(const struct rehearsal *rehearsal)
{
    return rehearsal->now;
}

struct store *
rehearsal_store(struct rehearsal *rehearsal)
{
    return rehearsal->store;
}

struct apply *
rehearsal_apply(struct rehearsal *rehearsal)
{
    return rehearsal->apply;
}

/* -- Steps --------------------------------------------------------------------------------- */

void
rehearsal_watch_losses(struct rehearsal *rehearsal, rehearsal_loss_fn *watch, void *context)
{
    rehearsal->watch_losses = watch;
    rehearsal->losses_context = context;
}

const struct command_result *
rehearsal_entry(struct rehearsal *rehearsal, const struct command *commands, uint32_t count)
{
    rehearsal->index++;
    const struct entry_header header = {
        .name = {.node = 1, .incarnation = 1, .counter = rehearsal->index},
        .term = 1,
        .time = rehearsal->now,
        .count = count,
        .level = apply_applied(rehearsal->apply)->level,
    };
    entry_begin(&rehearsal->entry);
    for (uint32_t i = 0; i < count; i++) {
        entry_add(&rehearsal->entry, &commands[i]);
    }
    entry_end(&rehearsal->entry, &header);
    /* The arena is reset only after the command was encoded, because the command may point into the
     * previous result. */
    arena_reset(&rehearsal->arena);
    struct apply_results results;
    apply_execute(rehearsal->apply, rehearsal->index, header.term, buf_bytes(&rehearsal->entry),
                  &rehearsal->arena, &results);
    apply_commit(rehearsal->apply);
    QO_POST(!results.skipped && results.commands_count == count);
    for (const struct lost_effect *lost = results.lost_effects;
         lost != NULL && rehearsal->watch_losses != NULL; lost = lost->next) {
        rehearsal->watch_losses(rehearsal->losses_context, lost);
    }
    return results.commands;
}

const struct command_result *
rehearsal_command(struct rehearsal *rehearsal, const struct command *command)
{
    return rehearsal_entry(rehearsal, command, 1);
}

const struct command_result *
rehearsal_do_as(struct rehearsal *rehearsal, const struct operation *operation, struct bytes role)
{
    struct buf roles = {0};
    buf_put_bytes8(&roles, role);
    struct operation alone = *operation;
    const struct caller caller = {.principal = bytes_text("flow"), .right = RIGHT_WRITE};
    const struct access put = {.change = ACCESS_PUT,
                               .name = caller.principal,
                               .has_rights = true,
                               .rights = RIGHT_WRITE | RIGHT_IMPERSONATE,
                               .roles = buf_bytes(&roles)};
    const struct access on = {.change = ACCESS_SET, .on = true}, off = {.change = ACCESS_SET};
    const struct command commands[] = {
        {.kind = COMMAND_ACCESS, .access = &put},
        {.kind = COMMAND_ACCESS, .access = &on},
        {.kind = COMMAND_GROUP, .caller = &caller, .operations_count = 1, .operations = &alone},
        {.kind = COMMAND_ACCESS, .access = &off},
    };
    const struct command_result *results = rehearsal_entry(rehearsal, commands, 4);
    buf_free(&roles);
    return &results[2];
}

const struct command_result *
rehearsal_do(struct rehearsal *rehearsal, const struct operation *operation)
{
    struct operation alone = *operation;
    const struct command command = {
        .kind = COMMAND_GROUP, .operations_count = 1, .operations = &alone};
    return rehearsal_command(rehearsal, &command);
}

bool
rehearsal_put_compiled(struct rehearsal *rehearsal, struct bytes compiled, struct bytes source,
                       struct machine_error *error_out)
{
    const struct command command = {
        .kind = COMMAND_DEFINITION, .compiled = compiled, .source = source};
    const struct command_result *result = rehearsal_command(rehearsal, &command);
    if (result->failed) {
        const struct outcome *refusal = &result->outcomes[0];
        error_out->line = refusal->line;
        error_out->column = refusal->column;
        (void)snprintf(error_out->why, sizeof error_out->why, "%s", refusal->why_machine);
    }
    return !result->failed;
}

bool
rehearsal_put_machine(struct rehearsal *rehearsal, struct bytes source,
                      struct machine_error *error_out)
{
    struct buf compiled = {0};
    bool well = zones_compile_local(source, &compiled, error_out) == QO_OK &&
                rehearsal_put_compiled(rehearsal, buf_bytes(&compiled), source, error_out);
    buf_free(&compiled);
    return well;
}

/* -- Time ---------------------------------------------------------------------------------- */

/* Finds the first timeout that is due at or before `until`. Returns false if there is none. The
 * search starts at the current time, because timeouts before it have fired already. */
static bool
next_due(struct rehearsal *rehearsal, int64_t until, struct store_deadline *due_out)
{
    const struct deadline_place end = {until + 1, 0};
    struct deadline_place place = {rehearsal->now, 0};
    uint32_t count = 0;
    while (count == 0 && deadline_place_before(place, end)) {
        count = store_scan_deadlines(rehearsal->store, place, until, &rehearsal->arena, due_out, 1,
                                     &place);
    }
    return count > 0;
}

void
rehearsal_apply_periods(struct rehearsal *rehearsal)
{
    rehearsal->applies_periods = true;
}

void
rehearsal_watch(struct rehearsal *rehearsal, rehearsal_watch_fn *watch, void *context)
{
    rehearsal->watch = watch;
    rehearsal->watch_context = context;
}

static void
move_clock(struct rehearsal *rehearsal, int64_t time)
{
    rehearsal->now = time;
    if (rehearsal->applies_periods) {
        periods_apply(rehearsal);
    }
}

bool
rehearsal_wait(struct rehearsal *rehearsal, int64_t us)
{
    QO_PRE(us >= 0 && us < INT64_MAX - rehearsal->now);
    const int64_t until = rehearsal->now + us;
    struct store_deadline due;
    for (uint32_t count = 0; next_due(rehearsal, until, &due); count++) {
        if (count == REHEARSAL_TIMEOUTS_MAX) {
            return false;
        }
        uint8_t id[QO_ID_MAX]; /* The commands of move_clock() reuse the memory of `due`. */
        memcpy(id, due.id.data, due.id.size);
        const struct command timer = {.kind = COMMAND_TIMER,
                                      .timer_id = bytes_make(id, due.id.size),
                                      .timer_entered_version = due.entered_version,
                                      .timer_deadline = due.deadline};
        move_clock(rehearsal, due.deadline);
        (void)rehearsal_command(rehearsal, &timer);
        if (rehearsal->watch != NULL && !rehearsal->watch(rehearsal->watch_context)) {
            return true;
        }
    }
    move_clock(rehearsal, until);
    return true;
}

/* -- Reading ------------------------------------------------------------------------------- */

const struct definition *
rehearsal_machine(const struct rehearsal *rehearsal, struct bytes name)
{
    return registry_find(store_registry(rehearsal->store), REGISTRY_STATE, name, 0);
}

bool
rehearsal_order(struct rehearsal *rehearsal, struct bytes id, struct order_record *record_out,
                const struct definition **definition_out)
{
    buf_clear(&rehearsal->record);
    if (id.size > QO_ID_MAX || !store_get_order(rehearsal->store, id, 0, &rehearsal->record)) {
        return false;
    }
    bool decodes = order_record_decode(buf_bytes(&rehearsal->record), record_out);
    QO_ASSERT(decodes);
    *definition_out =
        registry_get(store_registry(rehearsal->store), REGISTRY_STATE, record_out->definition);
    return true;
}

/* Returns BYTES_NONE if there is no row. */
static struct bytes
read_resource(struct rehearsal *rehearsal, uint16_t kind, struct bytes name)
{
    buf_clear(&rehearsal->record);
    return store_get_resource(rehearsal->store, kind, name, &rehearsal->record)
               ? buf_bytes(&rehearsal->record)
               : BYTES_NONE;
}

bool
rehearsal_resource(struct rehearsal *rehearsal, struct bytes kind, struct bytes name,
                   struct resource_record *record_out)
{
    struct resource_kind of;
    int32_t number =
        registry_kind(store_registry(rehearsal->store), REGISTRY_STATE, kind, &of.counts);
    if (number < 0) {
        return false;
    }
    bool decodes =
        resource_kind_decode(read_resource(rehearsal, (uint16_t)number, BYTES_NONE), &of) &&
        resource_record_decode(read_resource(rehearsal, (uint16_t)number, name), &of, record_out);
    QO_ASSERT(decodes);
    return true;
}
