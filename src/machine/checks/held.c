/* Computes which attributes an order has in each state; see held.h. Thread: any; pure. */
#include "held.h"

#include "language/code.h"

/* Sorts the edges by the state that they leave. An edge is an event that leads from one state to
 * one state. */
static void
sort_edges_by_state(struct draft *draft)
{
    uint32_t next[QO_STATES_MAX + 1] = {0};
    for (uint32_t i = 0; i < draft->edges_count; i++) {
        next[draft->edges[i].from + 1]++;
    }
    for (uint16_t i = 0; i < draft->states.count; i++) {
        next[i + 1] += next[i];
    }
    draft->first_edge = arena_zalloc(draft->arena, sizeof next);
    memcpy(draft->first_edge, next, sizeof next);
    draft->edges_by_state =
        arena_zalloc(draft->arena, draft->edges_count * sizeof draft->edges_by_state[0]);
    for (uint32_t i = 0; i < draft->edges_count; i++) {
        draft->edges_by_state[next[draft->edges[i].from]++] = &draft->edges[i];
    }
}

void
held_prepare(struct draft *draft)
{
    const struct definition *definition = &draft->definition;
    draft->set_needs =
        arena_zalloc(draft->arena, definition->sets_count * sizeof draft->set_needs[0]);
    for (uint32_t i = 0; i < definition->sets_count; i++) {
        draft->set_needs[i] = code_needs(definition, definition->sets[i].value);
    }
    sort_edges_by_state(draft);
}

struct attribute_set
held_required(const struct draft *draft)
{
    struct attribute_set required = {{0, 0}};
    for (uint16_t i = 0; i < draft->definition.attributes_count; i++) {
        if (draft->definition.attributes[i].required) {
            set_add(&required, i);
        }
    }
    return required;
}

/* Returns the attributes with the ids of the orders that the rule creates. (A rule is the
 * conditions and actions of one transition or creation.) These attributes are always present after
 * the rule: if one is absent, the cluster makes an id and stores it there. */
static struct attribute_set
ids_of_new_orders(const struct definition *definition, const struct definition_rule *rule)
{
    struct attribute_set ids = {{0, 0}};
    for (uint32_t i = rule->effects; i < rule->effects + rule->effects_count; i++) {
        if (definition->effects[i].creates) {
            set_add(&ids, definition->effects[i].attribute);
        }
    }
    return ids;
}

struct attribute_set
held_after(const struct draft *draft, uint32_t entry, struct attribute_set before)
{
    const struct definition *definition = &draft->definition;
    const struct definition_rule *rule = &draft->rules[entry];
    struct attribute_set seen = set_union(before, rule->requires), after = seen;
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        const struct definition_set *set = &definition->sets[i];
        if (definition->attributes[set->attribute].required ||
            (code_needs_are_met(&draft->set_needs[i], seen) && !code_is_nil(set->value))) {
            set_add(&after, set->attribute);
        } else {
            set_remove(&after, set->attribute);
        }
    }
    return set_union(after, ids_of_new_orders(definition, rule));
}

/* -- Following all edges --------------------------------------------------------------------- */

/* Follows an edge: updates the attribute set of its `to` state from the set of its `from` state.
 * Returns whether the set of `to` has changed. */
typedef bool (*follow_fn)(const struct draft *draft, const struct draft_edge *edge,
                          struct attribute_set *sets);

/* Follows edges until no set changes. The edges out of a state are followed again only if its set
 * has changed. That saves time if many rounds are needed, as with a long cycle of states whose
 * events compute attributes from each other with `set`. */
static void
follow_edges(const struct draft *draft, struct attribute_set *sets, follow_fn follow)
{
    uint16_t queue[QO_STATES_MAX];
    bool queued[QO_STATES_MAX];
    uint32_t first = 0, count = draft->states.count;
    QO_PRE(draft->first_edge != NULL); /* held_prepare() was called. */
    for (uint16_t i = 0; i < draft->states.count; i++) {
        queue[i] = i;
        queued[i] = true;
    }
    while (count > 0) {
        uint16_t state = queue[first];
        first = (first + 1) % QO_STATES_MAX;
        count--;
        queued[state] = false;
        for (uint32_t i = draft->first_edge[state]; i < draft->first_edge[state + 1]; i++) {
            const struct draft_edge *edge = draft->edges_by_state[i];
            if (follow(draft, edge, sets) && !queued[edge->to]) {
                queue[(first + count) % QO_STATES_MAX] = edge->to;
                count++;
                QO_ASSERT(count <= draft->states.count); /* Each state is queued at most once. */
                queued[edge->to] = true;
            }
        }
    }
}

/* -- Attributes that every order has --------------------------------------------------------- */

/* Removes from `held` all attributes that are not in `provided`. Returns whether it removed any. */
static bool
remove_others(struct attribute_set *held, struct attribute_set provided)
{
    struct attribute_set lost = set_without(*held, provided);
    *held = set_without(*held, lost);
    return !set_empty(&lost);
}

static bool
follow_held(const struct draft *draft, const struct draft_edge *edge, struct attribute_set *held)
{
    return remove_others(&held[edge->to], held_after(draft, edge->rule, held[edge->from]));
}

static bool
follow_trusting_has(const struct draft *draft, const struct draft_edge *edge,
                    struct attribute_set *held)
{
    struct attribute_set before =
        set_union(held[edge->from], draft->definition.states[edge->from].has);
    return remove_others(&held[edge->to], held_after(draft, edge->rule, before));
}

/* follow_edges() terminates, because every change removes an attribute from a set. */
static void
solve_from_creations(const struct draft *draft, struct attribute_set *held, follow_fn follow)
{
    struct attribute_set required = held_required(draft);
    for (uint16_t i = 0; i < draft->states.count; i++) {
        held[i] = (struct attribute_set){{UINT64_MAX, UINT64_MAX}};
    }
    if (draft->creations_count == 0) {
        held[draft->definition.initial] = required;
    }
    for (uint32_t i = 0; i < draft->creations_count; i++) {
        const struct draft_edge *creation = &draft->creations[i];
        (void)remove_others(&held[creation->to], held_after(draft, creation->rule, required));
    }
    follow_edges(draft, held, follow);
}

void
held_solve(const struct draft *draft, struct attribute_set *held)
{
    solve_from_creations(draft, held, follow_held);
}

void
held_solve_trusting_has(const struct draft *draft, struct attribute_set *held)
{
    solve_from_creations(draft, held, follow_trusting_has);
}

/* -- Attributes that no order has lost ------------------------------------------------------- */

/* Like follow_held(), but assumes that the command sends nil for every optional attribute that the
 * event accepts, and so removes it. The attributes that the next state lists under `has` remain:
 * without them, the event is refused. */
static bool
follow_kept(const struct draft *draft, const struct draft_edge *edge, struct attribute_set *kept)
{
    const struct definition *definition = &draft->definition;
    struct attribute_set before = kept[edge->from];
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        const struct definition_attribute *attribute = &definition->attributes[i];
        if (!attribute->required && !attribute->immutable &&
            set_contains(&draft->rules[edge->rule].accepts, i)) {
            set_remove(&before, i);
        }
    }
    return remove_others(&kept[edge->to], set_union(held_after(draft, edge->rule, before),
                                                    definition->states[edge->to].has));
}

void
held_solve_kept(const struct draft *draft, struct attribute_set *held)
{
    follow_edges(draft, held, follow_kept);
}

/* -- Attributes that some order may have ----------------------------------------------------- */

/* Like held_after(), but returns the attributes that an order may have, not those that it is sure
 * to have. `before` has the attributes that the order may have before the event. */
static struct attribute_set
possible_after(const struct draft *draft, uint32_t entry, struct attribute_set before)
{
    const struct definition *definition = &draft->definition;
    const struct definition_rule *rule = &draft->rules[entry];
    struct attribute_set after = set_union(before, set_union(rule->requires, rule->accepts));
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        const struct definition_set *set = &definition->sets[i];
        if (code_is_nil(set->value)) {
            set_remove(&after, set->attribute);
        } else {
            set_add(&after, set->attribute);
        }
    }
    return set_union(after, ids_of_new_orders(definition, rule));
}

static bool
add_others(struct attribute_set *possible, struct attribute_set brought)
{
    struct attribute_set more = set_without(brought, *possible);
    *possible = set_union(*possible, more);
    return !set_empty(&more);
}

static bool
follow_possible(const struct draft *draft, const struct draft_edge *edge,
                struct attribute_set *possible)
{
    return add_others(&possible[edge->to], possible_after(draft, edge->rule, possible[edge->from]));
}

/* follow_edges() terminates, because every change adds an attribute to a set. */
void
held_solve_possible(const struct draft *draft, struct attribute_set *possible)
{
    struct attribute_set all = {{UINT64_MAX, UINT64_MAX}};
    memset(possible, 0, draft->states.count * sizeof possible[0]);
    if (draft->creations_count == 0) {
        possible[draft->definition.initial] = all;
    }
    for (uint32_t i = 0; i < draft->creations_count; i++) {
        const struct draft_edge *creation = &draft->creations[i];
        struct attribute_set brought =
            draft->rules[creation->rule].accepts_given ? held_required(draft) : all;
        (void)add_others(&possible[creation->to], possible_after(draft, creation->rule, brought));
    }
    follow_edges(draft, possible, follow_possible);
}
