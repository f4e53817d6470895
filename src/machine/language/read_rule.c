/* See read.h: reads a rule, which consists of the conditions and actions in one entry. An entry is
 * one of the YAML maps with `from`, `to` and so on that define an event. Thread: any. */
#include <stdlib.h>

#include "formula.h"
#include "read.h"

static void
read_when(struct draft *draft, struct pair when, struct definition_rule *rule)
{
    if (when.key != NULL) {
        rule->when_text = when.value->kind == NODE_TEXT ? when.value->text : bytes_make("", 0);
        rule->when = formula_condition(draft, when);
    }
}

static void
read_sets(struct draft *draft, struct pair set, struct definition_rule *rule)
{
    struct bytes values[QO_DECLARED_ATTRIBUTES_MAX] = {BYTES_NONE};
    const struct node *key =
        set.key == NULL ? NULL
                        : read_map(draft, set, QO_DECLARED_ATTRIBUTES_MAX, "{tries: tries + 1}");
    for (; key != NULL; key = key->next->next) {
        uint16_t attribute = 0;
        if (read_first_use(draft, set.value, key) &&
            read_index(draft, &draft->attributes, key, key, &attribute)) {
            values[attribute] = formula_value(draft, (struct pair){key, key->next}, attribute);
        }
    }
    rule->sets = draft->definition.sets_count;
    for (uint16_t i = 0; i < draft->attributes.count; i++) {
        if (values[i].data != NULL) {
            definition_add_set(&draft->definition, (struct definition_set){i, values[i]});
            rule->sets_count++;
        }
    }
}

/* -- `supplies`, `removes` and `sets` -------------------------------------------------------- */

/* The items of these keywords in one entry. */
struct supplies {
    struct definition_supply of_kind[QO_KINDS_MAX];
    const struct node *keywords[QO_KINDS_MAX]; /* NULL if the entry does not list the kind. */
};

static void
check_supply(struct draft *draft, const struct node *keyword, struct pair pair,
             const struct definition_supply *supply)
{
    static const char *const done[] = {"supplied", "removed", "set"};
    enum machine_type type = draft->definition.attributes[supply->attribute].type;
    bool sets = supply->how == MACHINE_SETS;
    const char *types = sets ? "amounts or counts" : "counts";
    if (type != MACHINE_COUNTS && type != 0 && !(sets && type == MACHINE_AMOUNTS)) {
        (void)DRAFT_ERROR(draft, pair.value, "`%s` needs %s: declare `%s` as %s",
                          QUOTE(keyword->text), types, QUOTE(pair.value->text), types);
    } else if (!draft->definition.kinds[supply->kind].counts) {
        (void)DRAFT_ERROR(draft, pair.key,
                          "`%s` cannot be %s: under `resources` it has names, not counts",
                          QUOTE(pair.key->text), done[supply->how]);
    }
}

/* `sets: {tries: tries + 1}` is a likely misspelling of `set`. Reports it, and returns true, if the
 * key is an attribute and the value is not one with a number for each resource. */
static bool
reject_misspelled_set(struct draft *draft, struct pair pair)
{
    const struct draft_names *names = &draft->attributes;
    size_t size = sizeof names->sorted[0];
    int32_t value = pair.value->kind != NODE_TEXT
                        ? -1
                        : definition_find(names->sorted, names->count, size, pair.value->text);
    enum machine_type type = value < 0 ? 0 : draft->definition.attributes[value].type;
    if (type == MACHINE_COUNTS || type == MACHINE_AMOUNTS ||
        definition_find(names->sorted, names->count, size, pair.key->text) < 0) {
        return false;
    }
    (void)DRAFT_ERROR(draft, pair.key,
                      "`sets` changes the capacity of resources, but `%s` is an attribute: did you "
                      "mean `set`?",
                      QUOTE(pair.key->text));
    return true;
}

/* Reads a key under the keyword, which is a kind of resources, and its value: the attribute with a
 * number for each resource. */
static void
read_supply(struct draft *draft, const struct node *keyword, enum machine_supply how,
            const struct node *key, struct supplies *supplies)
{
    struct definition_supply supply = {.how = how};
    struct pair pair = {key, key->next};
    if (how == MACHINE_SETS && reject_misspelled_set(draft, pair)) {
        return;
    }
    if (!read_index(draft, &draft->kinds, key, key, &supply.kind) ||
        !read_index(draft, &draft->attributes, pair.value, read_blame(pair), &supply.attribute)) {
        return;
    }
    if (supplies->keywords[supply.kind] != NULL) {
        (void)DRAFT_ERROR(draft, key, "`%s` is under both `%s` and `%s`: keep one of them",
                          QUOTE(key->text), QUOTE(supplies->keywords[supply.kind]->text),
                          QUOTE(keyword->text));
        return;
    }
    check_supply(draft, keyword, pair, &supply);
    supplies->of_kind[supply.kind] = supply;
    supplies->keywords[supply.kind] = keyword;
}

static void
read_supplies(struct draft *draft, const struct pair *words, struct definition_rule *rule)
{
    struct supplies supplies = {.keywords = {NULL}};
    for (enum machine_supply how = MACHINE_SUPPLIES; how <= MACHINE_SETS; how++) {
        struct pair word = words[ENTRY_SUPPLIES + how];
        const struct node *key =
            word.key == NULL ? NULL : read_map(draft, word, QO_KINDS_MAX, "{stock: items}");
        for (; key != NULL; key = key->next->next) {
            if (read_first_use(draft, word.value, key)) {
                read_supply(draft, word.key, how, key, &supplies);
            }
        }
    }
    rule->supplies = draft->definition.supplies_count;
    for (uint16_t i = 0; i < draft->kinds.count; i++) {
        if (supplies.keywords[i] != NULL) {
            definition_add_supply(&draft->definition, supplies.of_kind[i]);
            rule->supplies_count++;
        }
    }
}

/* -- `then` ---------------------------------------------------------------------------------- */

enum { EFFECT_ORDER, EFFECT_EVENT, EFFECT_CREATE, EFFECT_ID, EFFECT_WITH, EFFECT_OPTIONAL };
enum { EFFECT_WORDS = EFFECT_OPTIONAL + 1 };
static const struct vocabulary effect_vocabulary = {
    "an effect", {"order", "event", "create", "id", "with", "optional"}};

/* Reads one of the attributes that an effect passes to the other order under `with`. `item` is an
 * element if `with` is a list, and a key if it is a map. Returns false after an error. */
static bool
read_with(struct draft *draft, struct pair with, const struct node *item,
          struct definition_with *out)
{
    if (with.value->kind == NODE_MAP) {
        *out = (struct definition_with){item->text, BYTES_NONE};
        return read_first_use(draft, with.value, item) &&
               read_name(draft, item, item, "an attribute of the other order") &&
               (out->value = formula_any(draft, (struct pair){item, item->next})).size > 0;
    }
    uint16_t attribute = 0;
    if (!read_index(draft, &draft->attributes, item, item, &attribute)) {
        return false;
    }
    *out = (struct definition_with){item->text, formula_attribute(draft, attribute)};
    return true;
}

static void
read_withs(struct draft *draft, struct pair with, struct definition_effect *effect)
{
    if (with.value->kind == NODE_TEXT || with.value->count > QO_DECLARED_ATTRIBUTES_MAX) {
        (void)DRAFT_ERROR(
            draft, read_blame(with),
            "`with` must be a list of attributes that both orders have, or a map from "
            "attributes of the other order to expressions, of at most %u",
            QO_DECLARED_ATTRIBUTES_MAX);
        return;
    }
    struct definition_with *withs =
        arena_zalloc(draft->arena, (with.value->count + 1) * sizeof withs[0]);
    uint32_t count = 0;
    bool map = with.value->kind == NODE_MAP;
    for (const struct node *item = with.value->first; item != NULL;
         item = map ? item->next->next : item->next) {
        count += read_with(draft, with, item, &withs[count]);
    }
    qsort(withs, count, sizeof withs[0], bytes_compare_items);
    for (uint32_t i = 0; i < count; i++) {
        if (i > 0 && bytes_equal(withs[i - 1].name, withs[i].name)) {
            (void)DRAFT_ERROR(draft, with.value, "`%s` is in this list twice: remove one of them",
                              QUOTE(withs[i].name));
        }
        definition_add_with(&draft->definition, withs[i]);
    }
    effect->withs_count = count;
}

/* Reads `order` or `id` of an effect. Its value names the attribute that holds the ids of the
 * orders that the effect changes or creates. Returns false if there is no such attribute. */
static bool
read_target(struct draft *draft, struct pair pair, struct definition_effect *effect)
{
    if (!read_index(draft, &draft->attributes, pair.value, read_blame(pair), &effect->attribute)) {
        return false;
    }
    enum machine_type type = draft->definition.attributes[effect->attribute].type;
    if (type != 0 && type != MACHINE_STRING && (effect->creates || type != MACHINE_LIST)) {
        (void)DRAFT_ERROR(draft, pair.value,
                          "`%s` cannot hold the id of an order: declare it as a string%s",
                          QUOTE(pair.value->text), effect->creates ? "" : " or a list");
    }
    return true;
}

static void
read_effect(struct draft *draft, const struct node *map, struct definition_effect *effect)
{
    struct pair pairs[EFFECT_WORDS];
    words_read(draft, map, &effect_vocabulary, EFFECT_WORDS, pairs);
    effect->creates = pairs[EFFECT_CREATE].key != NULL;
    uint32_t name = effect->creates ? EFFECT_CREATE : EFFECT_EVENT;
    uint32_t target = effect->creates ? EFFECT_ID : EFFECT_ORDER;
    struct pair wrong = pairs[effect->creates ? EFFECT_ORDER : EFFECT_ID];
    if (effect->creates && wrong.key == NULL) {
        wrong = pairs[EFFECT_EVENT];
    }
    if (wrong.key != NULL) {
        draft->edges_unknown = true;
        (void)DRAFT_ERROR(draft, wrong.key,
                          "an effect has either `order` and `event`, or `create` and `id`");
        return;
    }
    if (!words_need(draft, map, &effect_vocabulary, pairs, target) ||
        !read_target(draft, pairs[target], effect)) {
        draft->edges_unknown = true;
    }
    if (words_need(draft, map, &effect_vocabulary, pairs, name) &&
        read_name(draft, pairs[name].value, read_blame(pairs[name]),
                  effect->creates ? "the machine of the new order" : "an event")) {
        effect->name = pairs[name].value->text;
    }
    read_boolean(draft, pairs[EFFECT_OPTIONAL], &effect->optional);
    effect->withs = draft->definition.withs_count;
    if (pairs[EFFECT_WITH].key != NULL) {
        read_withs(draft, pairs[EFFECT_WITH], effect);
    }
}

static void
read_effects(struct draft *draft, struct pair then, struct definition_rule *rule)
{
    rule->effects = draft->definition.effects_count;
    if (then.key == NULL) {
        return;
    }
    if (then.value->kind != NODE_LIST || then.value->count > QO_EFFECTS_MAX) {
        (void)DRAFT_ERROR(draft, read_blame(then),
                          "`then` must be a list of at most %u effects, such as [{order: payment, "
                          "event: capture}]",
                          QO_EFFECTS_MAX);
        return;
    }
    for (const struct node *item = then.value->first; item != NULL; item = item->next) {
        struct definition_effect effect = {.optional = false};
        if (item->kind != NODE_MAP) {
            (void)DRAFT_ERROR(draft, item,
                              "an effect must be a map, such as {order: payment, event: capture}");
            continue;
        }
        read_effect(draft, item, &effect);
        definition_add_effect(&draft->definition, effect);
        rule->effects_count++;
    }
}

/* -- The whole rule -------------------------------------------------------------------------- */

void
read_rule(struct draft *draft, const struct draft_entry *entry, struct definition_rule *rule)
{
    const struct pair *words = entry->words;
    read_set(draft, words[ENTRY_REQUIRES], &rule->requires);
    read_set(draft, words[ENTRY_ACCEPTS], &rule->accepts);
    read_boolean(draft, words[ENTRY_RESTART], &rule->restart);
    rule->accepts = set_without(rule->accepts, rule->requires);
    rule->roles_given = words[ENTRY_ROLES].key != NULL;
    if (rule->roles_given) {
        read_texts(draft, words[ENTRY_ROLES], "a role", &rule->roles, &rule->roles_count);
    }
    read_when(draft, words[ENTRY_WHEN], rule);
    read_sets(draft, words[ENTRY_SET], rule);
    read_kinds(draft, words[ENTRY_SPENDS], &rule->spends);
    read_supplies(draft, words, rule);
    read_effects(draft, words[ENTRY_THEN], rule);
}
