/* Finds the resources that orders spend between two states: see machine/rules.h. The result decides
 * whether an amendment is refused, so only a new level may change it. Thread: any; pure. */
#include "machine/rules.h"
#include "opened.h"

struct arrival {
    bool is_reached;
    uint32_t spent; /* On every path that has been found. */
};

/* Returns the kinds that a transition deducts for the order's own goods, one bit for each. */
static uint32_t
spent_by(const struct definition *definition, const struct definition_edge *edge)
{
    const struct definition_rule *rule = &definition->rules[edge->rule];
    uint32_t spent = rule->spends;
    for (uint32_t i = 0; i < rule->supplies_count; i++) {
        const struct definition_supply *supply = &definition->supplies[rule->supplies + i];
        if (supply->how == MACHINE_REMOVES &&
            supply->attribute == definition->kinds[supply->kind].attribute) {
            spent |= 1U << supply->kind;
        }
    }
    return spent;
}

/* Follows each transition once. Returns whether an arrival has changed. */
static bool
follow_edges(const struct definition *definition, struct arrival *arrivals)
{
    bool has_changed = false;
    for (uint32_t i = 0; i < definition->edges_count; i++) {
        const struct definition_edge *edge = &definition->edges[i];
        struct arrival *to = &arrivals[edge->to];
        uint32_t spent = arrivals[edge->from].spent | spent_by(definition, edge);
        spent &= to->is_reached ? to->spent : spent;
        if (arrivals[edge->from].is_reached && (!to->is_reached || spent != to->spent)) {
            *to = (struct arrival){true, spent};
            has_changed = true;
        }
    }
    return has_changed;
}

uint32_t
machine_spends_between(const struct machine *machine, uint16_t from, uint16_t to, uint64_t *cost)
{
    const struct definition *definition = &machine->definition;
    struct arrival arrivals[QO_STATES_MAX] = {};
    arrivals[from].is_reached = true;
    do {
        *cost += definition->edges_count;
    } while (follow_edges(definition, arrivals));

    uint32_t spent = arrivals[to].spent;
    for (uint32_t i = 0; i < definition->edges_count; i++) {
        const struct definition_edge *edge = &definition->edges[i];
        spent |= edge->to == to ? spent_by(definition, edge) : 0;
    }
    return spent;
}
