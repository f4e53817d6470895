/*
 * operations: converts JSON values, the lines of `order batch`, to the operations of a batch.
 *
 * Each value becomes a `struct line` and an operation. If a value is invalid, its line has a
 * description of the problem, and the other lines are not affected. Attributes are converted last,
 * when the machines of all orders are known.
 *
 * struct qo_operation cannot express an amendment. Its `method` is QO_METHOD_NAMED, and the caller
 * sends operations_params() instead.
 *
 * Thread: one in the process (tools/times.h). Memory: lines are valid until operations_clear().
 */
#ifndef TOOLS_OPERATIONS_H
#define TOOLS_OPERATIONS_H

#include "common/limits.h"
#include "machine/machine.h"
#include "quorder.h"
#include "tables/items.h"

/* The maximum size of the JSON lines that are sent in one request. It is well below the limit of a
 * message, because the request can be larger than these lines: `1e1,` has 4 bytes in JSON but 9 in
 * MessagePack, and a request id is added to every line. */
enum { LINES_BYTES_MAX = (int)QO_MESSAGE_MAX / 8 * 3 };

struct line {
    json_t *json; /* The value that was added. The operation's strings point into it. */
    struct qo_attributes *attributes;
    json_t *values;        /* The same attributes as JSON. */
    uint64_t number, line; /* As in struct item (tables/items.h). */
    int64_t now_us;        /* The time that `now` means in attributes; 0: the clock. */
    char request_id[QO_REQUEST_ID_MAX + 1];
    char *problem; /* A whole sentence, or NULL if the operation is valid. */
    json_t *row;   /* The result for the output, or NULL if it is not known yet. */
};

/* The reads from the cluster that operations_convert() needs. Both return NULL on failure. */
struct operations_lookups {
    /* `name` may be NULL or invalid. Version 0 is the latest. */
    const struct machine *(*find_machine)(void *context, const char *name, uint64_t version);
    struct qo_result *(*call)(void *context, struct qo_request *request);
    void *context;
};

struct operations {
    struct operations_lookups lookups;
    /* A line without a request id gets this one, followed by its number. If this is NULL, the
     * caller sets the missing ids. */
    const char *request_id;
    bool is_atomic;
    /* The relay leaves this unset: a message must not bypass the rules of a machine. */
    bool allows_amendments;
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

bool operations_is_amendment(const json_t *value);
/* Returns a valid, converted line as a new object with the keys of an operation of order.batch. */
json_t *operations_params(const struct line *line);

/* `text` is the `message` or `field` of an error from a node. Returns it without the indexes of
 * operations, which mean nothing to the user: `operations[3].id` becomes `id`. If the node has
 * truncated the string in the middle of a UTF-8 character, the bytes of the incomplete character
 * become '?'. */
json_t *operations_shorten(const char *text);

#endif
