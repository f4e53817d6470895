/*
 * See parts.h: rejects definitions in which a timeout may be refused. Thread: any.
 *
 * When a timeout sends its event, there is no client that could add a missing attribute or repeat a
 * refused event. In the definition, an event has one or more entries: maps with `from`, `to` and
 * other keywords. Each entry that a timeout can use must lead to another state and require no
 * attributes. Under `timeouts`, it may also stay in the state, without `restart`. If the definition
 * uses conditions, `set`, resources or the like (definition_uses_rules()), the entry must also do
 * nothing else that could be refused.
 */
#include "held.h"
#include "language/code.h"
#include "parts.h"

/* One entry of the event that a state's timeout sends. */
struct timeout_entry {
    struct draft *draft;
    const struct draft_edge *edge;
    const struct definition_state *from, *to;
    const struct definition_rule *rule;
    const struct pair *words;
    const struct node *event;      /* The value of `event` under `timeout`. */
    struct attribute_set possible; /* The attributes that an order in the state may have. */
};

#define FROM(entry) CHECK_NAME((entry)->draft, states, (entry)->edge->from)
#define TO(entry) CHECK_NAME((entry)->draft, states, (entry)->edge->to)

/* -- `set` ----------------------------------------------------------------------------------- */

static bool
is_bound_by(const struct definition_attribute *attribute, uint16_t other)
{
    return (attribute->min.kind == BOUND_ATTRIBUTE && attribute->min.attribute == other) ||
           (attribute->max.kind == BOUND_ATTRIBUTE && attribute->max.attribute == other);
}

/* Returns why a new value of the attribute can conflict with another order, as a phrase for an
 * error message. Returns NULL if no conflict is possible. */
static const char *
conflict_with_others(const struct definition *definition, uint16_t attribute)
{
    if (definition->attributes[attribute].unique) {
        return "is `unique`";
    }
    for (uint16_t i = 0; i < definition->kinds_count; i++) {
        if (definition->kinds[i].used && definition->kinds[i].attribute == attribute) {
            return "is used under `resources`";
        }
    }
    return NULL;
}

/* Whether the new value of an indexed list may have too many items, or items that are not
 * strings. */
static bool
may_overfill(const struct definition *definition, const struct definition_set *set)
{
    int32_t source = code_first_attribute(definition, set->value);
    return source >= 0 && (!definition->attributes[source].indexed ||
                           code_has_trait(definition, set->value, CODE_APPENDS));
}

/* Returns why setting the attribute may be refused, or NULL if that is impossible. */
static const char *
conflict_of_set(const struct timeout_entry *entry, const struct definition_set *set)
{
    const struct definition *definition = &entry->draft->definition;
    const struct definition_attribute *attribute = &definition->attributes[set->attribute];
    const char *with_others = conflict_with_others(definition, set->attribute);
    if (attribute->min.kind != BOUND_NONE || attribute->max.kind != BOUND_NONE) {
        return "has `min` or `max`";
    }
    if (with_others != NULL) {
        return with_others;
    }
    if (attribute->immutable && set_contains(&entry->possible, set->attribute)) {
        return "is `immutable` and may be set already";
    }
    if (code_has_trait(definition, set->value, CODE_SUBTRACTS_COUNTS)) {
        return "may fall below 0";
    }
    if (code_has_trait(definition, set->value, CODE_DIVIDES_BY_VARIABLE)) {
        return "divides by a value that is not a constant and may be zero";
    }
    if (code_has_trait(definition, set->value, CODE_MULTIPLIES_AMOUNTS)) {
        return "needs an amount for each name";
    }
    if (code_has_trait(definition, set->value, CODE_COMPUTES_LINES)) {
        return "computes amounts that may be out of range";
    }
    if (attribute->type == MACHINE_LIST && attribute->indexed && may_overfill(definition, set)) {
        return "is `indexed` and holds only 64 strings";
    }
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        if (is_bound_by(&definition->attributes[i], set->attribute)) {
            return "is the `min` or `max` of another attribute";
        }
    }
    return NULL;
}

static void
check_sets(const struct timeout_entry *entry)
{
    struct draft *draft = entry->draft;
    const struct definition *definition = &draft->definition;
    struct attribute_set present = set_union(entry->from->has, held_required(draft));
    for (uint32_t i = 0; i < entry->rule->sets_count; i++) {
        const struct definition_set *set = &definition->sets[entry->rule->sets + i];
        const char *conflict = conflict_of_set(entry, set);
        bool has_value = code_needs_are_met(&draft->set_needs[entry->rule->sets + i], present);
        if (conflict != NULL && !code_is_nil(set->value)) {
            (void)DRAFT_ERROR(
                draft, check_key_of_set(draft, entry->edge->rule, set->attribute),
                "the timeout of `%s` may be refused: it sets `%s`, which %s; set that "
                "in another event",
                FROM(entry), CHECK_NAME(draft, attributes, set->attribute), conflict);
        } else if (!has_value && definition->attributes[set->attribute].required) {
            (void)DRAFT_ERROR(
                draft, check_key_of_set(draft, entry->edge->rule, set->attribute),
                "the timeout of `%s` may be refused: `%s` is required, and this value "
                "may be absent; add the attributes that it uses to `has` of `%s`",
                FROM(entry), CHECK_NAME(draft, attributes, set->attribute), FROM(entry));
        }
    }
}

/* -- The next state -------------------------------------------------------------------------- */

static void
check_next_state(const struct timeout_entry *entry)
{
    struct draft *draft = entry->draft;
    struct attribute_set present = set_union(entry->from->has, held_required(draft));
    struct attribute_set missing =
        set_without(entry->to->has, held_after(draft, entry->edge->rule, present));
    uint32_t more = entry->to->holds & ~entry->from->holds;
    for (uint16_t i = 0; i < draft->attributes.count; i++) {
        if (set_contains(&missing, i)) {
            (void)DRAFT_ERROR(draft, entry->event,
                              "this timeout may be refused: `%s` must have `%s`; set it in event "
                              "`%s`, or add it to `has` of `%s`",
                              TO(entry), CHECK_NAME(draft, attributes, i),
                              CHECK_NAME(draft, events, entry->edge->event), FROM(entry));
        }
    }
    for (uint16_t i = 0; i < draft->kinds.count; i++) {
        if ((more >> i & 1) != 0) {
            (void)DRAFT_ERROR(
                draft, entry->event,
                "this timeout may be refused: `%s` holds `%s`, which another order may "
                "use by then; let `%s` hold it too",
                TO(entry), CHECK_NAME(draft, kinds, i), FROM(entry));
        }
    }
}

static void
check_removes(const struct timeout_entry *entry)
{
    if (entry->words[ENTRY_REMOVES].key != NULL) {
        (void)DRAFT_ERROR(entry->draft, entry->words[ENTRY_REMOVES].key,
                          "the timeout of `%s` may be refused: the capacity may be too low for "
                          "`removes`; remove it in another event",
                          FROM(entry));
    }
}

static void
check_condition(const struct timeout_entry *entry)
{
    static const struct {
        enum code_trait trait;
        const char *why;
    } risks[] = {
        {CODE_SUBTRACTS_COUNTS, "the difference of these counts may be below 0; compare the counts "
                                "without a minus"},
        {CODE_DIVIDES_BY_VARIABLE, "this may divide by zero; divide only by a constant"},
        {CODE_MULTIPLIES_AMOUNTS, "a name may have no amount; multiply the counts by the amounts "
                                  "in another event"},
        {CODE_COMPUTES_LINES, "an amount may be out of range; compute it in another event"},
    };
    for (size_t i = 0; i < sizeof risks / sizeof risks[0]; i++) {
        if (code_has_trait(&entry->draft->definition, entry->rule->when, risks[i].trait)) {
            (void)DRAFT_ERROR(entry->draft, entry->words[ENTRY_WHEN].value,
                              "the timeout of `%s` may be refused: %s", FROM(entry), risks[i].why);
        }
    }
}

/* -- `then` ---------------------------------------------------------------------------------- */

/* Returns whether the attribute may be absent when the effects of the entry are collected. Call it
 * only for an attribute for which conflict_with_others() returns a reason. */
static bool
may_be_absent(const struct timeout_entry *entry, uint16_t attribute)
{
    const struct definition *definition = &entry->draft->definition;
    struct attribute_set sets = definition_sets(definition, entry->rule);
    /* If the entry sets the attribute, the value must be nil, because check_sets() rejects any
     * other value for an attribute that can conflict with another order. */
    return set_contains(&sets, attribute) || (!definition->attributes[attribute].required &&
                                              !set_contains(&entry->from->has, attribute));
}

/* Checks an effect that creates an order. The effect names an attribute for the id of the new
 * order. If this attribute is absent, the cluster generates an id and stores it there. The effect
 * is rejected if storing the id could fail because of a conflict with another order. */
static void
check_new_id(const struct timeout_entry *entry, const struct definition_effect *effect,
             const struct node *item)
{
    const char *conflict = conflict_with_others(&entry->draft->definition, effect->attribute);
    if (effect->creates && conflict != NULL && may_be_absent(entry, effect->attribute)) {
        (void)DRAFT_ERROR(
            entry->draft, item,
            "the timeout of `%s` may be refused: it stores the id of the new order in "
            "`%s`, which %s; use another attribute",
            FROM(entry), CHECK_NAME(entry->draft, attributes, effect->attribute), conflict);
    }
}

static void
check_effects(const struct timeout_entry *entry)
{
    const struct definition *definition = &entry->draft->definition;
    const struct node *item =
        entry->rule->effects_count == 0 ? NULL : entry->words[ENTRY_THEN].value->first;
    for (uint32_t i = 0; item != NULL && i < entry->rule->effects_count; i++, item = item->next) {
        const struct definition_effect *effect = &definition->effects[entry->rule->effects + i];
        check_new_id(entry, effect, item);
        if (!effect->optional) {
            (void)DRAFT_ERROR(
                entry->draft, item,
                "the timeout of `%s` may be refused: the other order may refuse this; "
                "add `optional: true`",
                FROM(entry));
        }
    }
}

/* -- All timeouts ---------------------------------------------------------------------------- */

/* Returns false if the entry requires attributes, or stays in the state although it must not. */
static bool
check_entry(const struct timeout_entry *entry)
{
    struct draft *draft = entry->draft;
    if (!set_empty(&entry->rule->requires)) {
        return DRAFT_ERROR(draft, entry->event,
                           "event `%s` requires attributes in `%s`, and a timeout sends none: use "
                           "another event",
                           CHECK_NAME(draft, events, entry->edge->event), FROM(entry));
    }
    if (entry->from->lists_timeouts && entry->rule->restart) {
        return DRAFT_ERROR(draft, entry->words[ENTRY_RESTART].key,
                           "event `%s` is sent by a timeout of `%s`, so it cannot have `restart`: "
                           "remove it, and list the event again with a later time",
                           CHECK_NAME(draft, events, entry->edge->event), FROM(entry));
    }
    if (entry->edge->to == entry->edge->from && !entry->from->lists_timeouts) {
        return DRAFT_ERROR(draft, entry->event,
                           "event `%s` does not leave `%s`: a timeout must lead to another state, "
                           "unless it is in a list under `timeouts`",
                           CHECK_NAME(draft, events, entry->edge->event), FROM(entry));
    }
    if (draft->definition.rules_used) {
        check_condition(entry);
        check_sets(entry);
        check_next_state(entry);
        check_removes(entry);
        check_effects(entry);
    }
    return true;
}

static void
check_timeout(struct draft *draft, uint16_t index, uint8_t timeout,
              const struct attribute_set *possible)
{
    const struct definition_state *state = &draft->definition.states[index];
    const struct draft_state *nodes = &draft->state_nodes[index];
    struct timeout_entry entry = {.draft = draft,
                                  .from = state,
                                  .event = nodes->timeout_events[timeout],
                                  .possible = possible[index]};
    if (state->final) {
        (void)DRAFT_ERROR(draft, nodes->timeout_key,
                          "`%s` is final and cannot have a timeout: remove one of the two",
                          CHECK_NAME(draft, states, index));
        return;
    }
    uint16_t event = state->timeouts[timeout].event;
    bool valid = true;
    for (uint32_t i = 0; valid && i < draft->edges_count; i++) {
        const struct draft_edge *edge = &draft->edges[i];
        if (edge->from == index && edge->event == event) {
            entry.edge = edge;
            entry.to = &draft->definition.states[edge->to];
            entry.rule = &draft->rules[edge->rule];
            entry.words = draft->entries[edge->rule].words;
            valid = check_entry(&entry);
        }
    }
    if (entry.edge == NULL && state->lists_timeouts) {
        (void)DRAFT_ERROR(draft, entry.event,
                          "`%s` does not accept event `%s`: add the state to "
                          "its `from`",
                          CHECK_NAME(draft, states, index), CHECK_NAME(draft, events, event));
    } else if (entry.edge == NULL) {
        (void)DRAFT_ERROR(draft, nodes->timeout_events[timeout],
                          "event `%s` does not leave `%s`: a timeout must lead to another state",
                          CHECK_NAME(draft, events, event), CHECK_NAME(draft, states, index));
    } else if (valid && entry.words[ENTRY_WHEN].key != NULL) {
        (void)DRAFT_ERROR(
            draft, entry.words[ENTRY_WHEN].value,
            "the timeout of `%s` may be refused: it is possible that no condition holds; "
            "remove `when` from the last entry",
            CHECK_NAME(draft, states, index));
    }
}

void
check_timeouts(struct draft *draft)
{
    struct attribute_set possible[QO_STATES_MAX];
    held_solve_possible(draft, possible);
    for (uint16_t i = 0; i < draft->states.count; i++) {
        uint16_t state = draft->states.in_source[i];
        for (uint8_t t = 0; t < draft->definition.states[state].timeouts_count; t++) {
            check_timeout(draft, state, t, possible);
        }
    }
}
