/* See check.h. Thread: any. */
#include "check.h"

#include "held.h"
#include "parts.h"

/* -- Every state can be reached and left ----------------------------------------------------- */

static bool
is_reached(const struct draft *draft, const struct reach *reach, uint16_t state)
{
    bool reached =
        draft->creations_count == 0 && reach_leads(reach, draft->definition.initial, state);
    for (uint32_t i = 0; i < draft->creations_count; i++) {
        reached = reached || reach_leads(reach, draft->creations[i].to, state);
    }
    return reached;
}

/* Returns whether every state can be reached. */
static bool
check_reached(struct draft *draft, const struct reach *reach)
{
    bool all = true;
    for (uint16_t i = 0; i < draft->states.count; i++) {
        uint16_t state = draft->states.in_source[i];
        if (!is_reached(draft, reach, state)) {
            (void)DRAFT_ERROR(
                draft, draft->states.sorted[state].key,
                "state `%s` cannot be reached: add an event that leads to it, or remove it",
                CHECK_NAME(draft, states, state));
            all = false;
        }
    }
    return all;
}

static void
check_left(struct draft *draft)
{
    bool left[QO_STATES_MAX] = {false};
    for (uint32_t i = 0; i < draft->edges_count; i++) {
        const struct draft_edge *edge = &draft->edges[i];
        left[edge->from] = left[edge->from] || edge->to != edge->from;
    }
    for (uint16_t i = 0; i < draft->states.count; i++) {
        uint16_t state = draft->states.in_source[i];
        if (!left[state] && !draft->definition.states[state].final) {
            (void)DRAFT_ERROR(draft, draft->states.sorted[state].key,
                              "no event leaves state `%s`: add one that leads to another state, or "
                              "write `final: true`",
                              CHECK_NAME(draft, states, state));
        }
    }
}

/* -- Cycles ---------------------------------------------------------------------------------- */

/* Reports cycles of states if the definition forbids them. An edge is an event that leads from one
 * state to one state. The edges are added to an empty graph one by one, as they appear in the YAML.
 * An edge closes a cycle if earlier edges lead from its `to` back to its `from`. */
static void
check_acyclic(struct draft *draft)
{
    if (!draft->definition.acyclic) {
        return;
    }
    struct reach *reach = reach_make(draft->arena, draft->states.count);
    for (uint32_t e = 0; e < draft->edges_count; e++) {
        const struct draft_edge *edge = &draft->edges[e];
        if (edge->from == edge->to) {
            continue; /* The event does not leave the state, so it closes no cycle. */
        }
        if (reach_leads(reach, edge->to, edge->from)) {
            (void)DRAFT_ERROR(draft, draft->entries[edge->rule].words[ENTRY_TO].value,
                              "event `%s` from `%s` to `%s` closes a cycle, and `acyclic` is true: "
                              "remove an event of the cycle",
                              CHECK_NAME(draft, events, edge->event),
                              CHECK_NAME(draft, states, edge->from),
                              CHECK_NAME(draft, states, edge->to));
            continue; /* The edge is not added, so that the next error is about another cycle. */
        }
        reach_add(reach, edge->from, edge->to);
    }
}

/* -- `has` ----------------------------------------------------------------------------------- */

static bool
may_start_without(const struct draft *draft, uint16_t state, uint16_t attribute)
{
    const struct attribute_set required = held_required(draft);
    bool may_start = draft->creations_count == 0 && state == draft->definition.initial &&
                     !set_contains(&required, attribute);
    for (uint32_t i = 0; !may_start && i < draft->creations_count; i++) {
        struct attribute_set after = held_after(draft, draft->creations[i].rule, required);
        may_start = draft->creations[i].to == state && !set_contains(&after, attribute);
    }
    return may_start;
}

static bool
sets_attribute(const struct draft *draft, uint32_t entry, uint16_t attribute)
{
    const struct definition_rule *rule = &draft->rules[entry];
    bool sets = false;
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        sets = sets || draft->definition.sets[i].attribute == attribute;
    }
    return sets;
}

/* Called if `state` lists `attribute` under `has`, but an order can be in the state without it.
 * Adds an error that names the creation or the event by which this can happen. */
static void
report_missing_attribute(struct draft *draft, uint16_t state, uint16_t attribute,
                         const struct node *item, const struct attribute_set *held)
{
    bool may_start = may_start_without(draft, state, attribute);
    for (uint32_t i = 0; !may_start && i < draft->edges_count; i++) {
        const struct draft_edge *edge = &draft->edges[i];
        if (edge->to != state) {
            continue;
        }
        struct attribute_set after =
            held_after(draft, edge->rule,
                       set_union(held[edge->from], draft->definition.states[edge->from].has));
        if (!set_contains(&after, attribute)) {
            (void)DRAFT_ERROR(draft, item, "event `%s` from `%s` may lead here without `%s`: %s",
                              CHECK_NAME(draft, events, edge->event),
                              CHECK_NAME(draft, states, edge->from),
                              CHECK_NAME(draft, attributes, attribute),
                              sets_attribute(draft, edge->rule, attribute)
                                  ? "its expression under `set` may have no value; use one that "
                                    "always has a value"
                                  : "set or require it in that event or an earlier one");
            return;
        }
    }
    (void)DRAFT_ERROR(draft, item,
                      "an order may start here without `%s`: set it in `create`, or declare it "
                      "with `required: true`",
                      CHECK_NAME(draft, attributes, attribute));
}

static bool
is_has_violated(const struct draft *draft, const struct attribute_set *held)
{
    bool is_violated = false;
    for (uint16_t i = 0; i < draft->states.count; i++) {
        struct attribute_set missing = set_without(draft->definition.states[i].has, held[i]);
        is_violated = is_violated || !set_empty(&missing);
    }
    return is_violated;
}

/* Reports only the first state on each path whose `has` is violated. An error for a later state
 * would blame an event that merely keeps the attributes, and its advice would be harmful. */
static void
report_violated_has(struct draft *draft)
{
    struct attribute_set held[QO_STATES_MAX];
    held_solve_trusting_has(draft, held);
    for (uint16_t i = 0; i < draft->states.count; i++) {
        uint16_t state = draft->states.in_source[i];
        const struct node *has = draft->state_nodes[state].has;
        const struct node *item = has == NULL ? NULL : has->first;
        for (; item != NULL; item = item->next) {
            int32_t attribute = draft_find(&draft->attributes, item->text);
            QO_ASSERT(attribute >= 0);
            if (!set_contains(&held[state], (uint16_t)attribute) &&
                !findings_omits_error(draft->findings, item->at)) {
                report_missing_attribute(draft, state, (uint16_t)attribute, item, held);
            }
        }
    }
}

/* -- The whole ------------------------------------------------------------------------------- */

void
draft_check(struct draft *draft)
{
    if (draft->edges_unknown) {
        return;
    }
    struct reach *reach = reach_make(draft->arena, draft->states.count);
    for (uint32_t i = 0; i < draft->edges_count; i++) {
        reach_add(reach, draft->edges[i].from, draft->edges[i].to);
    }
    held_prepare(draft);
    check_timeouts(draft);
    bool all_reached = check_reached(draft, reach);
    check_left(draft);
    check_acyclic(draft);
    if (draft->sets_unknown) {
        return;
    }
    struct attribute_set held[QO_STATES_MAX];
    held_solve(draft, held);
    if (is_has_violated(draft, held)) {
        report_violated_has(draft);
    }
    if (all_reached) { /* For unreachable states, `held` has no meaning. */
        check_events(draft, held);
    }
    /* After an error, many warnings would merely be its consequences. */
    if (draft->findings->errors_count == 0) {
        check_owners(draft);
        warn_of_all(draft, held, reach);
    }
}
