/*
 * ranges: a set of positions in a queue, in bounded memory. A full set joins its closest
 * ranges. So it may gain positions, which costs a search some time, but it never loses one.
 *
 * Thread: one at a time.
 */
#ifndef QUEUES_RANGES_H
#define QUEUES_RANGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define POSITION_END ((uint64_t)INT64_MAX) /* After every order. */

struct range {
    uint64_t first, last; /* Inclusive. */
};

/* A zeroed set is empty. */
struct ranges {
    struct range *items; /* Sorted; they neither overlap nor touch. */
    uint32_t count, capacity;
    bool ignores_quota; /* Otherwise the set stops growing once half of the quota is used. */
};

/* The memory of a search, in bytes. */
struct quota {
    size_t used, limit;
};

static inline uint64_t
ranges_first(const struct ranges *set)
{
    return set->count > 0 ? set->items[0].first : POSITION_END;
}

void ranges_add(struct ranges *set, struct range range, struct quota *quota);
/* Adds all positions of `from`, and clears it. */
void ranges_move(struct ranges *to, struct ranges *from, struct quota *quota);
/* Removes all positions up to this one. Returns whether the set had the position itself. */
bool ranges_pop_through(struct ranges *set, uint64_t position);
void ranges_clear(struct ranges *set, struct quota *quota);

#endif
