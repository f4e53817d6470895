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
    const struct list *filters; /* The active ones. */
    struct buf reservations;    /* See examine.c. */
    uint32_t reserved_count;
    uint32_t partly_served; /* Seekers that have some candidates, and want more. */
    uint64_t work;          /* Without that of `forecast`. */
    struct store_list *list;
    struct row row;
    struct buf encoded; /* The record of `row`. */
};

/* -- rows.c ------------------------------------------------------------------------------------ */

/* Moves to the first row at or after the position. Without one, returns false, and the row's range
 * ends at the last event. */
bool rows_move_to(struct scan *scan, uint64_t position);
/* Reads the order of the current row, and reports whether it is still at its position. */
bool rows_load(struct scan *scan);
/* Makes an order the current row, and calls rows_load(). Not allowed after rows_move_to(). */
bool rows_load_order(struct scan *scan, struct bytes id, uint64_t position);

/* -- seekers.c --------------------------------------------------------------------------------- */

/* Resets the slice's seekers. Unless it is already unfinished, activates their filters. */
void seekers_begin_slice(struct scan *scan);
/* Sets the result, and adds the seeker to those of the slice. */
void seekers_report(struct scan *scan, struct seeker *seeker, enum search_result result);
/* Moves all staying seekers to the slice, so that their filters can be freed. */
void seekers_recall(struct scan *scan);
/* Withdraws the seekers that do not stay. */
void seekers_end_slice(struct scan *scan);

/* -- routes.c and cohorts.c -------------------------------------------------------------------- */

/* Gives the loaded row to the matching filters of the cohort, and returns their number. For an
 * edited order, `cohort` is NULL, which stands for all cohorts that have passed it. */
uint32_t routes_deliver(struct scan *scan, const struct cohort *cohort);
/* Reports whether takes wait for the cohort to reach the end of the queue. Accepts NULL. */
bool cohort_lags(const struct scan *scan, const struct cohort *cohort);
/* Routes rows until `scan->work` reaches `work_end`, and returns their number. A merge may free the
 * cohort. */
uint32_t cohort_advance(struct scan *scan, struct cohort *cohort, uint64_t work_end);
/* Returns the first or the last cohort that lags, or NULL. */
struct cohort *cohorts_find_lagging(const struct scan *scan, bool wants_first);
/* Does one slice's routing. */
void cohorts_advance(struct scan *scan);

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
