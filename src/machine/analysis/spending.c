/* Finds the resources that orders spend between two states: see machine/rules.h. The result decides
 * whether an amendment is refused, so only a new level may change it. Thread: any; pure. */
#include "machine/rules.h"
#include "opened.h"

struct arrival {
    bool is_reached;
    uint32_t spent; /* On every path that has been found. */
};

/* Follows each transition once. Returns whether an arrival has changed. */
static bool
follow_edges(const struct definition *definition, struct arrival *arrivals)
{
    bool has_changed = false;
    for (uint32_t i = 0; i < definition->edges_count; i++) {
        const struct definition_edge *edge = &definition->edges[i];
        struct arrival *to = &arrivals[edge->to];
        uint32_t spent = arrivals[edge->from].spent | definition->rules[edge->rule].spends;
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
        spent |= edge->to == to ? definition->rules[edge->rule].spends : 0;
    }
    return spent;
}
