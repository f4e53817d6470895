/*
 * See parts.h: reports events that can never happen, or only once. Thread: any.
 *
 * An immutable attribute can be set only once. As soon as an order has it, an event that requires
 * the client to send this attribute can no longer happen. An event that changes the attribute with
 * `set` is refused, unless the new value is the same.
 */
#include "parts.h"

/* Returns an immutable attribute that is in both sets, or -1. */
static int32_t
find_immutable(const struct draft *draft, const struct attribute_set *one,
               const struct attribute_set *other)
{
    for (uint16_t i = 0; i < draft->attributes.count; i++) {
        if (draft->definition.attributes[i].immutable && set_contains(one, i) &&
            set_contains(other, i)) {
            return i;
        }
    }
    return -1;
}

/* An event that can never happen is an error only if the definition uses the newer features that
 * definition_uses_rules() lists. Other definitions get a warning, because earlier releases accepted
 * them and they must remain valid. */
void
check_events(struct draft *draft, const struct attribute_set *held)
{
    static const char why[] = "event `%s` can never happen in `%s`: it requires `%s`, which is "
                              "immutable and always set by then";
    for (uint32_t i = 0; i < draft->edges_count; i++) {
        const struct draft_edge *edge = &draft->edges[i];
        int32_t found =
            find_immutable(draft, &draft->rules[edge->rule].requires, &held[edge->from]);
        if (found < 0) {
            continue;
        }
        const struct node *blamed = draft->entries[edge->rule].words[ENTRY_REQUIRES].key;
        struct quoted event = findings_quote(draft->events.sorted[edge->event].name);
        struct quoted from = findings_quote(draft->states.sorted[edge->from].name);
        struct quoted name = findings_quote(draft->attributes.sorted[found].name);
        if (draft->definition.rules_used) {
            (void)DRAFT_ERROR(draft, blamed, why, event.text, from.text, name.text);
        } else {
            (void)DRAFT_WARNING(draft, blamed, why, event.text, from.text, name.text);
        }
    }
}

void
warn_of_events(struct draft *draft, const struct attribute_set *held, const struct reach *reach)
{
    static const struct attribute_set all = {{UINT64_MAX, UINT64_MAX}};
    for (uint32_t i = 0; i < draft->edges_count; i++) {
        const struct draft_edge *edge = &draft->edges[i];
        const struct pair *words = draft->entries[edge->rule].words;
        const struct definition_rule *rule = &draft->rules[edge->rule];
        const struct attribute_set *requires = &rule->requires;
        struct attribute_set sets = definition_sets(&draft->definition, rule);
        bool returns = edge->to != edge->from && reach_leads(reach, edge->to, edge->from);
        int32_t required = find_immutable(draft, requires, &all);
        int32_t set = find_immutable(draft, &sets, returns ? &all : &held[edge->from]);
        if (returns && required >= 0 && find_immutable(draft, requires, &held[edge->from]) < 0) {
            (void)DRAFT_WARNING(draft, words[ENTRY_REQUIRES].key,
                                "event `%s` can happen only once, though an order may return to "
                                "`%s`: it requires `%s`, which is immutable",
                                CHECK_NAME(draft, events, edge->event),
                                CHECK_NAME(draft, states, edge->from),
                                CHECK_NAME(draft, attributes, required));
        }
        if (set >= 0) {
            (void)DRAFT_WARNING(
                draft, words[ENTRY_SET].key,
                "event `%s` is refused if an order in `%s` already has another `%s`, "
                "which is immutable",
                CHECK_NAME(draft, events, edge->event), CHECK_NAME(draft, states, edge->from),
                CHECK_NAME(draft, attributes, set));
        }
    }
}
