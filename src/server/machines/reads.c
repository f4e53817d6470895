/* Answers machine.get and machine.list. Thread: reader. */
#include "common/assert.h"
#include "machine/machine.h"
#include "requests/handler.h"
#include "requests/reading.h"
#include "wire/writer.h"

static void
put_event_names(struct buf *out, const struct machine *machine)
{
    wire_put_array(out, machine_event_count(machine));
    for (uint16_t i = 0; i < machine_event_count(machine); i++) {
        wire_put_text(out, machine_event_name(machine, i));
    }
}

static void
read_machine_get(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    const struct definition *definition = NULL;
    if (!wire->has_version || (wire->version >= 1 && wire->version <= UINT32_MAX)) {
        definition = registry_find(reading->registry, REGISTRY_PUBLISHED, wire->machine,
                                   wire->has_version ? (uint32_t)wire->version : 0);
    }
    if (definition == NULL) {
        bool known = registry_machine(reading->registry, REGISTRY_PUBLISHED, wire->machine) >= 0;
        reading_fail_not_found(reading, known ? "version" : "machine");
        return;
    }
    struct buf events = {0};
    put_event_names(&events, definition->machine);
    const struct wire_machine machine = {
        .machine = machine_name(definition->machine),
        .version = machine_version(definition->machine),
        .checksum = bytes_text(machine_checksum(definition->machine)),
        .source = definition->source,
        .events = buf_bytes(&events),
    };
    wire_put_result(reading->out, wire->msgid);
    wire_put_machine(reading->out, &machine);
    buf_free(&events);
}

/* Appends a machine with its versions in ascending order. No sorting is needed, because definitions
 * are numbered in the order in which the cluster accepted them. */
static void
append_machine(struct reading *reading, uint32_t definitions_count, uint16_t machine)
{
    struct wire_list versions;
    bool begun = false;
    for (uint32_t i = 0; i < definitions_count; i++) {
        const struct definition *definition =
            registry_get(reading->registry, REGISTRY_PUBLISHED, i);
        if (definition->machine_number != machine) {
            continue;
        }
        if (!begun) {
            versions = wire_begin_machine(reading->out, machine_name(definition->machine));
            begun = true;
        }
        const struct wire_machine_version version = {
            .version = machine_version(definition->machine),
            .checksum = bytes_text(machine_checksum(definition->machine)),
            .at = definition->at,
        };
        wire_put_machine_version(reading->out, &version);
        wire_list_added(&versions);
    }
    QO_ASSERT(begun);
    wire_end_list(&versions, (struct wire_page){0});
}

static void
read_machine_list(struct reading *reading)
{
    /* The count is read only once, because the state thread may add definitions meanwhile. */
    uint32_t definitions_count = registry_count(reading->registry, REGISTRY_PUBLISHED);
    int32_t machines = -1;
    for (uint32_t i = 0; i < definitions_count; i++) {
        int32_t number = registry_get(reading->registry, REGISTRY_PUBLISHED, i)->machine_number;
        machines = number > machines ? number : machines;
    }
    wire_put_result(reading->out, reading->wire->msgid);
    struct wire_list list = wire_begin_list(reading->out, WIRE_LIST_MACHINES);
    for (int32_t machine = 0; machine <= machines; machine++) {
        append_machine(reading, definitions_count, (uint16_t)machine);
        wire_list_added(&list);
    }
    wire_end_list(&list, (struct wire_page){0});
}

HANDLER(WIRE_MACHINE_GET) = {.read = read_machine_get};
HANDLER(WIRE_MACHINE_LIST) = {.read = read_machine_list};
