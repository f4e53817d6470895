/*
 * needs: finds the orders, unique values and resources on which a command depends, so that a dry
 * run can copy them from the cluster.
 *
 * The search runs each operation through its machine, and follows its *effects*: the creations and
 * events that the machine's rules cause for other orders. It changes no data in the mirror, the
 * local copy of the cluster (mirror.h). An effect on an order that has not been copied yet cannot
 * be followed. So the caller alternates between the search and mirror_fetch(), until mirror_fetch()
 * adds no more orders.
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

/* Marks everything that the command needs for the next mirror_fetch(), with mirror_want_order() and
 * similar functions. Returns a list of the orders that the command may change. The list is
 * allocated in `arena`. */
const struct reached_order *needs_find(struct mirror *mirror, const struct command *command,
                                       struct arena *arena);

#endif
