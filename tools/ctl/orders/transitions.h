/*
 * transitions: `order transition --selection`, which sends one event to many orders.
 *
 * Each request expects the version in the file, so an order that has changed since is skipped.
 * The request id does not depend on that version, so an order that has failed back into its state
 * and is listed again gets no second event.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_TRANSITIONS_H
#define CTL_ORDERS_TRANSITIONS_H

#include "ctl.h"

/* Sends or previews the events, prints the result, and returns the exit status. */
int transitions_run(struct ctl *ctl);

#endif
