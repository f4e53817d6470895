/* Reports whether an entry can be executed without waiting for a disk. Thread: state. */
#include "common/assert.h"
#include "common/level.h"
#include "common/thread.h"
#include "request_ids/request_ids.h"
#include "state.h"

/* Returns whether executing the command reads nothing from the store. The check uses the state
 * before the entry. So if the entry has several operations on one order, the later ones may read
 * the store although this function returned true. */
static bool
is_command_light(struct apply *apply, const struct command *command)
{
    struct bytes encoded;
    uint16_t uniques;
    /* Dry runs fill no memtable, so their time must be measured (server/process/flusher.h). */
    if (command->kind != COMMAND_GROUP || command->operations_count != 1 || command->dry_run) {
        return false;
    }
    const struct operation *operation = &command->operations[0];
    if (operation->kind == OPERATION_AMEND || operation->kind == OPERATION_MIGRATE ||
        !cache_get(apply->cache, operation->id, hash_xxh64(operation->id), &encoded) ||
        !order_record_decode(encoded, &apply->record)) {
        return false;
    }
    const struct order_record *record = &apply->record;
    const struct definition *definition =
        registry_get(apply->registry, REGISTRY_STATE, record->definition);
    if (definition == NULL) {
        return false; /* apply_execute() reports the error. */
    }
    (void)machine_uniques(definition->machine, &uniques);
    return uniques == 0 && !machine_has_rules(definition->machine) &&
           request_id_in_memory(apply, operation->id, record, command->request_id);
}

bool
apply_light(struct apply *apply, struct bytes entry)
{
    struct entry_header header;
    struct cursor cursor;
    QO_PRE(thread_is(THREAD_STATE));
    arena_reset(&apply->scratch);
    if (entry.size > QO_LIGHT_ENTRY_BYTES_MAX || !entry_open(entry, &header, &cursor) ||
        header.level > LEVEL_NEWEST || header.count == 0 ||
        header.count > QO_LIGHT_ENTRY_COMMANDS_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < header.count; i++) {
        struct command command;
        if (!entry_next(&cursor, &apply->scratch, &command) || !is_command_light(apply, &command)) {
            return false;
        }
    }
    return !store_stalls(apply->store);
}
