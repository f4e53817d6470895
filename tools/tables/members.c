/* See members.h. Thread: main. */
#include "members.h"

#include <string.h>

#include "tables/csv.h"

struct visitor {
    void (*visit)(void *context, const struct member *member);
    void *context;
};

/* Returns a new list of the objects that may contain the last key of `path`, and sets `*key_out` to
 * this key. A key that itself has a dot takes precedence over a path. */
static json_t *
find_parents(json_t *object, const char *path, const char **key_out)
{
    json_t *parents = json_pack("[O]", object);
    const char *dot = json_object_get(object, path) == NULL ? strchr(path, '.') : NULL;
    for (; dot != NULL; path = dot + 1, dot = strchr(path, '.')) {
        json_t *next = json_array();
        for (size_t i = 0; i < json_array_size(parents); i++) {
            json_t *value =
                json_object_getn(json_array_get(parents, i), path, (size_t)(dot - path));
            if (json_is_array(value)) {
                (void)json_array_extend(next, value);
            } else if (value != NULL) {
                (void)json_array_append(next, value);
            }
        }
        json_decref(parents);
        parents = next;
    }
    *key_out = path;
    return parents;
}

static void
visit_path(const struct columns *columns, json_t *object, struct field field,
           struct visitor visitor)
{
    const char *path = columns->names[field.source], *key = NULL;
    json_t *parents = find_parents(object, path, &key);
    for (size_t i = 0; i < json_array_size(parents); i++) {
        const struct member member = {.key = path,
                                      .field = field,
                                      .value = json_object_get(json_array_get(parents, i), key),
                                      .is_nested = key != path,
                                      .is_repeated = json_array_size(parents) > 1};
        if (member.value != NULL) {
            visitor.visit(visitor.context, &member);
        }
    }
    json_decref(parents);
}

/* -- Item maps ------------------------------------------------------------------------------- */

/* The visit of one item map in one order. */
struct walk {
    const struct columns *columns;
    json_t *order;
    struct visitor visitor;
    bool reports_drops; /* This is the first map with its path of names. */
};

/* Returns the size of the path to the items of a map with names, including its last dot. */
static size_t
items_path_size(const struct walk *walk, const struct field *field)
{
    const char *path = walk->columns->names[field->source];
    const char *name_path = walk->columns->names[field->name_source];
    size_t size = 0;
    if (json_object_get(walk->order, path) != NULL ||
        json_object_get(walk->order, name_path) != NULL) {
        return 0;
    }
    for (size_t i = 0; path[i] != '\0' && path[i] == name_path[i]; i++) {
        size = path[i] == '.' ? i + 1 : size;
    }
    return size;
}

static bool
is_name(json_t *value)
{
    return json_is_number(value) || json_string_length(value) > 0;
}

/* Returns the value at `path` in an item, or NULL. Prefers a value that can be a name. */
static json_t *
find_name(json_t *item, const char *path, bool *has_several_out)
{
    const char *key = NULL;
    json_t *parents = item != NULL ? find_parents(item, path, &key) : NULL, *name = NULL;
    *has_several_out = false;
    for (size_t i = 0; i < json_array_size(parents); i++) {
        json_t *value = json_object_get(json_array_get(parents, i), key);
        if (!is_name(name)) {
            name = value;
        } else if (is_name(value) && !json_equal(name, value)) {
            *has_several_out = true;
        }
    }
    json_decref(parents);
    return name;
}

/* Returns whether `node`, to which the first `at` bytes of `path` lead, is an item that a map with
 * `[sku?]` excludes. */
static bool
is_excluded(const struct walk *walk, json_t *node, const char *path, size_t at)
{
    for (uint32_t i = 0; i < walk->columns->items_count; i++) {
        const struct field *field = &walk->columns->items[i];
        const char *name_path = walk->columns->names[field->name_source];
        bool unused = false;
        if (field->skips_unnamed && items_path_size(walk, field) == at &&
            strncmp(path, name_path, at) == 0 &&
            !is_name(find_name(node, name_path + at, &unused))) {
            return true;
        }
    }
    return false;
}

/* Follows the path `member.key` from its byte `at`, where it has reached `node`. Continues if
 * `node` is NULL, so that a missing value is visited too. Recurses once for each dot. */
static void /* NOLINTNEXTLINE(misc-no-recursion) */
follow_path(const struct walk *walk, json_t *node, size_t at, struct member member)
{
    member.is_excluded = member.is_excluded || is_excluded(walk, node, member.key, at);
    if (member.field.has_name && at == items_path_size(walk, &member.field)) {
        member.item_name = find_name(node, walk->columns->names[member.field.name_source] + at,
                                     &member.has_several_names);
        member.is_dropped = walk->reports_drops && !is_name(member.item_name) && node != NULL &&
                            !json_is_null(node) && (at > 0 || member.is_excluded);
    }
    const char *rest = member.key + at, *dot = strchr(rest, '.');
    member.value = json_object_get(node, rest);
    if (member.value != NULL || dot == NULL) {
        member.is_nested = at > 0;
        /* Otherwise the order is rejected, because its item has a number but no name. */
        member.is_dropped &=
            member.is_excluded || member.value == NULL || json_is_null(member.value);
        walk->visitor.visit(walk->visitor.context, &member);
        return;
    }
    json_t *child = json_object_getn(node, rest, (size_t)(dot - rest));
    for (size_t i = 0; i == 0 || i < json_array_size(child); i++) {
        follow_path(walk, json_is_array(child) ? json_array_get(child, i) : child,
                    (size_t)(dot + 1 - member.key), member);
        member.is_dropped = false;
    }
}

static void
visit_item_map(const struct columns *columns, json_t *object, uint32_t index,
               struct visitor visitor)
{
    const struct field *field = &columns->items[index];
    struct walk walk = {columns, object, visitor, true};
    for (uint32_t i = 0; i < index; i++) {
        if (columns->items[i].has_name && columns->items[i].name_source == field->name_source) {
            walk.reports_drops = false;
        }
    }
    follow_path(&walk, object, 0,
                (struct member){.key = columns->names[field->source], .field = *field});
}

/* -- Objects --------------------------------------------------------------------------------- */

static void
visit_keys(const struct columns *columns, json_t *object, bool is_inner, struct visitor visitor)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(object, key, value)
    {
        const struct member member = {
            .key = key, .field = columns_field_of_key(columns, key, is_inner), .value = value};
        if (is_inner || strcmp(key, "attributes") != 0 || !json_is_object(value)) {
            visitor.visit(visitor.context, &member);
        }
    }
}

json_t *
members_find(json_t *object, const char *path)
{
    const char *key = NULL;
    json_t *value = json_object_get(object, path);
    if (value != NULL) {
        return value;
    }
    json_object_foreach(object, key, value)
    {
        if (csv_find_name(bytes_text(key), &path, 1) >= 0) {
            return value;
        }
    }
    for (const char *dot = strchr(path, '.'); dot != NULL; dot = strchr(path, '.')) {
        object = json_object_getn(object, path, (size_t)(dot - path));
        path = dot + 1;
    }
    return json_object_get(object, path);
}

void
members_visit(const struct columns *columns, json_t *object,
              void (*visit)(void *context, const struct member *member), void *context)
{
    const struct visitor visitor = {visit, context};
    if (!json_is_object(object)) {
        return;
    }
    visit_keys(columns, object, false, visitor);
    visit_keys(columns, json_object_get(object, "attributes"), true, visitor);
    for (uint32_t i = 0; i < columns->maps_count; i++) {
        const struct field field = {.source = i,
                                    .content = columns->contents[i],
                                    .zeros = columns->zeros[i],
                                    .is_negated = columns->is_negated[i]};
        if (field.content != COLUMN_IGNORED && strchr(columns->names[i], '.') != NULL &&
            json_object_get(object, columns->names[i]) == NULL) {
            visit_path(columns, object, field, visitor);
        }
    }
    for (uint32_t i = 0; i < columns->items_count; i++) {
        visit_item_map(columns, object, i, visitor);
    }
}
