/* scan: the state of a search and of its current slice, for the files of this module.
 * Thread: one at a time. */
#ifndef QUEUES_SCAN_H
#define QUEUES_SCAN_H

#include "apply/forecast.h"
#include "skips.h"

struct search {
    uint16_t machine, list;
    struct skips skips;
    uint64_t slices;
    /* The cache reflects the store up to here. */
    uint64_t seq, index;
    uint32_t definitions;
    uint8_t level;
};

/* A row of the queue. Its record is read on demand, and once for all filters. */
struct row {
    /* Ends at the order's position, and includes the gap before it, so that the ranges of
     * neighbours touch. */
    struct range range;
    struct bytes id;
    bool is_loaded, is_waiting;
    struct order_record record;
};

struct scan {
    struct search *search;
    struct slice *slice;
    struct store_view *view;
    const struct registry *registry;
    struct forecast *forecast;
    struct list filters;     /* The active ones, which have seekers. */
    struct buf reservations; /* See examine.c. */
    uint32_t reserved_count;
    uint32_t partly_served; /* Seekers that have some candidates, and want more. */
    uint64_t work;          /* Without that of `forecast`. */
    struct store_list *list;
    struct row row;
    struct buf encoded; /* The record of `row`. */
};

/* -- changes.c --------------------------------------------------------------------------------- */

/* Ends the skips that changes of the store have made obsolete. Returns false if more changes remain
 * for the next slice. */
bool changes_follow(struct scan *scan);

/* -- examine.c --------------------------------------------------------------------------------- */

/* Reserves the candidates of the takes in flight, and assumes that these succeed. */
void examine_holders(struct scan *scan);
/* Gives the current row to the filter's first seeker, or records why it is skipped. The caller has
 * removed its position from the filter. Returns false if it was skipped. */
bool examine_row(struct scan *scan, struct filter *filter);

#endif
