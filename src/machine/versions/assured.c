/* See assured.h, and lineage_assures() and lineage_later_writer() in machine/lineage.h. The results
 * decide whether an order migrates, so only a new level may change them. Thread: any; pure. */
#include "versions/assured.h"

#include "checks/held.h"
#include "machine/lineage.h"
#include "opened.h"

/* Repeats the compiler's analysis, on a draft with only the tables that it reads. */
struct attribute_set *
assured_solve(const struct definition *definition)
{
    struct arena arena = {0};
    struct draft draft = {
        .arena = &arena,
        .definition = *definition,
        .states = {.count = definition->states_count},
        .rules = definition->rules,
        .edges = arena_alloc(&arena, definition->edges_count * sizeof(struct draft_edge)),
        .edges_count = definition->edges_count,
        .creations = arena_alloc(&arena, definition->creations_count * sizeof(struct draft_edge)),
        .creations_count = definition->creations_count};
    for (uint32_t i = 0; i < draft.edges_count; i++) {
        const struct definition_edge *edge = &definition->edges[i];
        draft.edges[i] = (struct draft_edge){edge->event, edge->from, edge->to, edge->rule};
    }
    for (uint32_t i = 0; i < draft.creations_count; i++) {
        const struct definition_creation *creation = &definition->creations[i];
        draft.creations[i] = (struct draft_edge){.to = creation->to, .rule = creation->rule};
    }
    struct attribute_set *assured = mem_alloc(definition->states_count * sizeof *assured);
    held_prepare(&draft);
    held_solve(&draft, assured);
    arena_free(&arena);
    return assured;
}

bool
lineage_assures(const struct machine *machine, uint16_t state, uint16_t attribute)
{
    return set_contains(&machine->assured[state], attribute);
}

static bool
rule_writes(const struct definition *definition, const struct definition_rule *rule,
            uint16_t attribute)
{
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        if (definition->sets[i].attribute == attribute) {
            return true;
        }
    }
    return set_contains(&rule->requires, attribute) || set_contains(&rule->accepts, attribute);
}

int32_t
lineage_later_writer(const struct machine *machine, uint16_t state, uint16_t attribute)
{
    const struct definition *definition = &machine->definition;
    uint16_t queue[QO_STATES_MAX] = {state};
    bool queued[QO_STATES_MAX] = {false};
    queued[state] = true;
    for (uint32_t next = 0, count = 1; next < count; next++) {
        uint16_t from = queue[next];
        for (uint32_t i = machine->first_edge[from]; i < machine->first_edge[from + 1]; i++) {
            const struct definition_edge *edge = &definition->edges[i];
            if (rule_writes(definition, &definition->rules[edge->rule], attribute)) {
                return edge->event;
            }
            if (!queued[edge->to]) {
                queued[edge->to] = true;
                queue[count++] = edge->to;
            }
        }
    }
    return -1;
}
