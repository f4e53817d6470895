/*
 * amendments: migrates all live orders of a machine to another version of that machine. An order is
 * live until it reaches a final state.
 *
 * `order.list` returns the orders, and each one is amended separately: `order.amend` sets its new
 * version of the machine. If an order has changed since it was listed, it is read again, and the
 * amendment is repeated. If the user runs the command again, it continues the migration: it skips
 * the orders that already use the new version of the machine. Each request id contains the order's
 * own version number, so an order from an outdated list is not amended twice.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_AMENDMENTS_H
#define CTL_ORDERS_AMENDMENTS_H

#include "ctl.h"

/* Migrates the orders, prints the result, and returns the exit status. `attributes` may be NULL. */
int amendments_run(struct ctl *ctl, const struct qo_attributes *attributes);

#endif
