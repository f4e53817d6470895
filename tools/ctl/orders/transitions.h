/*
 * transitions: `order transition --selection`, which sends one event to many orders.
 *
 * Each request expects the version in the file, so an order that has changed since is skipped.
 * Request ids are scoped to their order, so all requests share the user's id. It does not depend on
 * the version: an order that has failed back into its state and is listed again gets no second
 * event.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_TRANSITIONS_H
#define CTL_ORDERS_TRANSITIONS_H

#include "ctl.h"

/* Sends or previews the events, prints the result, and returns the exit status. */
int transitions_run(struct ctl *ctl);

#endif
