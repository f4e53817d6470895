/*
 * failing: `order list --failing`. Nodes have no index of failing orders, so the command reads the
 * history of each order that the other filters select.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_FAILING_H
#define CTL_ORDERS_FAILING_H

#include "orders/filters.h"

/* Prints one page of failing orders, or all pages with --all. Returns the exit status. */
int failing_print(struct filters *filters);

#endif
