/*
 * cost: an estimate of the memory and the work that commands need, in bytes.
 *
 * From LEVEL_8 on, the cost decides where an entry is cut (apply/apply.h), whether a group is
 * refused, and where a take, an erasure or a removal stops. So it must be the same on every member:
 * it never depends on the cache, on stale rows or on the size of a struct. Only a new level may
 * change what is charged.
 *
 * A group is checked before each of its events claims resources (step.c). So it can exceed its
 * limit by one event, and its first event is refused only for its expressions.
 *
 * Thread: state.
 */
#ifndef APPLY_COST_H
#define APPLY_COST_H

#include "state.h"

enum {
    COST_ORDER = 512,      /* An order that is examined. Its attributes are added. */
    COST_EVENT = 1024,     /* An event that is written or read. */
    COST_MIGRATION = 4096, /* The decision about a migration, even if the order is left. */
    COST_USE = 64,       /* A resource that an order holds or supplies, even if it is unchanged. */
    COST_RESOURCE = 512, /* A resource that is read or changed. */
    COST_ROW = 256,      /* Another row: of an index, a unique value, a request id or a consumer. */
    /* Written bytes are copied several times before they are in the store. */
    COST_ATTRIBUTE_BYTE = 2,
    COST_NAME_BYTE = 6,
    /* Added for each byte of an order above COST_LARGE_SIZE. Measured: a changed order needs almost
     * six times its size. Below FEATURE_LARGE_ORDERS, not even a timeout reaches this size, so the
     * costs of those orders stay the same. */
    COST_LARGE_BYTE = 4,
    COST_LARGE_SIZE = 2 * QO_ATTRIBUTES_SMALL_MAX + 1024,
};

static inline void
cost_add(struct apply *apply, uint64_t cost)
{
    apply->cost.spent += cost;
}

/* Reports whether the cost has grown by more than `limit` since it was `since`. */
static inline bool
cost_exceeds(const struct apply *apply, uint64_t since, uint64_t limit)
{
    return apply->cost.spent - since > limit && apply->applied.level >= FEATURE_COST;
}

static inline void
cost_begin_group(struct apply *apply)
{
    uint64_t limit =
        apply->applied.level >= FEATURE_COST ? apply->cost.spent + QO_GROUP_COST_MAX : UINT64_MAX;
    apply->limit_lowered = limit > apply->light_limit ? limit - apply->light_limit : 0;
    apply->cost.limit = limit - apply->limit_lowered;
    apply->releases_freely = apply->applied.level >= FEATURE_COST;
}

static inline bool
cost_refuses_group(const struct apply *apply)
{
    return apply->cost.spent > apply->cost.limit;
}

static inline uint64_t
cost_of_stored_event(const struct event_record *event)
{
    return COST_EVENT + COST_ATTRIBUTE_BYTE *
                            (event->attributes.size + event->held.size + event->resources.size +
                             event->movements.size + event->not_done.size);
}

#endif
