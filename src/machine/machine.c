/* See machine/machine.h: opening a machine, and looking things up in it. Thread: any. */
#include "machine/machine.h"

#include "common/attributes.h"
#include "common/level.h"
#include "language/code.h"
#include "language/quantity.h"
#include "opened.h"
#include "versions/assured.h"

/* Fills the fields that are computed from the definition. */
static void
fill_derived(struct machine *machine)
{
    const struct definition *definition = &machine->definition;
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        if (definition->attributes[i].required) {
            set_add(&machine->required, i);
        }
        if (definition->attributes[i].unique) {
            machine->uniques[machine->uniques_count++] = i;
        }
    }
    machine->first_edge =
        mem_zalloc((definition->states_count + 1u) * sizeof machine->first_edge[0]);
    uint32_t edge = 0;
    for (uint16_t state = 0; state < definition->states_count; state++) {
        machine->first_edge[state] = edge;
        while (edge < definition->edges_count && definition->edges[edge].from == state) {
            edge++;
        }
    }
    QO_ASSERT(edge == definition->edges_count);
    machine->first_edge[definition->states_count] = edge;
    machine->assured = assured_solve(definition);
    const size_t end = machine->compiled_size - definition->zones_text.size;
    struct sha256 sum = hash_sha256(
        bytes_make(machine->compiled + COMPILED_HEADER_SIZE, end - COMPILED_HEADER_SIZE));
    hash_hex(bytes_make(sum.bytes, sizeof sum.bytes), machine->checksum);
}

/* Reports whether encoding the decoded definition gives the original bytes again. */
static bool
encodes_back(const struct machine *machine)
{
    struct buf again = {0};
    definition_encode(&again, &machine->definition);
    bool same = bytes_equal(buf_bytes(&again), machine_compiled(machine));
    buf_free(&again);
    return same;
}

struct machine *
machine_open(struct bytes compiled)
{
    if (compiled.size <= COMPILED_HEADER_SIZE || compiled.size > QO_COMPILED_MAX) {
        return NULL;
    }
    struct machine *machine = mem_zalloc(sizeof *machine);
    machine->compiled = mem_alloc(compiled.size);
    machine->compiled_size = compiled.size;
    memcpy(machine->compiled, compiled.data, compiled.size);
    if (!definition_decode(machine_compiled(machine), &machine->definition)) {
        machine_close(machine);
        return NULL;
    }
    QO_VERIFY(encodes_back(machine));
    (void)encodes_back;
    fill_derived(machine);
    return machine;
}

void
machine_close(struct machine *machine)
{
    if (machine == NULL) {
        return;
    }
    definition_free(&machine->definition);
    mem_free(machine->first_edge);
    mem_free(machine->assured);
    mem_free(machine->own_aliases);
    mem_free(machine->compiled);
    mem_free(machine);
}

struct bytes
machine_compiled(const struct machine *machine)
{
    return bytes_make(machine->compiled, machine->compiled_size);
}

uint32_t
machine_level(struct bytes compiled)
{
    QO_PRE(compiled.size > COMPILED_HEADER_SIZE);
    return compiled.data[0] >= COMPILED_FORMAT_10        ? FEATURE_FORMAT_10
           : compiled.data[0] >= COMPILED_FORMAT_9       ? FEATURE_ADD_MONTHS
           : compiled.data[0] >= COMPILED_FORMAT_8       ? FEATURE_LATE_RENAMES
           : compiled.data[0] >= COMPILED_FORMAT_7       ? FEATURE_MIGRATIONS
           : compiled.data[0] >= COMPILED_FORMAT_6       ? FEATURE_OWNERS
           : compiled.data[0] >= COMPILED_FORMAT_5       ? FEATURE_FUNCTIONS
           : compiled.data[0] >= COMPILED_FORMAT_EARLIER ? FEATURE_PERSONAL
           : compiled.data[0] == COMPILED_FORMAT_RULES   ? FEATURE_RULES
                                                         : LEVEL_1;
}

struct bytes
machine_name(const struct machine *machine)
{
    return machine->definition.name;
}

uint32_t
machine_version(const struct machine *machine)
{
    return machine->definition.version;
}

const char *
machine_checksum(const struct machine *machine)
{
    return machine->checksum;
}

uint32_t
machine_version_line(const struct machine *machine)
{
    return machine->definition.line;
}

uint32_t
machine_version_column(const struct machine *machine)
{
    return machine->definition.column;
}

int64_t
machine_keep(const struct machine *machine, struct bytes *text_out)
{
    *text_out = machine->definition.keep;
    return machine->definition.keep_us;
}

int64_t
machine_forget(const struct machine *machine, struct bytes *text_out)
{
    *text_out = machine->definition.forget;
    return machine->definition.forget_us;
}

bool
machine_read_keep(struct bytes text, int64_t *us_out)
{
    return quantity_period(text, us_out);
}

uint16_t
machine_state_count(const struct machine *machine)
{
    return machine->definition.states_count;
}

uint16_t
machine_event_count(const struct machine *machine)
{
    return machine->definition.events_count;
}

uint16_t
machine_attribute_count(const struct machine *machine)
{
    return machine->definition.attributes_count;
}

int32_t
machine_state_find(const struct machine *machine, struct bytes name)
{
    const struct definition *definition = &machine->definition;
    return definition_find(definition->states, definition->states_count,
                           sizeof definition->states[0], name);
}

int32_t
machine_event_find(const struct machine *machine, struct bytes name)
{
    const struct definition *definition = &machine->definition;
    return definition_find(definition->events, definition->events_count,
                           sizeof definition->events[0], name);
}

int32_t
machine_attribute_find(const struct machine *machine, struct bytes name)
{
    const struct definition *definition = &machine->definition;
    return definition_find(definition->attributes, definition->attributes_count,
                           sizeof definition->attributes[0], name);
}

struct bytes
machine_state_name(const struct machine *machine, uint16_t state)
{
    QO_PRE(state < machine->definition.states_count);
    return machine->definition.states[state].name;
}

struct bytes
machine_event_name(const struct machine *machine, uint16_t event)
{
    QO_PRE(event < machine->definition.events_count);
    return machine->definition.events[event];
}

static const struct definition_attribute *
attribute_at(const struct machine *machine, uint16_t attribute)
{
    QO_PRE(attribute < machine->definition.attributes_count);
    return &machine->definition.attributes[attribute];
}

struct bytes
machine_attribute_name(const struct machine *machine, uint16_t attribute)
{
    return attribute_at(machine, attribute)->name;
}

uint16_t
machine_initial(const struct machine *machine)
{
    return machine->definition.initial;
}

bool
machine_state_final(const struct machine *machine, uint16_t state)
{
    QO_PRE(state < machine->definition.states_count);
    return machine->definition.states[state].final;
}

uint32_t
machine_timeouts_count(const struct machine *machine, uint16_t state)
{
    QO_PRE(state < machine->definition.states_count);
    return machine->definition.states[state].timeouts_count;
}

bool
machine_lists_timeouts(const struct machine *machine, uint16_t state)
{
    QO_PRE(state < machine->definition.states_count);
    return machine->definition.states[state].lists_timeouts;
}

struct machine_timeout
machine_timeout(const struct machine *machine, uint16_t state, uint32_t timeout)
{
    QO_PRE(timeout < machine_timeouts_count(machine, state));
    const struct definition_timeout *found = &machine->definition.states[state].timeouts[timeout];
    return (struct machine_timeout){
        .event = found->event,
        .after_us = found->at ? 0 : found->us,
        .attribute = found->at ? attribute_at(machine, found->attribute)->name : BYTES_NONE};
}

int64_t
machine_timeout_due(const struct machine *machine, uint16_t state, uint32_t timeout,
                    struct bytes held, int64_t since)
{
    QO_PRE(timeout < machine_timeouts_count(machine, state));
    const struct definition_timeout *found = &machine->definition.states[state].timeouts[timeout];
    struct attribute attribute;
    if (found->at) {
        if (!attributes_find(held, attribute_at(machine, found->attribute)->name, &attribute)) {
            return 0;
        }
        since = value_integer(attribute.value);
        /* The deadline must be at least 1, because 0 means that the order has none. */
        since = since > 0 ? since : 1;
        if (found->us < 0) {
            return since > -found->us ? since + found->us : 1;
        }
    }
    return since > INT64_MAX - found->us ? INT64_MAX : since + found->us;
}

bool
machine_may_stay(const struct machine *machine, uint16_t state, uint16_t event)
{
    QO_PRE(state < machine->definition.states_count);
    for (uint32_t i = machine->first_edge[state]; i < machine->first_edge[state + 1]; i++) {
        const struct definition_edge *edge = &machine->definition.edges[i];
        if (edge->event == event && edge->to == state) {
            return true;
        }
    }
    return false;
}

bool
machine_may_restart(const struct machine *machine, uint16_t state)
{
    QO_PRE(state < machine->definition.states_count);
    for (uint32_t i = machine->first_edge[state]; i < machine->first_edge[state + 1]; i++) {
        const struct definition_edge *edge = &machine->definition.edges[i];
        if (edge->to == state && machine->definition.rules[edge->rule].restart) {
            return true;
        }
    }
    return false;
}

bool
machine_state_timeout(const struct machine *machine, uint16_t state, int64_t *after_us_out,
                      uint16_t *event_out)
{
    if (machine_timeouts_count(machine, state) == 0) {
        return false;
    }
    const struct definition_timeout *first = &machine->definition.states[state].timeouts[0];
    *after_us_out = first->at ? 0 : first->us;
    *event_out = first->event;
    return true;
}

int64_t
machine_deadline(const struct machine *machine, uint16_t state, struct bytes held, int64_t since)
{
    return machine_timeouts_count(machine, state) == 0
               ? 0
               : machine_timeout_due(machine, state, 0, held, since);
}

uint32_t
machine_allowed(const struct machine *machine, uint16_t state, uint16_t *events_out)
{
    QO_PRE(state < machine->definition.states_count);
    uint32_t count = 0;
    for (uint32_t i = machine->first_edge[state]; i < machine->first_edge[state + 1]; i++) {
        uint16_t event = machine->definition.edges[i].event;
        if (count == 0 || events_out[count - 1] != event) {
            events_out[count++] = event;
        }
    }
    return count;
}

const struct definition_edge *
machine_edge(const struct machine *machine, uint16_t state, uint16_t event)
{
    QO_PRE(state < machine->definition.states_count);
    QO_PRE(event < machine->definition.events_count);
    const struct definition_edge *edges = machine->definition.edges;
    uint32_t low = machine->first_edge[state], end = machine->first_edge[state + 1];
    for (uint32_t high = end; low < high;) {
        uint32_t middle = low + (high - low) / 2;
        if (edges[middle].event < event) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < end && edges[low].event == event ? &edges[low] : NULL;
}

bool
machine_accepts(const struct machine *machine, uint16_t state, uint16_t event)
{
    return machine_edge(machine, state, event) != NULL;
}

enum machine_type
machine_attribute_type(const struct machine *machine, uint16_t attribute)
{
    return attribute_at(machine, attribute)->type;
}

bool
machine_attribute_required(const struct machine *machine, uint16_t attribute)
{
    return attribute_at(machine, attribute)->required;
}

bool
machine_attribute_immutable(const struct machine *machine, uint16_t attribute)
{
    return attribute_at(machine, attribute)->immutable;
}

bool
machine_attribute_unique(const struct machine *machine, uint16_t attribute)
{
    return attribute_at(machine, attribute)->unique;
}

bool
machine_attribute_indexed(const struct machine *machine, uint16_t attribute)
{
    return attribute_at(machine, attribute)->indexed;
}

bool
machine_attribute_personal(const struct machine *machine, uint16_t attribute)
{
    return attribute_at(machine, attribute)->personal;
}

const uint16_t *
machine_uniques(const struct machine *machine, uint16_t *count_out)
{
    *count_out = machine->uniques_count;
    return machine->uniques;
}

uint16_t
machine_kind_count(const struct machine *machine)
{
    return machine->definition.kinds_count;
}

struct bytes
machine_kind_name(const struct machine *machine, uint16_t kind)
{
    QO_PRE(kind < machine->definition.kinds_count);
    return machine->definition.kinds[kind].name;
}

bool
machine_kind_counts(const struct machine *machine, uint16_t kind)
{
    QO_PRE(kind < machine->definition.kinds_count);
    return machine->definition.kinds[kind].counts;
}

bool
machine_has_rules(const struct machine *machine)
{
    return machine->definition.rules_used;
}
