/*
 * traps: finds the visits from which an order can no longer end.
 *
 * A search that stops at its bound still reports a trap if the definitions prove it, as when `paid`
 * only grows and has passed the `total` that the exit needs.
 *
 * Thread: main.
 */
#ifndef CTL_EXPLORE_TRAPS_H
#define CTL_EXPLORE_TRAPS_H

#include "flows/explore/graph.h"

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
