/*
 * See parts.h: warns about values that are counted twice. Thread: any.
 *
 * An attribute that an event omits keeps its value. So if `refund` accepts `postage` and adds it to
 * `refunded`, a refund without postage adds the postage of the refund before it.
 */
#include "language/code.h"
#include "parts.h"

/* The role of the attributes in a part of an assignment. */
struct summands {
    struct attribute_set terms; /* The value grows or shrinks with these. */
    struct attribute_set added; /* These are added to the target, or subtracted from it. */
};

static struct attribute_set
set_common(struct attribute_set a, struct attribute_set b)
{
    return set_without(a, set_without(a, b));
}

static bool
sets_overlap(struct attribute_set a, struct attribute_set b)
{
    const struct attribute_set common = set_common(a, b);
    return !set_empty(&common);
}

static struct summands
combine_summands(enum expression_operation operation, struct summands a, struct summands b,
                 const struct definition_rule *rule, uint16_t target)
{
    struct summands both = {set_union(a.terms, b.terms), set_union(a.added, b.added)};
    switch (expression_category(operation)) {
    case CATEGORY_ADDITION:
        if (set_contains(&both.terms, target)) {
            both.added = set_union(both.added, set_contains(&a.terms, target) ? b.terms : a.terms);
        }
        return both;
    case CATEGORY_PRODUCT:
        /* A divisor, or the factor of a required quantity, is a rate that is meant to stay. */
        if (operation == EXPRESSION_DIVIDE || sets_overlap(a.terms, rule->requires)) {
            return a;
        }
        return sets_overlap(b.terms, rule->requires) ? b : both;
    case CATEGORY_EXTREME:
        /* The same holds for the cap of a required quantity. */
        both.terms = sets_overlap(a.terms, rule->requires)   ? a.terms
                     : sets_overlap(b.terms, rule->requires) ? b.terms
                                                             : both.terms;
        return both;
    case CATEGORY_TOTAL:
        return both;
    case CATEGORY_OPERAND:
    case CATEGORY_CALENDAR:
    case CATEGORY_COMPARISON:
    case CATEGORY_MEMBERSHIP:
    case CATEGORY_LOGIC:
        break;
    }
    return (struct summands){{{0, 0}}, {{0, 0}}};
}

/* Returns the attributes that the assignment adds to its own target, or subtracts from it. */
static struct attribute_set
find_summands(const struct definition *definition, const struct definition_rule *rule,
              const struct definition_set *set)
{
    const enum machine_type type = definition->attributes[set->attribute].type;
    const struct bytes code =
        type == MACHINE_INTEGER || type == MACHINE_COUNTS || type == MACHINE_AMOUNTS ? set->value
                                                                                     : BYTES_NONE;
    struct summands stack[EXPRESSION_DEPTH_MAX] = {{{{0, 0}}, {{0, 0}}}};
    uint32_t depth = 0;
    for (size_t at = 0; at < code.size; at = expression_skip(code, at)) {
        const enum expression_operation operation = code.data[at];
        const uint32_t operands = expression_operands(operation);
        struct summands result = {{{0, 0}}, {{0, 0}}};
        QO_ASSERT(depth >= operands);
        if (operation == EXPRESSION_ATTRIBUTE) {
            set_add(&result.terms, code.data[at + 1]);
        } else if (operands > 0) {
            result = combine_summands(operation, stack[depth - operands], stack[depth - 1], rule,
                                      set->attribute);
        }
        depth -= operands;
        stack[depth++] = result;
    }
    set_remove(&stack[0].added, set->attribute);
    return stack[0].added;
}

/* The effect of one entry on the values that clients send. */
struct counting {
    struct attribute_set counted;  /* Sent with the event, and added to a total or a capacity. */
    struct attribute_set replaced; /* Under `set`, with a value that does not depend on the old. */
};

static struct counting
examine_entry(const struct definition *definition, const struct definition_rule *rule)
{
    struct attribute_set added = {{0, 0}};
    struct counting counting = {{{0, 0}}, {{0, 0}}};
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        const struct definition_set *set = &definition->sets[i];
        const struct attribute_set reads = code_reads(definition, set->value);
        if (set_contains(&reads, set->attribute)) {
            added = set_union(added, find_summands(definition, rule, set));
        } else {
            set_add(&counting.replaced, set->attribute);
        }
    }
    for (uint32_t i = rule->supplies; i < rule->supplies + rule->supplies_count; i++) {
        const struct definition_supply *supply = &definition->supplies[i];
        if (supply->how != MACHINE_SETS && !set_contains(&counting.replaced, supply->attribute)) {
            set_add(&added, supply->attribute);
        }
    }
    const struct attribute_set sent = set_union(rule->requires, rule->accepts);
    counting.counted = set_common(added, sent);
    return counting;
}

/* Fills `stale`, by state, with the attributes that may still have a value that was counted. */
static void
find_stale(const struct draft *draft, const struct counting *entries, struct attribute_set *stale)
{
    for (bool has_grown = true; has_grown;) {
        has_grown = false;
        for (uint32_t i = 0; i < draft->edges_count; i++) {
            const struct draft_edge *edge = &draft->edges[i];
            const struct counting *entry = &entries[edge->rule];
            const struct attribute_set kept =
                set_without(stale[edge->from], draft->rules[edge->rule].requires);
            const struct attribute_set after =
                set_without(set_union(kept, entry->counted), entry->replaced);
            const struct attribute_set gained = set_without(after, stale[edge->to]);
            has_grown = has_grown || !set_empty(&gained);
            stale[edge->to] = set_union(stale[edge->to], after);
        }
    }
}

/* Capacities change by the value after `set`, so a reset would leave them unchanged. */
static bool
can_reset(const struct definition *definition, uint16_t attribute)
{
    for (uint32_t i = 0; i < definition->supplies_count; i++) {
        if (definition->supplies[i].attribute == attribute) {
            return false;
        }
    }
    return true;
}

static void
warn_of_stale(struct draft *draft, const struct draft_edge *edge, struct attribute_set stale)
{
    const struct node *accepts = draft->entries[edge->rule].words[ENTRY_ACCEPTS].key;
    for (uint16_t i = 0; i < draft->attributes.count; i++) {
        const struct definition_attribute *attribute = &draft->definition.attributes[i];
        /* A value that cannot be removed is a setting of the order, such as its price. */
        if (set_contains(&stale, i) && !attribute->required && !attribute->immutable) {
            DRAFT_HARM(draft, accepts, MACHINE_STALE,
                       "if `%s` omits `%s`, the value of an earlier event is counted "
                       "again: require it%s",
                       CHECK_NAME(draft, events, edge->event), CHECK_NAME(draft, attributes, i),
                       can_reset(&draft->definition, i)
                           ? ", or `set` it to nil wherever it is counted"
                           : "");
        }
    }
}

void
warn_of_totals(struct draft *draft)
{
    struct counting *entries = arena_alloc(draft->arena, draft->rules_count * sizeof *entries);
    struct attribute_set *warned = arena_zalloc(draft->arena, draft->rules_count * sizeof *warned);
    struct attribute_set stale[QO_STATES_MAX] = {{{0, 0}}};
    for (uint32_t i = 0; i < draft->rules_count; i++) {
        entries[i] = examine_entry(&draft->definition, &draft->rules[i]);
    }
    find_stale(draft, entries, stale);
    for (uint32_t i = 0; i < draft->edges_count; i++) {
        const struct draft_edge *edge = &draft->edges[i];
        const struct attribute_set optional =
            set_without(entries[edge->rule].counted, draft->rules[edge->rule].requires);
        const struct attribute_set twice =
            set_without(set_common(optional, stale[edge->from]), warned[edge->rule]);
        if (!set_empty(&twice)) {
            warn_of_stale(draft, edge, twice);
            warned[edge->rule] = set_union(warned[edge->rule], twice);
        }
    }
}
