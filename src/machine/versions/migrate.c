/* See lineage_migrate() in machine/lineage.h. Thread: any; pure. */
#include "common/arena.h"
#include "common/assert.h"
#include "decide/evaluate.h"
#include "machine/probe.h"
#include "versions/aliases.h"

#include <stdlib.h>

/* The charges against the budget: for passing a version, and for each byte that its steps copy. */
enum { VERSION_COST = 16, BYTE_COST = 8 };

/* Returns the list with the names of `version`, and without the attributes in `drops`. */
static struct bytes
rename_values(const struct machine *latest, const struct machine *version,
              const struct definition_mappings *drops, struct bytes list, struct arena *arena)
{
    struct attribute *items = arena_alloc(arena, (attributes_count(list) + 1U) * sizeof *items);
    struct attributes_iterator iterator = attributes_begin(list);
    uint32_t count = 0;
    while (attributes_next(&iterator, &items[count])) {
        int32_t found = lineage_find(latest, LINEAGE_ATTRIBUTE, version, items[count].name);
        if (found >= 0) {
            items[count].name = machine_attribute_name(version, (uint16_t)found);
        }
        count += definition_map(drops, items[count].name) < 0;
    }
    qsort(items, count, sizeof *items, bytes_compare_items);

    struct buf renamed = {0};
    struct attributes_builder builder = attributes_build(&renamed);
    for (uint32_t i = 0; i < count; i++) {
        attributes_append(&builder, items[i].name, items[i].type, items[i].value);
    }
    return value_finish_list(arena, &builder);
}

/* Loads the operands of an expression. They come from an older version, so their types are checked.
 */
static bool
load_operands(const struct machine *machine, struct bytes code, struct bytes list,
              const struct machine_command *command, struct attribute_values *values,
              struct machine_refusal *refusal)
{
    const struct probe_terms terms = probe_terms(code, NULL);
    command->budget->spent += list.size;
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct bytes name = machine_attribute_name(machine, i);
        struct attribute held;
        enum machine_why why = MACHINE_TYPE;
        if (!(terms.reads[i] || terms.tests[i]) || !attributes_find(list, name, &held)) {
            values->of[i] = (struct value){VALUE_NIL, BYTES_NONE};
        } else if (!terms.reads[i]) {
            values->of[i] = (struct value){held.type, held.value};
        } else if (value_fits(machine, i, &held, &why)) {
            values->of[i] = value_as_declared(machine, i, (struct value){held.type, held.value},
                                              command->arena);
        } else {
            return refuse_attribute(refusal, name, why);
        }
    }
    return true;
}

static bool
compute_value(const struct machine *machine, uint16_t attribute, struct bytes code,
              struct bytes list, const struct machine_command *command,
              struct attributes_builder *changes, struct machine_refusal *refusal)
{
    struct bytes name = machine_attribute_name(machine, attribute);
    struct attribute_values values;
    struct evaluation evaluation = {.machine = machine, .command = command, .values = &values};
    if (!load_operands(machine, code, list, command, &values, refusal)) {
        return false;
    }
    struct value value = evaluate(&evaluation, code);
    if (evaluation.failed) {
        (void)refuse_attribute(refusal, evaluation.why == MACHINE_MISSING ? evaluation.at : name,
                               evaluation.why);
        refusal->flaw = evaluation.flaw;
        refusal->item = evaluation.item;
        return false;
    }
    value_append(changes, name, value_as_declared(machine, attribute, value, command->arena));
    return true;
}

/* Applies `set`, or else `default`. As in an event, all expressions see the values from before. */
static bool
compute_values(const struct machine *machine, bool replaces, const struct machine_command *command,
               struct bytes *list, struct machine_refusal *refusal)
{
    const struct definition_migration *migration = machine->definition.migration;
    const struct bytes *codes = replaces ? migration->sets : migration->defaults;
    struct buf changes = {0};
    struct attributes_builder builder = attributes_build(&changes);
    bool is_valid = true;
    for (uint16_t i = 0; is_valid && i < machine_attribute_count(machine); i++) {
        struct attribute held;
        if (codes[i].size > 0 &&
            (replaces || !attributes_find(*list, machine_attribute_name(machine, i), &held))) {
            is_valid = compute_value(machine, i, codes[i], *list, command, &builder, refusal);
        }
    }
    if (builder.count > 0) {
        struct buf merged = {0};
        attributes_merge(&merged, *list, attributes_built(&builder));
        *list = arena_copy(command->arena, buf_bytes(&merged));
        buf_free(&merged);
    }
    buf_free(&changes);
    return is_valid;
}

static bool
apply_steps(const struct machine *machine, const struct machine_command *command,
            struct migrated_order *order, struct machine_refusal *refusal)
{
    const struct definition_migration *migration = machine->definition.migration;
    int32_t state = definition_map(&migration->states, order->state);
    if (state >= 0) {
        order->state = machine_state_name(machine, (uint16_t)state);
    }
    /* This also keeps the list below 2^16 items, since a version adds only a few. */
    command->budget->spent += BYTE_COST * order->attributes.size;
    if (command->budget->spent > command->budget->limit) {
        return false;
    }
    order->attributes =
        rename_values(machine, machine, &migration->drops, order->attributes, command->arena);
    return compute_values(machine, false, command, &order->attributes, refusal) &&
           compute_values(machine, true, command, &order->attributes, refusal);
}

bool
lineage_migrate(const struct machine *from, const struct machine *to,
                const struct machine_command *command, struct migrated_order *order_out,
                struct machine_refusal *refusal_out)
{
    static const struct definition_mappings no_drops;
    *order_out = (struct migrated_order){machine_state_name(from, command->state), command->held};
    if (machine_version(to) <= machine_version(from)) {
        int32_t state = lineage_find(from, LINEAGE_STATE, to, order_out->state);
        order_out->state = state < 0 ? order_out->state : machine_state_name(to, (uint16_t)state);
        order_out->attributes = rename_values(from, to, &no_drops, command->held, command->arena);
        return true;
    }

    uint32_t count = machine_version(to) - machine_version(from);
    const struct machine **versions =
        arena_alloc(command->arena, count * sizeof(const struct machine *));
    command->budget->spent += (uint64_t)VERSION_COST * count;
    for (uint32_t i = count; i > 0; i--, to = to->before) {
        versions[i - 1] = to;
    }
    QO_PRE(to == from);
    for (uint32_t i = 0; i < count; i++) {
        if (versions[i]->definition.migration != NULL &&
            !apply_steps(versions[i], command, order_out, refusal_out)) {
            return false;
        }
    }
    return true;
}
