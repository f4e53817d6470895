/* See machine/rules.h: the resources that orders hold, supply and spend. Thread: any; pure. */
#include "common/attributes.h"
#include "counts.h"
#include "machine/rules.h"
#include "names.h"
#include "opened.h"

/* Returns how many different resources an attribute refers to. Its value is the name of one
 * resource, a list of names, or a map from names to quantities. For a list, also fills `names`. */
static uint32_t
count_resources(const struct attribute *attribute, struct names *names)
{
    if (attribute->type == VALUE_LIST) {
        bool right = names_read(attribute->value, names);
        QO_ASSERT(right); /* result_check() has checked the list. */
        return names->count;
    }
    return attribute->type == VALUE_MAP ? counts_begin(attribute->value).left : 1;
}

struct growing_uses {
    struct machine_use *list;
    uint32_t count, capacity;
};

/* Finds the attribute `name` in `attributes`, and appends its resources to `uses`. */
static void
add_uses(uint16_t kind, enum machine_supply how, struct bytes attributes, struct bytes name,
         struct arena *arena, struct growing_uses *uses)
{
    struct attribute attribute;
    if (!attributes_find(attributes, name, &attribute)) {
        return;
    }
    struct names names;
    uint32_t room = uses->count + count_resources(&attribute, &names);
    struct machine_use *list = uses->list;
    if (list == NULL || room > uses->capacity) {
        uses->capacity += room;
        list = arena_alloc(arena, uses->capacity * sizeof list[0]);
        if (uses->list != NULL) {
            memcpy(list, uses->list, uses->count * sizeof list[0]);
        }
    }
    if (attribute.type == VALUE_MAP) {
        struct counts counts = counts_begin(attribute.value);
        while (counts_next(&counts)) {
            list[uses->count++] = (struct machine_use){kind, how, counts.name, counts.count};
        }
    } else if (attribute.type == VALUE_LIST) {
        for (uint32_t i = 0; i < names.count; i++) {
            list[uses->count++] = (struct machine_use){kind, how, names.sorted[i], 1};
        }
    } else {
        list[uses->count++] = (struct machine_use){kind, how, value_text(attribute.value), 1};
    }
    QO_ASSERT(uses->count == room);
    uses->list = list;
}

struct machine_uses
machine_holds(const struct machine *machine, uint16_t state, struct bytes held, struct arena *arena)
{
    const struct definition *definition = &machine->definition;
    struct growing_uses uses = {NULL, 0, 0};
    QO_PRE(state < definition->states_count);
    for (uint16_t i = 0; i < definition->kinds_count; i++) {
        if ((definition->states[state].holds >> i & 1) != 0) {
            const struct definition_kind *kind = &definition->kinds[i];
            add_uses(i, MACHINE_SUPPLIES, held, definition->attributes[kind->attribute].name, arena,
                     &uses);
        }
    }
    return (struct machine_uses){uses.list, uses.count};
}

struct machine_uses
machine_supplies(const struct machine *machine, const struct machine_step *step,
                 struct arena *arena)
{
    const struct definition *definition = &machine->definition;
    struct growing_uses uses = {NULL, 0, 0};
    if (step->rule == MACHINE_NO_RULE) {
        return (struct machine_uses){NULL, 0};
    }
    QO_PRE(step->rule < definition->rules_count);
    const struct definition_rule *rule = &definition->rules[step->rule];
    for (uint32_t i = 0; i < rule->supplies_count; i++) {
        const struct definition_supply *supply = &definition->supplies[rule->supplies + i];
        add_uses(supply->kind, supply->how, step->held,
                 definition->attributes[supply->attribute].name, arena, &uses);
    }
    return (struct machine_uses){uses.list, uses.count};
}

bool
machine_spends(const struct machine *machine, const struct machine_step *step, uint16_t kind)
{
    QO_PRE(kind < machine->definition.kinds_count);
    return step->rule != MACHINE_NO_RULE &&
           (machine->definition.rules[step->rule].spends >> kind & 1) != 0;
}

bool
machine_names_resource(const struct machine *machine, uint16_t attribute, int32_t *kind_out)
{
    const struct definition *definition = &machine->definition;
    while (++*kind_out < (int32_t)definition->kinds_count) {
        const struct definition_kind *kind = &definition->kinds[*kind_out];
        if (kind->used && kind->attribute == attribute) {
            return true;
        }
    }
    return false;
}
