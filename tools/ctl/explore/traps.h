/*
 * traps: finds the visits from which an order can no longer end.
 *
 * Thread: main.
 */
#ifndef CTL_EXPLORE_TRAPS_H
#define CTL_EXPLORE_TRAPS_H

#include "explore/graph.h"

struct trap {
    uint32_t visit;
    const struct situation_order *order; /* NULL if there is no such visit. */
};

struct traps {
    struct trap certain;   /* The first visit in which an order is trapped. */
    struct trap suspected; /* The first visit from which the graph shows no end of an order. */
};

/* Examines the orders with these names. */
struct traps traps_find(const struct graph *graph, const struct bytes *names, size_t count);

#endif
