/* See parts.h: warnings about the values that expressions test and copy. Thread: any. */
#include "language/code.h"
#include "machine/machine.h"
#include "parts.h"

/* An event that subtracts all counts leaves an empty map, which is not nil. */
static void
warn_of_nil_tests(struct draft *draft)
{
    const struct definition *definition = &draft->definition;
    struct attribute_set reduced = {{0, 0}};
    for (uint32_t i = 0; i < definition->sets_count; i++) {
        const struct definition_set *set = &definition->sets[i];
        if (definition->attributes[set->attribute].type == MACHINE_COUNTS &&
            code_has_trait(definition, set->value, CODE_SUBTRACTS_COUNTS)) {
            set_add(&reduced, set->attribute);
        }
    }
    for (const struct draft_nil_test *test = draft->nil_tests; test != NULL; test = test->next) {
        if (set_contains(&reduced, test->attribute)) {
            struct quoted name = findings_quote(definition->attributes[test->attribute].name);
            (void)DRAFT_WARNING(draft, &test->place,
                                "`%s` is {}, not nil, after an event has subtracted everything: "
                                "write `sum(%s) %s 0`",
                                name.text, name.text, test->missing ? "=" : ">");
        }
    }
}

/* Returns the name of a personal attribute that the expression copies, or BYTES_NONE. */
static struct bytes
personal_source(const struct definition *definition, struct bytes code)
{
    struct attribute_set copies = code_copies(definition, code);
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        if (definition->attributes[i].personal && set_contains(&copies, i)) {
            return definition->attributes[i].name;
        }
    }
    return BYTES_NONE;
}

static void
warn_of_personal_copy(struct draft *draft, const struct node *place, uint16_t attribute,
                      struct bytes code)
{
    const struct definition_attribute *target = &draft->definition.attributes[attribute];
    struct bytes source = code.size > 0 ? personal_source(&draft->definition, code) : BYTES_NONE;
    if (source.data != NULL && !target->personal) {
        (void)DRAFT_WARNING(draft, place,
                            "`%s` gets the personal value of `%s`, and keeps it when the order is "
                            "forgotten: declare it with `personal: true`",
                            QUOTE(target->name), QUOTE(source));
    }
}

static void
warn_of_personal_sets(struct draft *draft, uint32_t entry)
{
    const struct definition_rule *rule = &draft->rules[entry];
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        const struct definition_set *set = &draft->definition.sets[i];
        warn_of_personal_copy(draft, check_key_of_set(draft, entry, set->attribute), set->attribute,
                              set->value);
    }
}

/* Returns the key or the list item under `with` of an effect that names the attribute. */
static const struct node *
place_of_with(const struct node *effect, struct bytes name)
{
    const struct node *key = effect->first;
    while (!bytes_equal(key->text, bytes_text("with"))) {
        key = key->next->next;
    }
    const struct node *item = key->next->first;
    while (!bytes_equal(item->text, name)) {
        item = key->next->kind == NODE_MAP ? item->next->next : item->next;
    }
    return item;
}

void
warn_of_sent_values(struct draft *draft, const struct fit *fit, const struct node *item)
{
    for (uint32_t i = 0; i < fit->effect->withs_count; i++) {
        const struct definition_with *with = &fit->sender->withs[fit->effect->withs + i];
        const struct definition_attribute *target = fit_find_target(fit, with);
        struct bytes source = personal_source(fit->sender, with->value);
        if (source.data != NULL && target != NULL && !target->personal) {
            (void)DRAFT_WARNING(draft, place_of_with(item, with->name),
                                "`%s` of machine `%s` gets the personal value of `%s`: declare it "
                                "there with `personal: true`",
                                QUOTE(target->name), QUOTE(machine_name(fit->receiver)),
                                QUOTE(source));
        }
    }
}

/* -- Values from before `set` ---------------------------------------------------------------- */

/* Whether the expression is nil or 0. An event that sends a value and resets it means the old one.
 */
static bool
is_reset(struct bytes code)
{
    static const uint8_t zero[1 + sizeof(int64_t)] = {EXPRESSION_INTEGER};
    return code_is_nil(code) || bytes_equal(code, bytes_make(zero, sizeof zero));
}

/* Whether `with` probably means the old value of the attribute, because it repeats an expression of
 * `set` that computes the new value or uses the old one. */
static bool
means_old_value(const struct definition *definition, const struct definition_rule *rule,
                const struct definition_with *with, uint16_t attribute)
{
    bool is_renamed = !bytes_equal(with->name, definition->attributes[attribute].name);
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        const struct definition_set *set = &definition->sets[i];
        struct attribute_set reads = code_reads(definition, set->value);
        bool is_own = set->attribute == attribute;
        if ((is_own && is_reset(set->value)) ||
            ((is_own || (is_renamed && set_contains(&reads, attribute))) &&
             code_includes(definition, with->value, set->value))) {
            return true;
        }
    }
    return false;
}

/* Returns the attributes in which the rule stores the ids of new orders, and for which no command
 * can have sent a value. */
static struct attribute_set
generated_ids(const struct draft *draft, const struct definition_rule *rule)
{
    struct attribute_set ids = {{0, 0}};
    for (uint32_t i = rule->effects; i < rule->effects + rule->effects_count; i++) {
        const struct definition_effect *effect = &draft->definition.effects[i];
        if (effect->creates && !draft->definition.attributes[effect->attribute].required) {
            set_add(&ids, effect->attribute);
        }
    }
    for (uint32_t i = 0; i < draft->rules_count && !set_empty(&ids); i++) {
        const struct definition_rule *other = &draft->rules[i];
        ids = set_without(ids, set_union(other->requires, other->accepts));
        ids = set_without(ids, definition_sets(&draft->definition, other));
    }
    return ids;
}

/* `with` is computed from the attributes before `set`, and before ids are generated. */
static void
warn_of_old_values(struct draft *draft, const struct definition_rule *rule,
                   const struct definition_effect *effect, const struct node *item)
{
    const struct definition *definition = &draft->definition;
    struct attribute_set sets = definition_sets(definition, rule), ids = generated_ids(draft, rule);
    for (uint32_t w = effect->withs; w < effect->withs + effect->withs_count; w++) {
        const struct definition_with *with = &definition->withs[w];
        struct attribute_set reads = code_reads(definition, with->value);
        for (uint16_t i = 0; i < definition->attributes_count; i++) {
            if (!set_contains(&reads, i)) {
                continue;
            }
            if (set_contains(&ids, i)) {
                (void)DRAFT_WARNING(draft, place_of_with(item, with->name),
                                    "`with` is computed before `%s` gets the id of the new order: "
                                    "send it with a later event, or let the client choose the id",
                                    CHECK_NAME(draft, attributes, i));
            } else if (set_contains(&sets, i) && !means_old_value(definition, rule, with, i)) {
                (void)DRAFT_WARNING(draft, place_of_with(item, with->name),
                                    "`with` uses the value of `%s` from before `set`: to send the "
                                    "new value, repeat its expression here",
                                    CHECK_NAME(draft, attributes, i));
            }
        }
    }
}

static void
warn_of_withs(struct draft *draft, uint32_t entry)
{
    const struct definition_rule *rule = &draft->rules[entry];
    const struct node *item =
        rule->effects_count == 0 ? NULL : draft->entries[entry].words[ENTRY_THEN].value->first;
    for (uint32_t i = 0; i < rule->effects_count; i++, item = item->next) {
        warn_of_old_values(draft, rule, &draft->definition.effects[rule->effects + i], item);
    }
}

void
warn_of_values(struct draft *draft)
{
    warn_of_nil_tests(draft);
    for (uint32_t i = 0; i < draft->rules_count; i++) {
        warn_of_personal_sets(draft, i);
        warn_of_withs(draft, i);
    }
    const struct definition_migration *migration = draft->definition.migration;
    for (uint16_t i = 0; migration != NULL && i < draft->attributes.count; i++) {
        warn_of_personal_copy(draft, draft->attributes.sorted[i].key, i, migration->defaults[i]);
        warn_of_personal_copy(draft, draft->attributes.sorted[i].key, i, migration->sets[i]);
    }
}
