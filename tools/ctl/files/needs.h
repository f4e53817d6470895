/*
 * needs: finds the orders, unique values and resources on which a command depends.
 *
 * The machines decide the operations and their effects, without changing the mirror. An effect on
 * an order that is not copied yet cannot be followed. So the caller repeats the search until
 * mirror_fetch() adds no more orders.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_NEEDS_H
#define CTL_FILES_NEEDS_H

#include "files/mirror.h"

/* An order as the command would leave it. */
struct reached_order {
    struct reached_order *next;
    struct bytes id;
    const struct machine *machine;
    uint16_t state;
    uint64_t version;
    struct bytes attributes;
};

/* Names everything that the operations of the command need to the mirror (mirror_want_order() and
 * others). Returns a list of the orders that the command may change, which is in `arena`. */
const struct reached_order *needs_find(struct mirror *mirror, const struct command *command,
                                       struct arena *arena);

#endif
