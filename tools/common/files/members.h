/*
 * members: finds the values of a JSON object that belong to an order. These are its own members,
 * those of its object `attributes`, and those that a --map names by a path such as `customer.email`
 * or `line_items.quantity`. A path through a list has one value for each element.
 *
 * Thread: main.
 */
#ifndef TOOLS_FILES_MEMBERS_H
#define TOOLS_FILES_MEMBERS_H

#include "files/columns.h"

struct member {
    const char *key; /* The key or the path. */
    struct field field;
    json_t *value;
    json_t *item_name; /* For a map such as `quantity=goods[sku]`; NULL if it is missing. */
    bool is_nested;    /* `key` is a path. */
    bool is_repeated;  /* The path has several values, but the attribute takes only one. */
};

/* Calls `visit` for each value, also for null and for unknown keys. */
void members_visit(const struct columns *columns, json_t *object,
                   void (*visit)(void *context, const struct member *member), void *context);

#endif
