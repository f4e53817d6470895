/*
 * operations: converts the values of a JSON file to the operations of a batch.
 *
 * Each value becomes a `struct line` and an operation. If a value is invalid, its line has a
 * description of the problem, and the other lines are not affected. Attributes are converted last,
 * when the machines of all orders are known.
 *
 * Thread: main. Memory: lines are valid until operations_clear().
 */
#ifndef CTL_ORDERS_OPERATIONS_H
#define CTL_ORDERS_OPERATIONS_H

#include "ctl.h"
#include "machines/cache.h"
#include "tools/items.h"

struct line {
    json_t *json; /* The value from the file. The operation's strings point into it. */
    struct qo_attributes *attributes;
    uint64_t number, line; /* As in struct item (tools/items.h). */
    char request_id[QO_REQUEST_ID_MAX + 1];
    char *problem; /* A whole sentence, or NULL if the operation is valid. */
    json_t *row;   /* The result for the output, or NULL if it is not known yet. */
};

struct operations {
    struct ctl *ctl;
    struct machine_cache cache;
    bool is_atomic;
    struct line lines[QO_OPERATIONS_MAX];
    struct qo_operation items[QO_OPERATIONS_MAX]; /* items[i] is the operation in lines[i]. */
    uint32_t count;
    size_t bytes; /* The total size of `lines` in the file. */
};

/* Adds a line, for which there must be room. Takes ownership of the item's value. */
void operations_add(struct operations *list, const struct item *item);
/* Converts the attributes of all lines to the types that the machines declare. */
void operations_convert(struct operations *list);
void operations_clear(struct operations *list);

/* `text` is the `message` or `field` of an error from a node. Returns it without the indexes of
 * operations, which mean nothing to the user: `operations[3].id` becomes `id`. If the node has
 * truncated the string in the middle of a UTF-8 character, the bytes of the incomplete character
 * become '?'. */
json_t *operations_shorten(const char *text);

#endif
