/*
 * skipped: explains why `quorderctl order take` has left orders in their state.
 *
 * If an order refuses the event, the cluster skips it and reports no error. Without an explanation,
 * a user with a mistake in the command would wait forever.
 *
 * Thread: main.
 */
#ifndef CTL_QUEUE_SKIPPED_H
#define CTL_QUEUE_SKIPPED_H

#include "ctl.h"

/* If there is a matching order, prints why the event does not apply to it. */
void skipped_explain(struct ctl *ctl);

#endif
