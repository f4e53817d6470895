/*
 * search: lists and groups orders by their histories, for --failing, --why and --last-reason. Nodes
 * have no index for these, so it reads the history of each order that the other filters select.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_SEARCH_H
#define CTL_ORDERS_SEARCH_H

#include "orders/filters.h"

enum search_output {
    SEARCH_ORDERS, /* One page of orders, or all pages with --all. */
    SEARCH_GROUPS, /* Counts by state, last event and last reason. */
};

/* Returns the exit status. */
int search_print(struct filters *filters, enum search_output output);

#endif
