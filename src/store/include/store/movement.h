/*
 * movement: the change of one resource by one event, as events store it from LEVEL_7 on.
 *
 * The movements of a countable resource form a chain, its history. The resource's record has the
 * seq of the newest one (store/resource.h), and each has the seq of the one before. A resource.put
 * is no event, so the next movement records what the puts have changed since the previous one.
 *
 * Thread: any; pure. Memory: decoded movements point into the list.
 */
#ifndef STORE_MOVEMENT_H
#define STORE_MOVEMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

/* The part of a resource's history that precedes a movement, or the present. */
struct history_link {
    uint64_t seq; /* The previous event of the resource, or 0 if there is none. */
    bool is_cut;  /* `seq` is 0, but the resource may have changed before LEVEL_7. */
    /* The sum of the changes by resource.put after that event, and the time of the last of them. */
    int64_t put_change;
    int64_t put_at; /* 0 if unknown. */
};

struct movement {
    struct bytes kind, name;
    /* The value for the key `resources`. It is `capacity_change - held_change`, unless the order
     * has spent more than the capacity. */
    int64_t freed;
    bool counts;            /* The kind is countable. Otherwise the following fields are 0. */
    int64_t capacity, held; /* After the event. */
    int64_t capacity_change, held_change;
    struct history_link before;
};

/* Appends a movement of the event `seq` to a list, which must be sorted by kind and name.
 * `begins_kind` is set for the first movement of each kind. */
void movement_append(struct buf *list, uint64_t seq, const struct movement *movement,
                     bool begins_kind);

struct movements {
    struct cursor cursor;
    uint64_t seq;
    struct movement current;
    bool begins_kind; /* `current` is the first movement of its kind. */
};
/* `list` belongs to the event `seq`, and may be BYTES_NONE. */
struct movements movements_begin(struct bytes list, uint64_t seq);
/* Sets `current`, or returns false at the end. Ends the node if the list does not decode. */
bool movements_next(struct movements *movements);

/* Reports whether the list has a countable resource that the filter selects. The filter has sorted
 * strings, each either a kind or `kind/name`. */
bool movements_match(struct bytes list, uint64_t seq, const struct bytes *filter, size_t count);

#endif
