/* See read.h: names, lists, sets and other values that occur in many places. Thread: any. */
#include <stdio.h>
#include <stdlib.h>

#include "common/nearest.h"
#include "read.h"
#include "scalars.h"

const struct node *
read_blame(struct pair pair)
{
    return tree_missing(pair.value) ? pair.key : pair.value;
}

bool
read_name(struct draft *draft, const struct node *node, const struct node *blamed, const char *what)
{
    if (node->kind != NODE_TEXT || tree_missing(node)) {
        return DRAFT_ERROR(draft, blamed, "expected a name for %s", what);
    }
    bool valid = definition_name_valid(node->text);
    if (!valid && tree_has_odd_character(draft->source, node, draft->findings)) {
        return false;
    }
    if (valid && node->plain && scalar_is_ambiguous(node->text)) {
        return DRAFT_ERROR(draft, blamed,
                           "YAML may not read `%s` as a string: put quotes around it",
                           QUOTE(node->text));
    }
    if (node->text.size > QO_NAME_MAX) {
        return DRAFT_ERROR(draft, blamed, "this name has %zu characters: use at most %u",
                           node->text.size, QO_NAME_MAX);
    }
    if (!valid) {
        return DRAFT_ERROR(draft, blamed, "invalid name `%s`: use A-Z, a-z, 0-9 and `_.:-`",
                           QUOTE(node->text));
    }
    if (node->plain && scalar_is_doubtful(node->text)) {
        (void)DRAFT_WARNING(draft, blamed,
                            "some programs do not read `%s` as a string: put quotes around it",
                            QUOTE(node->text));
    }
    return true;
}

void
read_boolean(struct draft *draft, struct pair pair, bool *out)
{
    const struct node *value = pair.value;
    bool is_text = pair.key != NULL && value->kind == NODE_TEXT && value->plain;
    *out = is_text && bytes_equal(value->text, bytes_text("true"));
    if (pair.key != NULL && !*out && !(is_text && bytes_equal(value->text, bytes_text("false")))) {
        /* This function also reads the key `final` of a state. If that value is invalid, it is
         * unknown whether the state needs an outgoing edge, so the checks of edges are skipped. */
        draft->edges_unknown = true;
        (void)DRAFT_ERROR(draft, read_blame(pair), "`%s` must be true or false, without quotes",
                          QUOTE(pair.key->text));
    }
}

/* -- Lists that are sets --------------------------------------------------------------------- */

static void
report_repeated(struct draft *draft, const struct node *item)
{
    (void)DRAFT_ERROR(draft, item, "`%s` is in this list twice: remove one of them",
                      QUOTE(item->text));
}

/* Adds an error for each item that repeats an earlier one. `sorted` has the list's valid names. */
static void
check_distinct(struct draft *draft, const struct node *list, const struct bytes *sorted,
               uint32_t count)
{
    bool *seen = arena_zalloc(draft->arena, count * sizeof seen[0]);
    for (const struct node *item = list->first; item != NULL; item = item->next) {
        /* The search returns the same position for equal names. */
        int32_t place = definition_find(sorted, count, sizeof sorted[0], item->text);
        if (place >= 0 && seen[place]) {
            report_repeated(draft, item);
        } else if (place >= 0) {
            seen[place] = true;
        }
    }
}

void
read_texts(struct draft *draft, struct pair pair, const char *what, uint32_t *first_out,
           uint32_t *count_out)
{
    struct definition *definition = &draft->definition;
    *first_out = definition->texts_count;
    *count_out = 0;
    if (pair.value->kind != NODE_LIST) {
        (void)DRAFT_ERROR(draft, read_blame(pair), "`%s` must be a list of names, such as [A, B]",
                          QUOTE(pair.key->text));
        return;
    }
    for (const struct node *item = pair.value->first; item != NULL; item = item->next) {
        if (read_name(draft, item, item, what)) {
            definition_add_text(definition, item->text);
            ++*count_out;
        }
    }
    if (*count_out < 2) {
        return;
    }
    struct bytes *texts = definition->texts + *first_out;
    qsort(texts, *count_out, sizeof texts[0], bytes_compare_items);
    check_distinct(draft, pair.value, texts, *count_out);
}

/* Returns the index of the attribute at `item`, or -1 after an error. */
static int32_t
read_set_item(struct draft *draft, const struct node *item, const struct attribute_set *set)
{
    if (!read_name(draft, item, item, "an attribute")) {
        return -1;
    }
    int32_t attribute = draft_find(&draft->attributes, item->text);
    if (attribute < 0) {
        (void)read_report_undeclared(draft, &draft->attributes, item, item->text);
    } else if (set_contains(set, (uint16_t)attribute)) {
        report_repeated(draft, item);
        return -1;
    }
    return attribute;
}

void
read_set(struct draft *draft, struct pair pair, struct attribute_set *set_out)
{
    *set_out = (struct attribute_set){{0, 0}};
    if (pair.key == NULL) {
        return;
    }
    if (pair.value->kind != NODE_LIST) {
        draft->sets_unknown = true;
        (void)DRAFT_ERROR(draft, read_blame(pair),
                          "`%s` must be a list of attributes, such as [note]",
                          QUOTE(pair.key->text));
        return;
    }
    for (const struct node *item = pair.value->first; item != NULL; item = item->next) {
        int32_t attribute = read_set_item(draft, item, set_out);
        if (attribute >= 0) {
            set_add(set_out, (uint16_t)attribute);
        } else {
            draft->sets_unknown = true;
        }
    }
}

void
read_kinds(struct draft *draft, struct pair pair, uint32_t *kinds_out)
{
    *kinds_out = 0;
    if (pair.key == NULL) {
        return;
    }
    if (pair.value->kind != NODE_LIST) {
        (void)DRAFT_ERROR(draft, read_blame(pair),
                          "`%s` must be a list of kinds of resources, such as [stock]",
                          QUOTE(pair.key->text));
        return;
    }
    for (const struct node *item = pair.value->first; item != NULL; item = item->next) {
        uint16_t kind = 0;
        if (!read_index(draft, &draft->kinds, item, item, &kind)) {
            continue;
        }
        if (!draft->definition.kinds[kind].used) {
            (void)read_report_undeclared(draft, &draft->kinds, item, item->text);
        } else if ((*kinds_out >> kind & 1) != 0) {
            report_repeated(draft, item);
        }
        *kinds_out |= UINT32_C(1) << kind;
    }
}

/* -- Names that are declared elsewhere ------------------------------------------------------- */

bool
read_report_undeclared(struct draft *draft, const struct draft_names *names,
                       const struct node *blamed, struct bytes name)
{
    const char *what = "event", *key = "events";
    if (findings_omits_error(draft->findings, blamed->at)) {
        return false;
    }
    if (names == &draft->attributes) {
        what = "attribute";
        key = "attributes";
    } else if (names == &draft->states) {
        what = "state";
        key = "states";
    } else if (names == &draft->kinds) {
        what = "kind of resources";
        key = "resources";
    }
    struct nearest nearest = {.typed = name};
    for (uint16_t i = 0; i < names->count; i++) {
        /* Suggests only names that the definition declares; the others have no `value`. (An event
         * may add resources of an undeclared kind, with the key `supplies`.) */
        if (names->sorted[i].value != NULL) {
            nearest_try(&nearest, names->sorted[i].name);
        }
    }
    return nearest.name.data != NULL
               ? DRAFT_ERROR(draft, blamed, "unknown %s `%s`: did you mean `%s`?", what,
                             QUOTE(name), QUOTE(nearest.name))
               : DRAFT_ERROR(draft, blamed, "unknown %s `%s`: declare it under `%s`", what,
                             QUOTE(name), key);
}

bool
read_index(struct draft *draft, const struct draft_names *names, const struct node *node,
           const struct node *blamed, uint16_t *index_out)
{
    const char *what = names == &draft->states       ? "a state"
                       : names == &draft->kinds      ? "a kind of resources"
                       : names == &draft->attributes ? "an attribute"
                                                     : "an event";
    if (!read_name(draft, node, blamed, what)) {
        return false;
    }
    int32_t index = draft_find(names, node->text);
    if (index < 0) {
        return read_report_undeclared(draft, names, blamed, node->text);
    }
    *index_out = (uint16_t)index;
    return true;
}

/* -- Maps ------------------------------------------------------------------------------------ */

const struct node *
read_map(struct draft *draft, struct pair pair, uint32_t max, const char *example)
{
    if (pair.value->kind == NODE_MAP && pair.value->count <= max) {
        return pair.value->first;
    }
    (void)DRAFT_ERROR(draft, read_blame(pair),
                      "`%s` must be a map with at most %u keys, such as %s", QUOTE(pair.key->text),
                      max, example);
    return NULL;
}

bool
read_first_use(struct draft *draft, const struct node *map, const struct node *key)
{
    for (const struct node *other = map->first; other != key; other = other->next->next) {
        if (bytes_equal(other->text, key->text)) {
            return DRAFT_ERROR(draft, key, "duplicate key `%s`: keep one of them",
                               QUOTE(key->text));
        }
    }
    return true;
}

bool
read_is_map(struct draft *draft, const struct draft_name *name, const char *what,
            const char *example)
{
    return name->value->kind == NODE_MAP ||
           DRAFT_ERROR(draft, read_blame((struct pair){name->key, name->value}),
                       "%s must be a map, such as %s", what, example);
}
