/* See parts.h: warnings about the values that expressions test and copy. Thread: any. */
#include "language/code.h"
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
warn_of_personal_sets(struct draft *draft, uint32_t entry)
{
    const struct definition *definition = &draft->definition;
    const struct definition_rule *rule = &draft->rules[entry];
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        const struct definition_set *set = &definition->sets[i];
        const struct definition_attribute *target = &definition->attributes[set->attribute];
        struct bytes source = personal_source(definition, set->value);
        if (source.data != NULL && !target->personal) {
            (void)DRAFT_WARNING(draft, check_key_of_set(draft, entry, set->attribute),
                                "`%s` gets the personal value of `%s`, and keeps it when the order "
                                "is forgotten: declare it with `personal: true`",
                                QUOTE(target->name), QUOTE(source));
        }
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
warn_of_sent_values(struct draft *draft, const struct definition_effect *effect,
                    const struct definition *other, const struct node *item)
{
    const struct definition *definition = &draft->definition;
    for (uint32_t i = effect->withs; i < effect->withs + effect->withs_count; i++) {
        const struct definition_with *with = &definition->withs[i];
        struct bytes source = personal_source(definition, with->value);
        int32_t target = definition_find(other->attributes, other->attributes_count,
                                         sizeof other->attributes[0], with->name);
        if (source.data != NULL && target >= 0 && !other->attributes[target].personal) {
            (void)DRAFT_WARNING(draft, place_of_with(item, with->name),
                                "`%s` of machine `%s` gets the personal value of `%s`: declare it "
                                "there with `personal: true`",
                                QUOTE(with->name), QUOTE(other->name), QUOTE(source));
        }
    }
}

void
warn_of_values(struct draft *draft)
{
    warn_of_nil_tests(draft);
    for (uint32_t i = 0; i < draft->rules_count; i++) {
        warn_of_personal_sets(draft, i);
    }
}
