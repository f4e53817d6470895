/*
 * members: finds the values of a JSON object that belong to an order. These are its own members,
 * those of its object `attributes`, and those that a --map names by a path such as `customer.email`
 * or `line_items.quantity`. A path through a list has one value for each element.
 *
 * In a map such as `lines.price.cents=prices[lines.variant.sku]`, the common beginning of the two
 * paths leads to the items. The rest of each path is followed from the item.
 *
 * Thread: main.
 */
#ifndef TOOLS_FILES_MEMBERS_H
#define TOOLS_FILES_MEMBERS_H

#include "columns.h"

struct member {
    const char *key; /* The key or the path. */
    struct field field;
    json_t *value;     /* NULL if an item does not have the key. */
    json_t *item_name; /* For a map such as `quantity=goods[sku]`; NULL if it is missing. */
    bool has_several_names;
    bool is_excluded; /* The value belongs to an item without a name, in a map with `[sku?]`. */
    bool is_dropped;  /* The item is not imported. Only one map reports this for each item. */
    bool is_nested;   /* `key` is a path. */
    bool is_repeated; /* The path has several values, but the attribute takes only one. */
};

/* Returns the value of a key, which matches like a column's title, or else of a path, or NULL. */
json_t *members_find(json_t *object, const char *path);

/* Calls `visit` for each value, also for null and for unknown keys. */
void members_visit(const struct columns *columns, json_t *object,
                   void (*visit)(void *context, const struct member *member), void *context);

#endif
