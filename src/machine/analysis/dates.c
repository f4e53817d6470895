/*
 * See machine/dates.h. Thread: any; pure.
 *
 * The *slope* of a value is the number of days that it moves if all times move by one day: 1 for a
 * time, and 0 for a duration or any other value. A result depends on the date if it has no fixed
 * slope, or if values of different slopes are compared.
 */
#include "machine/dates.h"

#include "language/code.h"
#include "machine/translate.h"
#include "opened.h"

/* Each round follows times through one more attribute. After the last, an attribute whose kind is
 * still wrong is reported as a dependence. */
enum { ROUNDS_MAX = QO_DECLARED_ATTRIBUTES_MAX };
enum { NO_ATTRIBUTE = -1 };

struct slope {
    int32_t days;
    const char *why; /* The first dependence on the date, or NULL. */
};

/* -- Expressions ----------------------------------------------------------------------------- */

/* An operation with one operand gets it twice. */
static struct slope
combine_slopes(enum expression_operation operation, int32_t a, int32_t b)
{
    static const char compares[] = "compares a time with a number";
    const bool has_time = a != 0 || b != 0;
    switch (expression_category(operation)) {
    case CATEGORY_ADDITION:
        return (struct slope){operation == EXPRESSION_ADD ? a + b : a - b, NULL};
    case CATEGORY_PRODUCT:
        return (struct slope){0, !has_time                        ? NULL
                                 : operation == EXPRESSION_DIVIDE ? "divides a time"
                                                                  : "multiplies a time"};
    case CATEGORY_EXTREME:
        return (struct slope){a != 0 ? a : b, a != b ? compares : NULL};
    case CATEGORY_COMPARISON:
        return (struct slope){0, a != b ? compares : NULL};
    case CATEGORY_MEMBERSHIP:
        return (struct slope){0, has_time ? compares : NULL};
    case CATEGORY_CALENDAR:
        return (struct slope){1, expression_has_calendar(operation) ? "uses a calendar"
                                                                    : "adds calendar months"};
    case CATEGORY_OPERAND:
    case CATEGORY_TOTAL:
    case CATEGORY_LOGIC:
        break;
    }
    return (struct slope){0, NULL};
}

/* The attribute `absent` counts as 0. */
static struct slope
find_slope(const struct dates_party *party, struct bytes code, int32_t absent)
{
    int32_t stack[EXPRESSION_DEPTH_MAX] = {0};
    uint32_t depth = 0;
    const char *why = NULL;
    for (size_t at = 0; at < code.size; at = expression_skip(code, at)) {
        const enum expression_operation operation = code.data[at];
        const uint32_t operands = expression_operands(operation);
        struct slope result = {operation == EXPRESSION_NOW, NULL};
        QO_ASSERT(depth >= operands);
        if (operation == EXPRESSION_ATTRIBUTE) {
            result.days = code.data[at + 1] != absent && party->is_time[code.data[at + 1]];
        } else if (operands > 0) {
            result = combine_slopes(operation, stack[depth - operands], stack[depth - 1]);
        }
        why = why != NULL ? why : result.why;
        depth -= operands;
        stack[depth++] = result.days;
    }
    return (struct slope){stack[0], why};
}

const char *
dates_examine_condition(const struct dates_party *party, struct bytes code)
{
    return find_slope(party, code, NO_ATTRIBUTE).why;
}

/* -- Effects --------------------------------------------------------------------------------- */

struct bytes
dates_next_created(const struct machine *machine, uint32_t *position)
{
    while (*position < machine->definition.effects_count) {
        const struct definition_effect *effect = &machine->definition.effects[(*position)++];
        if (effect->creates) {
            return effect->name;
        }
    }
    return BYTES_NONE;
}

/* Returns the receiver's attribute that gets an item of `with`, or NO_ATTRIBUTE. An event may reach
 * each machine that has it. */
static int32_t
find_receiving(const struct dates_party *receiver, const struct definition_effect *effect,
               const struct definition_with *with)
{
    bool reaches = effect->creates ? bytes_equal(effect->name, machine_name(receiver->machine))
                                   : machine_event_find(receiver->machine, effect->name) >= 0;
    return reaches ? translate_name(receiver->latest, receiver->machine, with->name) : NO_ATTRIBUTE;
}

/* -- Attributes that hold times -------------------------------------------------------------- */

/* Adds the attributes of `target` to which the effects of `sender` send a time. */
static void
add_sent_times(const struct dates_party *sender, const struct dates_party *target,
               struct attribute_set *times)
{
    const struct definition *definition = &sender->machine->definition;
    for (uint32_t i = 0; i < definition->effects_count; i++) {
        const struct definition_effect *effect = &definition->effects[i];
        for (uint32_t n = 0; n < effect->withs_count; n++) {
            const struct definition_with *with = &definition->withs[effect->withs + n];
            const int32_t attribute = find_receiving(target, effect, with);
            if (attribute >= 0 && find_slope(sender, with->value, NO_ATTRIBUTE).days == 1) {
                set_add(times, (uint16_t)attribute);
            }
        }
    }
}

/* Returns the attributes of `target` to which a time is assigned, according to the last
 * round. An assignment is examined as if its attribute were absent, so that a wrong result of an
 * early round does not confirm itself. */
static struct attribute_set
find_assigned_times(const struct dates_party *parties, uint32_t count,
                    const struct dates_party *target)
{
    const struct definition *own = &target->machine->definition;
    struct attribute_set times = {{0, 0}};
    for (uint32_t i = 0; i < own->sets_count; i++) {
        if (find_slope(target, own->sets[i].value, own->sets[i].attribute).days == 1) {
            set_add(&times, own->sets[i].attribute);
        }
    }
    for (const struct dates_party *sender = parties; sender < parties + count; sender++) {
        add_sent_times(sender, target, &times);
    }
    return times;
}

void
dates_find_times(struct dates_party *parties, uint32_t count)
{
    bool has_changed = true;
    for (uint32_t round = 0; round < ROUNDS_MAX && has_changed; round++) {
        has_changed = false;
        for (struct dates_party *party = parties; party < parties + count; party++) {
            const struct attribute_set assigned = find_assigned_times(parties, count, party);
            for (uint16_t i = 0; i < machine_attribute_count(party->machine); i++) {
                bool is_time = machine_attribute_type(party->machine, i) == MACHINE_TIMESTAMP ||
                               set_contains(&assigned, i);
                has_changed = has_changed || party->is_time[i] != is_time;
                party->is_time[i] = is_time;
            }
        }
    }
}

/* -- Definitions ----------------------------------------------------------------------------- */

/* Returns why it depends on the date that the attribute of `receiver` gets this value, or NULL. */
static const char *
examine_store(const struct dates_party *receiver, uint16_t attribute, struct bytes code,
              int32_t slope)
{
    static const uint8_t zero[1 + sizeof(int64_t)] = {EXPRESSION_INTEGER};
    const bool is_reset = code_is_nil(code) ||
                          (bytes_equal(code, bytes_make(zero, sizeof zero)) &&
                           machine_attribute_type(receiver->machine, attribute) == MACHINE_INTEGER);
    if (is_reset || slope == receiver->is_time[attribute]) {
        return NULL;
    }
    return slope == 0 ? "stores a number as a time" : "computes a number from a time";
}

static const char *
examine_effect(const struct dates_party *parties, uint32_t count, const struct dates_party *sender,
               const struct definition_effect *effect)
{
    const char *why = NULL;
    for (uint32_t n = 0; n < effect->withs_count && why == NULL; n++) {
        const struct definition_with *with = &sender->machine->definition.withs[effect->withs + n];
        const struct slope slope = find_slope(sender, with->value, NO_ATTRIBUTE);
        why = slope.why;
        for (uint32_t i = 0; i < count && why == NULL; i++) {
            const int32_t attribute = find_receiving(&parties[i], effect, with);
            if (attribute >= 0 && parties[i].is_live) {
                why = examine_store(&parties[i], (uint16_t)attribute, with->value, slope.days);
            }
        }
    }
    return why;
}

static const char *
examine_rule(const struct dates_party *parties, uint32_t count, const struct dates_party *party,
             const struct definition_rule *rule)
{
    const struct definition *definition = &party->machine->definition;
    const char *why = dates_examine_condition(party, rule->when);
    for (uint32_t i = 0; i < rule->sets_count && why == NULL; i++) {
        const struct definition_set *set = &definition->sets[rule->sets + i];
        const struct slope slope = find_slope(party, set->value, NO_ATTRIBUTE);
        why = slope.why != NULL ? slope.why
                                : examine_store(party, set->attribute, set->value, slope.days);
    }
    for (uint32_t i = 0; i < rule->effects_count && why == NULL; i++) {
        why = examine_effect(parties, count, party, &definition->effects[rule->effects + i]);
    }
    return why;
}

/* Returns the name of an event that has the rule. */
static struct bytes
event_of_rule(const struct definition *definition, uint16_t rule)
{
    for (uint32_t i = 0; i < definition->edges_count; i++) {
        if (definition->edges[i].rule == rule) {
            return definition->events[definition->edges[i].event];
        }
    }
    return bytes_text(EVENT_RESERVED);
}

static bool
bound_depends_on_date(const struct dates_party *party, uint16_t attribute,
                      const struct definition_bound *bound)
{
    const bool is_time = bound->kind == BOUND_ATTRIBUTE && party->is_time[bound->attribute];
    return bound->kind != BOUND_NONE && is_time != party->is_time[attribute];
}

struct dates_finding
dates_examine_party(const struct dates_party *parties, uint32_t count, uint32_t index)
{
    const struct dates_party *party = &parties[index];
    const struct definition *definition = &party->machine->definition;
    for (uint16_t i = 0; i < definition->rules_count; i++) {
        const char *why = examine_rule(parties, count, party, &definition->rules[i]);
        if (why != NULL) {
            return (struct dates_finding){.why = why, .event = event_of_rule(definition, i)};
        }
    }
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        const struct definition_attribute *attribute = &definition->attributes[i];
        if (bound_depends_on_date(party, i, &attribute->min) ||
            bound_depends_on_date(party, i, &attribute->max)) {
            return (struct dates_finding){.why = "compares a time with a number",
                                          .attribute = attribute->name};
        }
    }
    return (struct dates_finding){.why = NULL};
}
