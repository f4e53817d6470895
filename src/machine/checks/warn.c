/* See parts.h: calls all functions that add warnings, and warns about timeouts without effect.
 * Thread: any. */
#include "held.h"
#include "parts.h"

/* Warns if a timeout triggers this edge (a transition), and the transition may be refused because
 * the next state needs an attribute that an earlier command has removed. kept[s] is the set of
 * attributes that every order in state s still has. */
static void
warn_of_timeout(struct draft *draft, const struct draft_edge *edge,
                const struct attribute_set *kept)
{
    const struct definition_state *from = &draft->definition.states[edge->from];
    if (!state_sends_event(from, edge->event)) {
        return;
    }
    struct attribute_set lost = set_without(draft->definition.states[edge->to].has,
                                            held_after(draft, edge->rule, kept[edge->from]));
    for (uint16_t i = 0; i < draft->attributes.count; i++) {
        if (set_contains(&lost, i)) {
            DRAFT_HARM(draft, draft->state_nodes[edge->from].timeout_events[0], MACHINE_STUCK,
                       "this timeout has no effect on an order that has lost `%s`, which "
                       "`%s` must have: add it to `has` of `%s`",
                       CHECK_NAME(draft, attributes, i), CHECK_NAME(draft, states, edge->to),
                       CHECK_NAME(draft, states, edge->from));
        }
    }
}

void
warn_of_all(struct draft *draft, struct attribute_set *held, const struct reach *reach)
{
    warn_of_events(draft, held, reach);
    warn_of_rules(draft, held);
    warn_of_values(draft);
    warn_of_totals(draft);
    if (draft->definition.rules_used) {
        /* If the definition uses rules (definition_uses_rules()), check_timeouts() reports a
         * timeout that may be refused as an error, so no warning is needed. */
        return;
    }
    held_solve_kept(draft, held);
    for (uint32_t i = 0; i < draft->edges_count; i++) {
        warn_of_timeout(draft, &draft->edges[i], held);
    }
}
