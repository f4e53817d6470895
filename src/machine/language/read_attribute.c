/* See read.h: attributes. Thread: any. */
#include "code.h"
#include "machine/match.h"
#include "quantity.h"
#include "read.h"

enum { ATTRIBUTE_TYPE, ATTRIBUTE_REQUIRED, ATTRIBUTE_IMMUTABLE, ATTRIBUTE_UNIQUE };
enum { ATTRIBUTE_INDEXED = ATTRIBUTE_UNIQUE + 1, ATTRIBUTE_VALUES, ATTRIBUTE_MIN, ATTRIBUTE_MAX };
enum { ATTRIBUTE_PERSONAL = ATTRIBUTE_MAX + 1, ATTRIBUTE_MONEY, ATTRIBUTE_WORDS };
static const struct vocabulary attribute_vocabulary = {"an attribute",
                                                       {"type", "required", "immutable", "unique",
                                                        "indexed", "values", "min", "max",
                                                        "personal", "money"}};

/* In the order of enum machine_type, which starts at 1. */
static const char *const type_names[] = {"string", "integer", "number", "boolean", "timestamp",
                                         "enum",   "list",    "map",    "counts",  "amounts"};

static bool
read_type(struct draft *draft, struct pair pair, enum machine_type *type_out)
{
    for (uint32_t i = 0; i < sizeof type_names / sizeof type_names[0]; i++) {
        if (pair.value->kind == NODE_TEXT &&
            bytes_equal(pair.value->text, bytes_text(type_names[i]))) {
            *type_out = (enum machine_type)(i + 1);
            return true;
        }
    }
    return DRAFT_ERROR(draft, read_blame(pair),
                       "`type` must be string, integer, number, boolean, timestamp, enum, list, "
                       "map, counts or amounts");
}

/* Adds an error if orders cannot be found by values of this type. `word` is the keyword that needs
 * this: `unique` or `indexed`. */
static void
check_searchable(struct draft *draft, struct pair word, enum machine_type type)
{
    bool unique = bytes_equal(word.key->text, bytes_text("unique"));
    bool searchable = type == MACHINE_STRING || type == MACHINE_INTEGER || type == MACHINE_ENUM ||
                      type == MACHINE_TIMESTAMP ||
                      ((type == MACHINE_BOOLEAN || match_has_parts(type)) && !unique);
    if (!searchable) {
        (void)DRAFT_ERROR(draft, word.key,
                          unique ? "`unique` needs a string, an integer, an enum or a timestamp"
                                 : "`indexed` needs a string, an integer, an enum, a timestamp, "
                                   "a boolean, a list, counts or amounts");
    }
}

static void
read_indexed(struct draft *draft, struct pair pair, struct definition_attribute *attribute)
{
    struct bytes text = pair.key == NULL ? bytes_text("false") : pair.value->text;
    if (bytes_equal(text, bytes_text("true")) || bytes_equal(text, bytes_text("false"))) {
        read_boolean(draft, pair, &attribute->indexed);
    } else if (!bytes_equal(text, bytes_text("loose"))) {
        (void)DRAFT_ERROR(draft, read_blame(pair), "`indexed` must be true, false or loose");
    } else if (attribute->type == MACHINE_STRING) {
        attribute->indexed = attribute->loose = true;
    } else if (attribute->type != 0) {
        (void)DRAFT_ERROR(draft, pair.value,
                          "`indexed: loose` needs a string: write `type: string`, or `indexed: "
                          "true`");
    }
}

static void
read_values(struct draft *draft, const struct node *body, const struct pair *pairs,
            struct definition_attribute *attribute)
{
    struct pair values = pairs[ATTRIBUTE_VALUES];
    if (attribute->type != MACHINE_ENUM) {
        if (values.key != NULL) {
            (void)DRAFT_ERROR(draft, values.key,
                              "only an enum has `values`: remove them, or write `type: enum`");
        }
        return;
    }
    if (!words_need(draft, body, &attribute_vocabulary, pairs, ATTRIBUTE_VALUES)) {
        return;
    }
    read_texts(draft, values, "a value of an enum", &attribute->values, &attribute->values_count);
    if (values.value->kind == NODE_LIST && values.value->count == 0) {
        (void)DRAFT_ERROR(draft, values.value, "an enum needs at least one value");
    }
}

void
read_attribute(struct draft *draft, uint16_t index)
{
    const struct draft_name *name = &draft->attributes.sorted[index];
    struct definition_attribute *attribute = &draft->definition.attributes[index];
    struct pair pairs[ATTRIBUTE_WORDS];
    attribute->name = name->name;
    if (!read_is_map(draft, name, "an attribute", "{type: string}")) {
        draft->sets_unknown = true;
        return;
    }
    words_read(draft, name->value, &attribute_vocabulary, ATTRIBUTE_WORDS, pairs);
    bool typed = words_need(draft, name->value, &attribute_vocabulary, pairs, ATTRIBUTE_TYPE) &&
                 read_type(draft, pairs[ATTRIBUTE_TYPE], &attribute->type);
    read_boolean(draft, pairs[ATTRIBUTE_REQUIRED], &attribute->required);
    read_boolean(draft, pairs[ATTRIBUTE_IMMUTABLE], &attribute->immutable);
    read_boolean(draft, pairs[ATTRIBUTE_UNIQUE], &attribute->unique);
    read_indexed(draft, pairs[ATTRIBUTE_INDEXED], attribute);
    read_boolean(draft, pairs[ATTRIBUTE_PERSONAL], &attribute->personal);
    if (typed) {
        read_values(draft, name->value, pairs, attribute);
    }
    if (typed && attribute->unique) {
        check_searchable(draft, pairs[ATTRIBUTE_UNIQUE], attribute->type);
    }
    if (typed && attribute->indexed) {
        check_searchable(draft, pairs[ATTRIBUTE_INDEXED], attribute->type);
    }
    draft->attribute_nodes[index].min = pairs[ATTRIBUTE_MIN];
    draft->attribute_nodes[index].max = pairs[ATTRIBUTE_MAX];
    draft->attribute_nodes[index].money = pairs[ATTRIBUTE_MONEY];
}

/* -- `min` and `max` ------------------------------------------------------------------------- */

/* Reads a bound that is another attribute. */
static void
read_bound_attribute(struct draft *draft, struct pair pair, uint16_t index,
                     struct definition_bound *bound)
{
    uint16_t other = 0;
    if (!read_index(draft, &draft->attributes, pair.value, read_blame(pair), &other)) {
        return;
    }
    const struct definition_attribute *attributes = draft->definition.attributes;
    if (other == index || attributes[other].type != attributes[index].type ||
        !attributes[other].required) {
        (void)DRAFT_ERROR(draft, pair.value,
                          "`%s` must be a number or the name of another attribute, which has type "
                          "%s and `required: true`",
                          QUOTE(pair.key->text), type_names[attributes[index].type - 1]);
        return;
    }
    *bound = (struct definition_bound){.kind = BOUND_ATTRIBUTE, .attribute = other};
}

static void
read_bound(struct draft *draft, struct pair pair, uint16_t index, struct definition_bound *bound)
{
    enum machine_type type = draft->definition.attributes[index].type;
    struct bytes text = pair.key == NULL ? BYTES_NONE : pair.value->text;
    /* The type is 0 if it was invalid, which has already been reported. */
    if (pair.key == NULL || type == 0) {
        return;
    }
    if (type != MACHINE_INTEGER && type != MACHINE_NUMBER && type != MACHINE_TIMESTAMP &&
        type != MACHINE_COUNTS && type != MACHINE_AMOUNTS) {
        (void)DRAFT_ERROR(draft, pair.key,
                          "`%s` needs an integer, a number, a timestamp, counts or amounts",
                          QUOTE(pair.key->text));
    } else if (pair.value->kind != NODE_TEXT || !pair.value->plain ||
               !quantity_looks_like_number(text)) {
        read_bound_attribute(draft, pair, index, bound);
    } else if (type == MACHINE_NUMBER && quantity_number(text, &bound->number)) {
        bound->kind = BOUND_NUMBER;
    } else if (type != MACHINE_NUMBER && quantity_integer(text, &bound->integer)) {
        bound->kind = BOUND_INTEGER;
    } else {
        (void)DRAFT_ERROR(draft, pair.value, "`%s` must be a %s without leading zeros",
                          QUOTE(pair.key->text),
                          type == MACHINE_NUMBER ? "number of at most 15 digits"
                                                 : "whole number of at most 64 bits");
    }
}

/* Reports bounds that no value can satisfy. */
static void
check_bounds_allow_values(struct draft *draft, uint16_t index)
{
    const struct definition_attribute *attribute = &draft->definition.attributes[index];
    const struct definition_bound *min = &attribute->min, *max = &attribute->max;
    const struct node *at = draft->attribute_nodes[index].max.value;
    if (attribute->type == MACHINE_COUNTS && max->kind == BOUND_INTEGER && max->integer < 1) {
        (void)DRAFT_ERROR(draft, at, "`max` of `%s` must be at least 1, as each count is",
                          QUOTE(attribute->name));
    } else if (attribute->type == MACHINE_AMOUNTS && max->kind == BOUND_INTEGER &&
               max->integer < 0) {
        (void)DRAFT_ERROR(draft, at, "`max` of `%s` must be at least 0, as each amount is",
                          QUOTE(attribute->name));
    } else if ((min->kind == BOUND_INTEGER && max->kind == BOUND_INTEGER &&
                min->integer > max->integer) ||
               (min->kind == BOUND_NUMBER && max->kind == BOUND_NUMBER &&
                min->number > max->number)) {
        (void)DRAFT_ERROR(draft, at, "`max` of `%s` must not be below its `min`",
                          QUOTE(attribute->name));
    }
}

void
read_bounds(struct draft *draft)
{
    for (uint16_t i = 0; i < draft->attributes.count; i++) {
        uint16_t index = draft->attributes.in_source[i];
        struct definition_attribute *attribute = &draft->definition.attributes[index];
        read_bound(draft, draft->attribute_nodes[index].min, index, &attribute->min);
        read_bound(draft, draft->attribute_nodes[index].max, index, &attribute->max);
        check_bounds_allow_values(draft, index);
    }
}

/* -- `money` --------------------------------------------------------------------------------- */

static void
read_money(struct draft *draft, struct pair pair, struct definition_attribute *attribute)
{
    if (attribute->type != MACHINE_INTEGER && attribute->type != MACHINE_AMOUNTS) {
        (void)DRAFT_ERROR(draft, pair.key,
                          "`money` needs an integer or amounts, in minor units such as cents");
    } else if (pair.value->kind != NODE_TEXT ||
               !definition_is_currency(&draft->definition, pair.value->text)) {
        (void)DRAFT_ERROR(draft, read_blame(pair),
                          "`money` must be a currency code of three capital letters, such as EUR, "
                          "or the name of a string or enum attribute that has one");
    } else {
        attribute->money = pair.value->text;
    }
}

void
read_currencies(struct draft *draft)
{
    for (uint16_t i = 0; i < draft->attributes.count; i++) {
        uint16_t index = draft->attributes.in_source[i];
        struct definition_attribute *attribute = &draft->definition.attributes[index];
        if (draft->attribute_nodes[index].money.key != NULL && attribute->type != 0) {
            read_money(draft, draft->attribute_nodes[index].money, attribute);
        }
    }
}
