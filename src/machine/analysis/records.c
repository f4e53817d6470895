/* See machine/outline.h: finds the values that count each time they are sent. Thread: any; pure. */
#include "language/code.h"
#include "machine/outline.h"
#include "opened.h"

/* Reports whether each repetition of the event has a lasting result. */
static bool
accumulates(const struct definition *definition, const struct definition_rule *rule)
{
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        const struct attribute_set reads = code_reads(definition, definition->sets[i].value);
        if (set_contains(&reads, definition->sets[i].attribute)) {
            return true;
        }
    }
    return rule->spends != 0 || rule->supplies_count > 0 || rule->effects_count > 0;
}

/* Returns the attributes that the event computes with, adds to the stock or sends on. */
static struct attribute_set
find_inputs(const struct definition *definition, const struct definition_rule *rule)
{
    struct attribute_set inputs = {{0, 0}};
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        inputs = set_union(inputs, code_reads(definition, definition->sets[i].value));
    }
    for (uint32_t i = rule->supplies; i < rule->supplies + rule->supplies_count; i++) {
        set_add(&inputs, definition->supplies[i].attribute);
    }
    for (uint32_t i = rule->effects; i < rule->effects + rule->effects_count; i++) {
        const struct definition_effect *effect = &definition->effects[i];
        set_add(&inputs, effect->attribute);
        for (uint32_t k = effect->withs; k < effect->withs + effect->withs_count; k++) {
            inputs = set_union(inputs, code_reads(definition, definition->withs[k].value));
        }
    }
    return inputs;
}

bool
machine_way_records(const struct machine *machine, uint32_t way, uint16_t attribute)
{
    const struct definition *definition = &machine->definition;
    QO_PRE(way < definition->edges_count);
    QO_PRE(attribute < definition->attributes_count);
    const struct definition_rule *rule = &definition->rules[definition->edges[way].rule];
    if (set_contains(&rule->requires, attribute)) {
        /* A consumer may add up an amount that the machine does not. */
        const enum machine_type type = definition->attributes[attribute].type;
        return type == MACHINE_INTEGER || type == MACHINE_NUMBER || type == MACHINE_COUNTS ||
               type == MACHINE_AMOUNTS || accumulates(definition, rule);
    }
    const struct attribute_set inputs = find_inputs(definition, rule);
    return set_contains(&rule->accepts, attribute) && set_contains(&inputs, attribute) &&
           accumulates(definition, rule);
}
