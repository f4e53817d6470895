/*
 * overview: `order count` without a machine. Its cost depends on the number of live states, and
 * not on the number of orders.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_OVERVIEW_H
#define CTL_ORDERS_OVERVIEW_H

#include "ctl.h"

/* Prints each live state that has orders. Returns the exit status. */
int overview_print(struct ctl *ctl);

#endif
