/* See read.h: reads the kinds of resources in a definition, such as `stock`. Thread: any. */
#include <stdlib.h>

#include "code.h"
#include "read.h"

/* Adds the kind `key` unless it is known already. `attribute` names the attribute that lists an
 * order's resources of this kind. It is NULL if the kind appears only in events, and not under
 * `resources`. */
static void
add_kind(struct draft *draft, const struct node *key, const struct node *attribute)
{
    struct draft_names *kinds = &draft->kinds;
    for (uint16_t i = 0; i < kinds->count; i++) {
        if (bytes_equal(kinds->sorted[i].name, key->text)) {
            return;
        }
    }
    if (!read_name(draft, key, key, "a kind of resources")) {
        return;
    }
    if (kinds->count == QO_KINDS_MAX) {
        (void)DRAFT_ERROR(draft, key, "too many kinds of resources: use at most %u", QO_KINDS_MAX);
        return;
    }
    kinds->sorted[kinds->count++] = (struct draft_name){key->text, key, attribute};
}

static bool
changes_capacity(struct bytes keyword)
{
    return bytes_equal(keyword, bytes_text("supplies")) ||
           bytes_equal(keyword, bytes_text("removes")) || bytes_equal(keyword, bytes_text("sets"));
}

/* Adds the kinds under `supplies`, `removes` and `sets` in one entry of an event. In the
 * definition, an event is one YAML map or a list of maps, which are called its entries. */
static void
add_kinds_of_entry(struct draft *draft, const struct node *entry)
{
    const struct node *key = entry->kind == NODE_MAP ? entry->first : NULL;
    for (; key != NULL; key = key->next->next) {
        if (!changes_capacity(key->text) || key->next->kind != NODE_MAP) {
            continue;
        }
        for (const struct node *kind = key->next->first; kind != NULL; kind = kind->next->next) {
            add_kind(draft, kind, NULL);
        }
    }
}

static void
add_kinds_of_event(struct draft *draft, const struct node *event)
{
    add_kinds_of_entry(draft, event);
    const struct node *entry = event->kind == NODE_LIST ? event->first : NULL;
    for (; entry != NULL; entry = entry->next) {
        add_kinds_of_entry(draft, entry);
    }
}

static void
read_kind(struct draft *draft, const struct draft_name *name, struct definition_kind *kind)
{
    struct pair pair = {name->key, name->value};
    kind->name = name->name;
    kind->counts = true;
    if (name->value == NULL) {
        return;
    }
    kind->used = true;
    if (!read_index(draft, &draft->attributes, name->value, read_blame(pair), &kind->attribute)) {
        draft->edges_unknown = true;
        return;
    }
    enum code_type type = code_type_of(draft->definition.attributes[kind->attribute].type);
    kind->counts = type != CODE_TEXT && type != CODE_LIST;
    if (type != CODE_TEXT && type != CODE_LIST && type != CODE_COUNTS && type != CODE_WRONG) {
        (void)DRAFT_ERROR(
            draft, name->value,
            "`%s` cannot name resources: use a string or an enum for one resource, and "
            "a list of strings or counts for several",
            QUOTE(name->value->text));
    }
}

void
read_resources(struct draft *draft, struct pair resources)
{
    struct definition *definition = &draft->definition;
    const struct node *key = NULL;
    draft->kinds.sorted = arena_zalloc(draft->arena, QO_KINDS_MAX * sizeof draft->kinds.sorted[0]);
    if (resources.key != NULL) {
        key = read_map(draft, resources, QO_KINDS_MAX, "{stock: items}");
    }
    for (; key != NULL; key = key->next->next) {
        if (read_first_use(draft, resources.value, key)) {
            add_kind(draft, key, key->next);
        }
    }
    for (uint16_t i = 0; i < draft->events.count; i++) {
        add_kinds_of_event(draft, draft->events.sorted[i].value);
    }
    if (draft->create.key != NULL) {
        add_kinds_of_event(draft, draft->create.value);
    }
    qsort(draft->kinds.sorted, draft->kinds.count, sizeof draft->kinds.sorted[0],
          bytes_compare_items);
    definition->kinds_count = draft->kinds.count;
    definition->kinds = mem_zalloc(definition->kinds_count * sizeof definition->kinds[0]);
    for (uint16_t i = 0; i < definition->kinds_count; i++) {
        read_kind(draft, &draft->kinds.sorted[i], &definition->kinds[i]);
    }
}
