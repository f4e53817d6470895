/* See machine/outline.h. Thread: any; pure. */
#include "machine/outline.h"

#include <inttypes.h>
#include <stdio.h>

#include "language/findings.h"
#include "opened.h"

/* -- Conditions and actions in a few words --------------------------------------------------- */

/* Appends `name` to a list of names. The first name is preceded by `title`, and each later name by
 * a comma. */
static void
append_name(struct buf *out, const char *title, bool *first, struct bytes name)
{
    if (*first && out->size > 0) {
        buf_append(out, "; ", 2);
    }
    const char *before = *first ? title : ", ";
    buf_append(out, before, strlen(before));
    buf_append(out, name.data, name.size);
    *first = false;
}

/* `kinds` has a bit for each kind of resource, by its number in the definition. */
static void
append_kinds(struct buf *out, const char *title, const struct definition *definition,
             uint32_t kinds)
{
    bool first = true;
    for (uint16_t i = 0; i < definition->kinds_count; i++) {
        if ((kinds >> i & 1) != 0) {
            append_name(out, title, &first, definition->kinds[i].name);
        }
    }
}

/* Describes an effect, for example as `payment: void` if it sends the event `void` to the order in
 * the attribute `payment`, or as `makes parcel` if it creates an order of the machine `parcel`. */
static void
append_effect(struct buf *out, const struct definition *definition,
              const struct definition_effect *effect)
{
    bool first = true;
    if (effect->creates) {
        append_name(out, "makes ", &first, effect->name);
        return;
    }
    append_name(out, "", &first, definition->attributes[effect->attribute].name);
    buf_append(out, ": ", 2);
    buf_append(out, effect->name.data, effect->name.size);
}

static void
append_actions(struct buf *out, const struct definition *definition,
               const struct definition_rule *rule)
{
    bool first = true;
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        append_name(out, "sets ", &first,
                    definition->attributes[definition->sets[i].attribute].name);
    }
    append_kinds(out, "spends ", definition, rule->spends);
    append_kinds(out, "supplies ", definition,
                 definition_supplied_kinds(definition, rule, MACHINE_SUPPLIES));
    append_kinds(out, "removes ", definition,
                 definition_supplied_kinds(definition, rule, MACHINE_REMOVES));
    append_kinds(out, "sets the capacity of ", definition,
                 definition_supplied_kinds(definition, rule, MACHINE_SETS));
    for (uint32_t i = rule->effects; i < rule->effects + rule->effects_count; i++) {
        append_effect(out, definition, &definition->effects[i]);
    }
}

/* `is_first` is set if no other rule of the same event is tried before this one. */
static struct machine_note
describe_rule(const struct definition *definition, const struct definition_rule *rule,
              bool is_first)
{
    struct machine_note note = {"", ""};
    struct buf actions = {0};
    if (rule->when_text.size > 0) {
        (void)snprintf(note.when, sizeof note.when, "[%s]", QUOTE(rule->when_text));
    } else if (!is_first) {
        (void)snprintf(note.when, sizeof note.when, "[else]");
    }
    append_actions(&actions, definition, rule);
    (void)snprintf(note.does, sizeof note.does, "%s", QUOTE(buf_bytes(&actions)));
    buf_free(&actions);
    return note;
}

/* -- Ways: transitions from one state to one state by one event ------------------------------- */

uint32_t
machine_ways_count(const struct machine *machine)
{
    return machine->definition.edges_count;
}

struct machine_way
machine_way(const struct machine *machine, uint32_t way)
{
    const struct definition *definition = &machine->definition;
    QO_PRE(way < definition->edges_count);
    const struct definition_edge *edge = &definition->edges[way];
    const struct definition_state *from = &definition->states[edge->from];
    return (struct machine_way){.from = edge->from,
                                .event = edge->event,
                                .to = edge->to,
                                .restart = definition->rules[edge->rule].restart,
                                .by_itself = state_sends_event(from, edge->event)};
}

struct machine_note
machine_way_note(const struct machine *machine, uint32_t way)
{
    const struct definition *definition = &machine->definition;
    QO_PRE(way < definition->edges_count);
    const struct definition_edge *edge = &definition->edges[way];
    bool is_first = way == 0 || edge[-1].from != edge->from || edge[-1].event != edge->event;
    return describe_rule(definition, &definition->rules[edge->rule], is_first);
}

static const struct definition_rule *
rule_of_way(const struct machine *machine, uint32_t way, uint16_t attribute)
{
    const struct definition *definition = &machine->definition;
    QO_PRE(way < definition->edges_count);
    QO_PRE(attribute < definition->attributes_count);
    return &definition->rules[definition->edges[way].rule];
}

bool
machine_way_requires(const struct machine *machine, uint32_t way, uint16_t attribute)
{
    return set_contains(&rule_of_way(machine, way, attribute)->requires, attribute);
}

bool
machine_way_accepts(const struct machine *machine, uint32_t way, uint16_t attribute)
{
    return set_contains(&rule_of_way(machine, way, attribute)->accepts, attribute);
}

bool
machine_event_sets(const struct machine *machine, uint16_t event, uint16_t attribute)
{
    const struct definition *definition = &machine->definition;
    for (uint32_t way = 0; way < definition->edges_count; way++) {
        if (definition->edges[way].event == event) {
            struct attribute_set sets =
                definition_sets(definition, rule_of_way(machine, way, attribute));
            if (set_contains(&sets, attribute)) {
                return true;
            }
        }
    }
    return false;
}

static struct machine_roles
roles_of_rule(const struct definition *definition, uint16_t number)
{
    const struct definition_rule *rule = &definition->rules[number];
    return (struct machine_roles){
        .given = rule->roles_given,
        .list = rule->roles_count > 0 ? &definition->texts[rule->roles] : NULL,
        .count = rule->roles_count,
    };
}

struct machine_roles
machine_way_roles(const struct machine *machine, uint32_t way)
{
    QO_PRE(way < machine->definition.edges_count);
    return roles_of_rule(&machine->definition, machine->definition.edges[way].rule);
}

/* -- Creations ------------------------------------------------------------------------------- */

uint32_t
machine_creations_count(const struct machine *machine)
{
    return machine->definition.creations_count;
}

uint16_t
machine_creation_state(const struct machine *machine, uint32_t creation)
{
    QO_PRE(creation < machine->definition.creations_count);
    return machine->definition.creations[creation].to;
}

struct machine_note
machine_creation_note(const struct machine *machine, uint32_t creation)
{
    const struct definition *definition = &machine->definition;
    QO_PRE(creation < definition->creations_count);
    return describe_rule(definition, &definition->rules[definition->creations[creation].rule],
                         creation == 0);
}

struct machine_roles
machine_creation_roles(const struct machine *machine, uint32_t creation)
{
    QO_PRE(creation < machine->definition.creations_count);
    return roles_of_rule(&machine->definition, machine->definition.creations[creation].rule);
}

bool
machine_creation_requires(const struct machine *machine, uint16_t attribute)
{
    const struct definition *definition = &machine->definition;
    bool required = machine_attribute_required(machine, attribute);
    bool always = required || definition->creations_count > 0;
    for (uint32_t i = 0; i < definition->creations_count; i++) {
        const struct definition_rule *rule = &definition->rules[definition->creations[i].rule];
        struct attribute_set sets = definition_sets(definition, rule);
        always = always && (set_contains(&rule->requires, attribute) ||
                            (required && !set_contains(&sets, attribute)));
    }
    return always;
}

bool
machine_creation_allows(const struct machine *machine, uint16_t attribute)
{
    const struct definition *definition = &machine->definition;
    bool allows =
        machine_attribute_required(machine, attribute) || definition->creations_count == 0;
    for (uint32_t i = 0; i < definition->creations_count; i++) {
        const struct definition_rule *rule = &definition->rules[definition->creations[i].rule];
        allows = allows || !rule->accepts_given || set_contains(&rule->requires, attribute) ||
                 set_contains(&rule->accepts, attribute);
    }
    return allows;
}

/* -- States ---------------------------------------------------------------------------------- */

bool
machine_state_has(const struct machine *machine, uint16_t state, uint16_t attribute)
{
    QO_PRE(state < machine->definition.states_count);
    QO_PRE(attribute < machine->definition.attributes_count);
    return set_contains(&machine->definition.states[state].has, attribute);
}

bool
machine_state_holds(const struct machine *machine, uint16_t state, uint16_t kind)
{
    QO_PRE(state < machine->definition.states_count);
    QO_PRE(kind < machine->definition.kinds_count);
    return (machine->definition.states[state].holds >> kind & 1) != 0;
}

struct machine_time
machine_timeout_text(const struct machine *machine, uint16_t state, uint32_t timeout)
{
    QO_PRE(timeout < machine_timeouts_count(machine, state));
    const struct definition_timeout *found = &machine->definition.states[state].timeouts[timeout];
    struct machine_duration after = {""};
    struct machine_time time = {.at = found->at};
    const char *sign = found->us < 0 ? " - " : found->us > 0 ? " + " : "";
    if (found->us != 0) {
        after = machine_duration_text(found->us < 0 ? -found->us : found->us);
    }
    if (found->at) {
        struct bytes name = machine_attribute_name(machine, found->attribute);
        (void)snprintf(time.text, sizeof time.text, "%.*s%s%s", BYTES_FORMAT(name), sign,
                       after.text);
    } else {
        (void)snprintf(time.text, sizeof time.text, "%s", after.text);
    }
    return time;
}

struct machine_times
machine_way_times(const struct machine *machine, uint32_t way)
{
    const struct machine_way shown = machine_way(machine, way);
    struct machine_times times = {""};
    for (uint32_t i = 0; i < machine_timeouts_count(machine, shown.from); i++) {
        if (machine_timeout(machine, shown.from, i).event == shown.event) {
            const struct machine_time time = machine_timeout_text(machine, shown.from, i);
            size_t size = strlen(times.text);
            (void)snprintf(times.text + size, sizeof times.text - size, "%s%s %s",
                           size > 0 ? ", " : "", time.at ? "at" : "after", time.text);
        }
    }
    return times;
}

/* -- Description and attributes -------------------------------------------------------------- */

struct bytes
machine_description(const struct machine *machine)
{
    return machine->definition.description;
}

uint32_t
machine_enum_count(const struct machine *machine, uint16_t attribute)
{
    QO_PRE(attribute < machine->definition.attributes_count);
    return machine->definition.attributes[attribute].values_count;
}

struct bytes
machine_enum_value(const struct machine *machine, uint16_t attribute, uint32_t value)
{
    QO_PRE(value < machine_enum_count(machine, attribute));
    return machine->definition.texts[machine->definition.attributes[attribute].values + value];
}

static struct machine_bound
bound_of(const struct definition_bound *bound)
{
    return (struct machine_bound){.given = bound->kind != BOUND_NONE,
                                  .attribute =
                                      bound->kind == BOUND_ATTRIBUTE ? bound->attribute : -1,
                                  .integer = bound->integer,
                                  .number = bound->number};
}

struct bytes
machine_attribute_money(const struct machine *machine, uint16_t attribute)
{
    QO_PRE(attribute < machine->definition.attributes_count);
    return machine->definition.attributes[attribute].money;
}

struct machine_bound
machine_attribute_min(const struct machine *machine, uint16_t attribute)
{
    QO_PRE(attribute < machine->definition.attributes_count);
    return bound_of(&machine->definition.attributes[attribute].min);
}

struct machine_bound
machine_attribute_max(const struct machine *machine, uint16_t attribute)
{
    QO_PRE(attribute < machine->definition.attributes_count);
    return bound_of(&machine->definition.attributes[attribute].max);
}

struct machine_duration
machine_duration_text(int64_t us)
{
    static const struct {
        int64_t us;
        const char *unit;
    } units[] = {{INT64_C(86400000000), "d"},
                 {INT64_C(3600000000), "h"},
                 {60000000, "m"},
                 {1000000, "s"},
                 {1000, "ms"}};
    struct machine_duration duration = {""};
    size_t i = 0;
    while (us % units[i].us != 0) {
        i++;
        QO_ASSERT(i < sizeof units / sizeof units[0]);
    }
    (void)snprintf(duration.text, sizeof duration.text, "%" PRId64 "%s", us / units[i].us,
                   units[i].unit);
    return duration;
}
