/*
 * filters: fetches the orders that the options on the command line select, one page at a time, for
 * `order list` and `order export`.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_FILTERS_H
#define CTL_ORDERS_FILTERS_H

#include "ctl.h"
#include "orders/range.h"

struct filters {
    struct ctl *ctl;
    uint64_t limit;              /* Orders per page, or 0 for the node's default. */
    struct qo_attributes *match; /* The attributes of --match, or NULL. */
    struct range range;
    struct qo_request *request;
    bool is_incomplete; /* For pages_await_index(). */
};

/* Prepares the request for the first page. The first argument on the command line names the
 * machine. Returns the exit status. Close the filters in any case. */
int filters_open(struct filters *filters, struct ctl *ctl, uint64_t limit);
void filters_close(struct filters *filters);

bool filters_are_descending(const struct filters *filters);

struct qo_result *filters_fetch(struct filters *filters);
/* Like ctl_check_result(), for a result of filters_fetch(). Also fails if that function has
 * reported an incomplete index. */
int filters_check_page(const struct filters *filters, const struct qo_result *page);
/* Prepares the request for the next page. `cursor` comes from the result of the previous page. */
void filters_continue(struct filters *filters, const char *cursor);

/* Reports an error if the state of --state does not exist. A node does not report this, but returns
 * an empty list. Returns EXIT_OK if the state exists. */
int filters_check_state(struct ctl *ctl);

#endif
