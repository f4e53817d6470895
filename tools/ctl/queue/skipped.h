/*
 * skipped: explains why `quorderctl order take` has taken no order, although there are orders in
 * the state.
 *
 * The command takes an order by sending it an event. If an order refuses the event, the cluster
 * skips the order and reports no error. Without an explanation, a user with a mistake in the
 * command would wait forever.
 *
 * Thread: main.
 */
#ifndef CTL_QUEUE_SKIPPED_H
#define CTL_QUEUE_SKIPPED_H

#include "ctl.h"

/* Looks for one order that the command could have taken. If there is one, prints why the event does
 * not apply to it. `has_backoff` is set if the take has also skipped orders that await a retry. */
void skipped_explain(struct ctl *ctl, bool has_backoff);

#endif
