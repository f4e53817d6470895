/* See machine/events.h. Thread: any; pure. */
#include "machine/events.h"

#include "decide/value.h"
#include "language/code.h"
#include "opened.h"

/* An attribute, the actor or the time. */
struct input {
    enum expression_operation operation;
    uint16_t attribute; /* For EXPRESSION_ATTRIBUTE. */
};

static bool
code_has_input(const struct definition *definition, struct bytes code, struct input input)
{
    if (code.size == 0) {
        return false;
    }
    if (input.operation != EXPRESSION_ATTRIBUTE) {
        return code_contains(definition, code, input.operation);
    }
    const struct attribute_set reads = code_reads(definition, code);
    return set_contains(&reads, input.attribute);
}

static bool
is_bound_by(const struct definition_bound *bound, uint16_t attribute)
{
    return bound->kind == BOUND_ATTRIBUTE && bound->attribute == attribute;
}

/* Reports whether a value of the right type can cause a refusal without any expression. */
static bool
is_constrained(const struct definition *definition, uint16_t attribute)
{
    const struct definition_attribute *own = &definition->attributes[attribute];
    bool found = own->unique || own->min.kind != BOUND_NONE || own->max.kind != BOUND_NONE;
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        const struct definition_attribute *other = &definition->attributes[i];
        found |= is_bound_by(&other->min, attribute) || is_bound_by(&other->max, attribute);
    }
    for (uint16_t i = 0; i < definition->kinds_count; i++) {
        found |= definition->kinds[i].used && definition->kinds[i].attribute == attribute;
    }
    for (uint32_t i = 0; i < definition->supplies_count; i++) {
        found |= definition->supplies[i].attribute == attribute;
    }
    for (uint32_t i = 0; i < definition->effects_count; i++) {
        found |= definition->effects[i].attribute == attribute;
    }
    return found;
}

static bool
set_checks_input(const struct definition *definition, const struct definition_set *set,
                 struct input input)
{
    /* A rule that only records the time is common, and never refuses because of it. */
    bool only_records = input.operation == EXPRESSION_NOW &&
                        !is_constrained(definition, set->attribute) &&
                        !code_has_trait(definition, set->value, CODE_DIVIDES_BY_VARIABLE) &&
                        !code_has_trait(definition, set->value, CODE_COMPUTES_LINES);
    return !only_records && code_has_input(definition, set->value, input);
}

static bool
rule_checks_input(const struct definition *definition, const struct definition_rule *rule,
                  struct input input)
{
    bool found = code_has_input(definition, rule->when, input);
    for (uint32_t i = 0; i < rule->sets_count; i++) {
        found |= set_checks_input(definition, &definition->sets[rule->sets + i], input);
    }
    for (uint32_t i = 0; i < rule->effects_count; i++) {
        const struct definition_effect *effect = &definition->effects[rule->effects + i];
        found |= input.operation == EXPRESSION_ACTOR; /* An effect inherits the actor. */
        for (uint32_t with = 0; with < effect->withs_count; with++) {
            found |=
                code_has_input(definition, definition->withs[effect->withs + with].value, input);
        }
    }
    return found;
}

static bool
event_checks_input(const struct machine *machine, uint16_t event, struct input input)
{
    const struct definition *definition = &machine->definition;
    for (uint32_t i = 0; definition->rules_used && i < definition->edges_count; i++) {
        const struct definition_edge *edge = &definition->edges[i];
        if (edge->event == event &&
            rule_checks_input(definition, &definition->rules[edge->rule], input)) {
            return true;
        }
    }
    return false;
}

bool
machine_event_checks_actor(const struct machine *machine, uint16_t event)
{
    return event_checks_input(machine, event, (struct input){.operation = EXPRESSION_ACTOR});
}

bool
machine_event_checks_time(const struct machine *machine, uint16_t event)
{
    return event_checks_input(machine, event, (struct input){.operation = EXPRESSION_NOW});
}

bool
machine_event_checks_value(const struct machine *machine, uint16_t event,
                           const struct attribute *sent)
{
    enum machine_why why;
    int32_t found = machine_attribute_find(machine, sent->name);
    if (found < 0 || sent->type == VALUE_NIL) {
        return true;
    }
    const struct input input = {EXPRESSION_ATTRIBUTE, (uint16_t)found};
    return !value_fits(machine, input.attribute, sent, &why) ||
           is_constrained(&machine->definition, input.attribute) ||
           event_checks_input(machine, event, input);
}

bool
machine_conditions_read_sent(const struct machine *machine, uint16_t event)
{
    const struct definition *definition = &machine->definition;
    struct attribute_set read = {{0, 0}}, sent = {{0, 0}};
    for (uint32_t i = 0; i < definition->edges_count; i++) {
        const struct definition_rule *rule = &definition->rules[definition->edges[i].rule];
        if (definition->edges[i].event == event) {
            sent = set_union(sent, set_union(rule->requires, rule->accepts));
            read = rule->when.size > 0 ? set_union(read, code_reads(definition, rule->when)) : read;
        }
    }
    const struct attribute_set both = set_without(read, set_without(read, sent));
    return !set_empty(&both);
}

bool
machine_is_timeout_event(const struct machine *machine, uint16_t state, uint16_t event)
{
    QO_PRE(state < machine->definition.states_count);
    return state_sends_event(&machine->definition.states[state], event);
}

struct reached {
    bool has[QO_STATES_MAX];
    uint16_t states[QO_STATES_MAX];
    uint32_t count;
};

/* Adds the states to which `event` leads from `from`, or else those to which its timeouts lead. */
static void
reach_from(const struct machine *machine, uint16_t from, int32_t event, struct reached *reached)
{
    for (uint32_t i = machine->first_edge[from]; i < machine->first_edge[from + 1]; i++) {
        const struct definition_edge *edge = &machine->definition.edges[i];
        bool follows = event >= 0 ? edge->event == event
                                  : machine_is_timeout_event(machine, from, edge->event);
        if (follows && !reached->has[edge->to]) {
            reached->has[edge->to] = true;
            reached->states[reached->count++] = edge->to;
        }
    }
}

bool
machine_leads_back(const struct machine *machine, uint16_t from, int32_t first, uint16_t to)
{
    struct reached reached = {.count = 0};
    bool is_accepted = first >= 0 && machine_accepts(machine, from, (uint16_t)first);
    reach_from(machine, from, is_accepted ? first : -1, &reached);
    for (uint32_t i = 0; i < reached.count; i++) {
        reach_from(machine, reached.states[i], -1, &reached);
    }
    return reached.has[to];
}

static void
visit_effects(const struct definition *definition, uint16_t number, declared_effect_fn *visit,
              void *context)
{
    const struct definition_rule *rule = &definition->rules[number];
    const struct attribute_set assigned =
        set_union(set_union(rule->requires, rule->accepts), definition_sets(definition, rule));
    for (uint32_t i = 0; i < rule->effects_count; i++) {
        const struct definition_effect *effect = &definition->effects[rule->effects + i];
        const struct declared_effect declared = {.optional = effect->optional,
                                                 .creates = effect->creates,
                                                 .name = effect->name,
                                                 .attribute = effect->attribute,
                                                 .is_assigned =
                                                     set_contains(&assigned, effect->attribute)};
        visit(context, &declared);
    }
}

void
machine_each_effect(const struct machine *machine, int32_t state, struct bytes event,
                    declared_effect_fn *visit, void *context)
{
    const struct definition *definition = &machine->definition;
    const bool creates = bytes_equal(event, bytes_text(EVENT_RESERVED));
    const int32_t number = machine_event_find(machine, event);
    for (uint32_t i = 0; creates && i < definition->creations_count; i++) {
        visit_effects(definition, definition->creations[i].rule, visit, context);
    }
    for (uint32_t i = 0; i < definition->edges_count; i++) {
        const struct definition_edge *edge = &definition->edges[i];
        if (edge->event == number && (state < 0 || edge->from == state)) {
            visit_effects(definition, edge->rule, visit, context);
        }
    }
}
