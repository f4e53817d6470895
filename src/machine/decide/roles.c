/* See roles.h. Thread: any; pure. */
#include "roles.h"

#include "common/attributes.h"
#include "opened.h"
#include "value.h"

/* Reports whether two sorted lists have a name in common. */
static bool
lists_meet(const struct bytes *a, uint32_t a_count, const struct bytes *b, uint32_t b_count)
{
    uint32_t i = 0, j = 0;
    while (i < a_count && j < b_count) {
        int order = bytes_compare(a[i], b[j]);
        if (order == 0) {
            return true;
        }
        i += order < 0;
        j += order > 0;
    }
    return false;
}

static bool
has_role(const struct definition *definition, const struct definition_rule *rule,
         const struct machine_sender *sender)
{
    return !rule->roles_given ? !sender->is_owner
                              : lists_meet(&definition->texts[rule->roles], rule->roles_count,
                                           sender->roles, sender->roles_count);
}

bool
roles_admit_sender(const struct definition *definition, const struct definition_rule *rule,
                   const struct machine_sender *sender, struct machine_refusal *refusal)
{
    if (has_role(definition, rule, sender)) {
        return true;
    }
    *refusal = (struct machine_refusal){
        .error = QO_FORBIDDEN,
        .roles = rule->roles_count > 0 ? &definition->texts[rule->roles] : NULL,
        .roles_count = rule->roles_count};
    return false;
}

bool
machine_event_admits(const struct machine *machine, struct bytes state, uint16_t event,
                     const struct machine_sender *sender, struct machine_refusal *refusal)
{
    const struct definition *definition = &machine->definition;
    int32_t from = machine_state_find(machine, state);
    const struct machine_command command = {.sender = sender};
    bool leads = from >= 0 && machine_accepts(machine, (uint16_t)from, event);
    for (uint32_t i = 0; i < definition->edges_count; i++) {
        const struct definition_edge *edge = &definition->edges[i];
        if (edge->event == event && (!leads || edge->from == from) &&
            roles_admit(definition, &definition->rules[edge->rule], &command, refusal)) {
            return true;
        }
    }
    return false;
}

bool
roles_admit_owner(const struct machine *machine, const struct definition_edge *edges,
                  const struct machine_command *command, struct machine_refusal *refusal)
{
    const struct definition *definition = &machine->definition;
    const struct definition_edge *end = definition->edges + definition->edges_count;
    struct attribute_set accepted = {{0, 0}}, targets = {{0, 0}};
    bool has_entry = false;
    for (const struct definition_edge *edge = edges;
         edge < end && edge->from == edges->from && edge->event == edges->event; edge++) {
        const struct definition_rule *rule = &definition->rules[edge->rule];
        if (roles_admit_sender(definition, rule, command->sender, refusal)) {
            struct attribute_set sent = set_union(rule->requires, rule->accepts);
            struct attribute_set safe = set_without(sent, definition_targets(definition, rule));
            has_entry = true;
            accepted = set_union(accepted, safe);
            targets = set_union(targets, set_without(sent, safe));
        }
    }
    accepted = set_without(accepted, targets);
    struct attributes_iterator iterator = attributes_begin(command->brought);
    struct attribute brought;
    while (has_entry && attributes_next(&iterator, &brought)) {
        int32_t index = machine_attribute_find(machine, brought.name);
        if (index < 0 || !set_contains(&accepted, (uint16_t)index)) {
            return refuse_attribute(refusal, brought.name, MACHINE_NOT_ACCEPTED);
        }
    }
    return has_entry;
}
