/*
 * take: the `candidates` of a COMMAND_TAKE (apply/entry.h), from LEVEL_10 on.
 *
 * The leader searches the queue outside the log (queues/search.h), and lists the orders to take.
 * Every member checks them again, so the result depends only on the log. The list also has guards,
 * which end the take if an older order may have become eligible since the search.
 *
 *   item = kind:u8 name:bytes8 number:le64, and for TAKE_UNLESS_FREE: resource_kind:le16
 *
 * Thread: any; pure.
 */
#ifndef APPLY_TAKE_H
#define APPLY_TAKE_H

#include "common/bytes.h"

enum take_item_kind {
    /* Takes the order `name`, if it is still in the state that it entered at the seq `number`. If
     * it refuses the event, the take ends. */
    TAKE_ORDER = 1,
    /* Ends the take if such an order is still in that state. An earlier take has reserved it. */
    TAKE_UNLESS_WAITING = 2,
    /* Ends the take if more than `number` units of the resource `name` are free. */
    TAKE_UNLESS_FREE = 3,
};

enum { TAKE_GUARDS_MAX = 64 };

struct take_item {
    enum take_item_kind kind;
    struct bytes name;
    uint64_t number;
    uint16_t resource_kind; /* Its number in the registry. */
};

void take_item_put(struct buf *list, const struct take_item *item);
/* Returns false at the end of the list, and at a malformed item. */
bool take_item_next(struct cursor *list, struct take_item *item_out);
bool take_items_valid(struct bytes list);

#endif
