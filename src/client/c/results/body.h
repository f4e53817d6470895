/*
 * body: keeps the complete encoded answer, so that each of its keys can be read by name, including
 * those for which the structs of the API have no field.
 *
 * Thread: any, after body_copy() has returned. Memory: the body is in the arena that was passed to
 * body_copy(), and values point into the body.
 */
#ifndef CLIENT_RESULTS_BODY_H
#define CLIENT_RESULTS_BODY_H

#include "common/arena.h"
#include "quorder.h"
#include "wire/reader.h"

struct body {
    struct bytes raw;     /* Whole MessagePack objects. */
    const char *stringed; /* The same bytes, but with a NUL after each string. */
};

/* The encoded form of an order or event. qo_order_value() and qo_event_value() read from it. The
 * field `attributes` of struct qo_order and struct qo_event points to the array `attributes` below,
 * so both functions compute the address of this struct from that pointer. A separate pointer cannot
 * be added to those public structs: callers have arrays of them, so their size must not change. */
struct body_part {
    const struct body *body;
    struct bytes map; /* In `body->raw`. */
    struct qo_attribute attributes[];
};

/* Makes a body from a copy of complete MessagePack objects. */
const struct body *body_copy(struct arena *arena, struct bytes objects);

/* Decodes `raw`, which is one object inside `body->raw`. Returns false and writes nothing if the
 * object has a MessagePack extension type. */
bool body_read(const struct body *body, struct bytes raw, struct qo_value *value_out);

/* Reads the value of `key` in `map`, which is in `body->raw`, or all of `map` if `key` is NULL.
 * Returns false and writes nothing if there is no such key or `map` is not a map. */
bool body_value(const struct body *body, struct bytes map, const char *key,
                struct qo_value *value_out);

/* Reads the name and value of the next attribute. `reader` must point into a valid map of
 * attributes in `body->raw`. */
struct qo_attribute body_attribute(const struct body *body, struct wire_reader *reader);

#endif
