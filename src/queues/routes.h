/*
 * routes: finds the filters whose `match` an order has, without visiting the other filters.
 *
 * A filter with `match` is *routed*: it does not walk the queue itself, but receives the positions
 * of its orders. Routed filters that have come equally far form a *cohort*, which reads each order
 * once for all of them. A new filter starts at position 0, and cohorts merge when they meet.
 *
 * A hash table has each filter under one of its values, in the loosest form that an index can have.
 * So the lookup only preselects, and indexes_match() decides.
 *
 * Thread: one at a time.
 */
#ifndef QUEUES_ROUTES_H
#define QUEUES_ROUTES_H

#include "queues/search.h"

struct cohort {
    uint64_t position; /* Its filters have received their orders up to here, and no later ones. */
    struct list filters;
    uint32_t seekers_count;
    bool is_behind; /* It has used up a slice, and has neither finished nor served a take since. */
    bool has_stalled; /* One of its filters may have `is_stalled`. */
    struct list_link link;
};

/* A part of each filter. */
struct route {
    struct cohort *cohort; /* NULL without `match`. */
    struct bytes match;
    uint64_t hash;
    struct list_link link; /* In the cohort, or in `unrouted`. */
    struct list_link bucket_link;
};

struct routes {
    struct list cohorts;  /* The highest position comes first. */
    struct list unrouted; /* The filters without `match`. */
    struct buf names;     /* The attributes of the values in the table, as bytes8. */
};

struct skips;

/* Adds a new filter, whose `route.match` is set. */
void routes_add(struct skips *skips, struct filter *filter);
void routes_remove(struct skips *skips, struct filter *filter);
/* Merges a cohort with the one ahead of it. Frees one of them, and returns the other. */
struct cohort *routes_merge(struct skips *skips, struct cohort *cohort, struct cohort *ahead);

#endif
