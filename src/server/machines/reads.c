/* Answers machine.get and machine.list. Thread: reader. */
#include "common/assert.h"
#include "machine/machine.h"
#include "machine/zones.h"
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
        .zones = zones_of_machine(definition->machine),
    };
    wire_put_result(reading->out, wire->msgid);
    wire_put_machine(reading->out, &machine);
    buf_free(&events);
}

/* The numbers of each machine's definitions, in ascending order of versions. No sorting is needed,
 * because definitions are numbered in the order in which the cluster accepted them. */
struct chains {
    uint32_t count;                     /* Of all definitions. This value also ends a chain. */
    uint16_t first[QO_DEFINITIONS_MAX]; /* For each machine. */
    uint16_t next[QO_DEFINITIONS_MAX];  /* For each definition. */
};

static void
link_versions(const struct registry *registry, struct chains *chains)
{
    /* The count is read only once, because the state thread may add definitions meanwhile. */
    chains->count = registry_count(registry, REGISTRY_PUBLISHED);
    QO_ASSERT(chains->count <= QO_DEFINITIONS_MAX);
    for (uint32_t machine = 0; machine < chains->count; machine++) {
        chains->first[machine] = (uint16_t)chains->count;
    }
    for (uint32_t i = chains->count; i-- > 0;) {
        uint16_t machine = registry_get(registry, REGISTRY_PUBLISHED, i)->machine_number;
        chains->next[i] = chains->first[machine];
        chains->first[machine] = (uint16_t)i;
    }
}

static void
append_machine(struct reading *reading, const struct chains *chains, uint32_t first)
{
    const struct definition *oldest = registry_get(reading->registry, REGISTRY_PUBLISHED, first);
    struct wire_list versions = wire_begin_machine(reading->out, machine_name(oldest->machine));
    for (uint32_t i = first; i < chains->count; i = chains->next[i]) {
        const struct definition *definition =
            registry_get(reading->registry, REGISTRY_PUBLISHED, i);
        const struct wire_machine_version version = {
            .version = machine_version(definition->machine),
            .checksum = bytes_text(machine_checksum(definition->machine)),
            .at = definition->at,
        };
        wire_put_machine_version(reading->out, &version);
        wire_list_added(&versions);
    }
    wire_end_list(&versions, (struct wire_page){0});
}

static void
read_machine_list(struct reading *reading)
{
    struct chains chains;
    link_versions(reading->registry, &chains);
    wire_put_result(reading->out, reading->wire->msgid);
    struct wire_list list = wire_begin_list(reading->out, WIRE_LIST_MACHINES);
    /* Machines are numbered from 0 without gaps. */
    for (uint32_t i = 0; i < chains.count && chains.first[i] < chains.count; i++) {
        append_machine(reading, &chains, chains.first[i]);
        wire_list_added(&list);
    }
    wire_end_list(&list, (struct wire_page){0});
}

HANDLER(WIRE_MACHINE_GET) = {.read = read_machine_get};
HANDLER(WIRE_MACHINE_LIST) = {.read = read_machine_list};
