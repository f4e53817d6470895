/* See members.h. Thread: main. */
#include "files/members.h"

#include <string.h>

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
    const char *path = columns->names[field.source], *key = NULL, *name_key = NULL;
    json_t *parents = find_parents(object, path, &key);
    json_t *name_parents =
        field.has_name ? find_parents(object, columns->names[field.name_source], &name_key) : NULL;
    for (size_t i = 0; i < json_array_size(parents); i++) {
        json_t *parent = json_array_get(parents, i);
        const struct member member = {.key = path,
                                      .field = field,
                                      .value = json_object_get(parent, key),
                                      .item_name = json_array_get(name_parents, i) == parent
                                                       ? json_object_get(parent, name_key)
                                                       : NULL,
                                      .is_nested = key != path,
                                      .is_repeated = json_array_size(parents) > 1 &&
                                                     !field.has_name && !field.is_sum};
        if (member.value != NULL) {
            visitor.visit(visitor.context, &member);
        }
    }
    json_decref(parents);
    json_decref(name_parents);
}

static void
visit_keys(const struct columns *columns, json_t *object, bool is_inner, struct visitor visitor)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(object, key, value)
    {
        const struct member member = {.key = key,
                                      .field = {.content = columns_of_key(columns, key, is_inner),
                                                .zeros = columns_zeros_of_key(columns, key)},
                                      .value = value};
        if (is_inner || strcmp(key, "attributes") != 0 || !json_is_object(value)) {
            visitor.visit(visitor.context, &member);
        }
    }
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
        const struct field field = {
            .source = i, .content = columns->contents[i], .zeros = columns->zeros[i]};
        if (field.content != COLUMN_IGNORED && strchr(columns->names[i], '.') != NULL &&
            json_object_get(object, columns->names[i]) == NULL) {
            visit_path(columns, object, field, visitor);
        }
    }
    for (uint32_t i = 0; i < columns->items_count; i++) {
        visit_path(columns, object, columns->items[i], visitor);
    }
}
