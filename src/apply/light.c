/* Decides which entries and commands the event loop executes (light.h). Thread: state. */
#include "light.h"

#include "apply/take.h"
#include "common/assert.h"
#include "common/level.h"
#include "common/thread.h"
#include "orders/orders.h"
#include "state.h"

/* Returns false if the order must be read from the store. Counts a complex operation (see
 * QO_LIGHT_ENTRY_COMPLEX_MAX) in `*complex_count`. */
static bool
is_order_known(struct apply *apply, struct bytes id, uint32_t *complex_count)
{
    struct bytes encoded;
    const struct prepared_operation prepared = order_prepare(apply, id);
    if (!cache_get(apply->cache, id, prepared.hash, &encoded)) {
        return ++*complex_count <= QO_LIGHT_ENTRY_COMPLEX_MAX &&
               store_lacks_order(apply->store, id, prepared.shard);
    }
    const struct definition *definition =
        order_record_decode(encoded, &apply->record)
            ? registry_get(apply->registry, REGISTRY_STATE, apply->record.definition)
            : NULL;
    if (definition == NULL) {
        return false; /* apply_execute() reports the error. */
    }
    *complex_count += definition->claims || machine_has_rules(definition->machine);
    return true;
}

/* A take cannot yield after its first order, so it must have only one. */
static bool
is_take_light(struct apply *apply, const struct take *take, uint32_t *complex_count)
{
    struct cursor items = cursor_of(take->candidates);
    struct take_item item;
    return take->candidates.size > 0 && take_item_next(&items, &item) && item.kind == TAKE_ORDER &&
           cursor_done(&items) && is_order_known(apply, item.name, complex_count) &&
           *complex_count <= QO_LIGHT_ENTRY_COMPLEX_MAX;
}

static bool
is_command_light(struct apply *apply, const struct command *command, uint32_t *complex_count)
{
    if (command->kind == COMMAND_TAKE) {
        return is_take_light(apply, command->take, complex_count);
    }
    /* Dry runs fill no memtable, so their time must be measured (server/process/flusher.h). */
    if (command->kind != COMMAND_GROUP || command->dry_run) {
        return false;
    }
    for (uint32_t i = 0; i < command->operations_count; i++) {
        const struct operation *operation = &command->operations[i];
        if (operation->kind == OPERATION_AMEND || operation->kind == OPERATION_MIGRATE ||
            !is_order_known(apply, operation->id, complex_count)) {
            return false;
        }
    }
    return *complex_count <= QO_LIGHT_ENTRY_COMPLEX_MAX;
}

bool
apply_light(struct apply *apply, struct bytes entry)
{
    struct entry_header header;
    struct cursor cursor;
    uint32_t operations = 0, complex_count = 0;
    QO_PRE(thread_is(THREAD_STATE) && apply->prepared == NULL);
    arena_reset(&apply->scratch);
    if (entry.size > QO_LIGHT_ENTRY_BYTES_MAX || !entry_open(entry, &header, &cursor) ||
        header.level > LEVEL_NEWEST || header.count == 0 ||
        header.count > QO_LIGHT_ENTRY_COMMANDS_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < header.count; i++) {
        struct command command;
        if (!entry_next(&cursor, &apply->scratch, &command)) {
            return false;
        }
        operations += command.operations_count;
        if (operations > QO_LIGHT_ENTRY_COMMANDS_MAX ||
            !is_command_light(apply, &command, &complex_count)) {
            return false;
        }
    }
    return !store_stalls(apply->store);
}

bool
light_yields(struct apply *apply, const struct change *first)
{
    if (!light_is_active(apply)) {
        return false;
    }
    apply->yields = light_is_exceeded(apply);
    for (const struct change *change = first; change != NULL; change = change->next) {
        /* These writes read a page of request ids, or the imports of a day. */
        apply->yields = apply->yields || change->spill != NULL || change->imported;
    }
    if (apply->yields) {
        events_drop(apply);
    } else {
        light_end(apply);
    }
    return apply->yields;
}
