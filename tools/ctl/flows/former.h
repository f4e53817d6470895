/*
 * former: explains the failure of a flow's line that was written for an earlier version.
 *
 * Thread: any.
 */
#ifndef CTL_FLOWS_FORMER_H
#define CTL_FLOWS_FORMER_H

#include "machine/machine.h"

/* If `line` has a state, an event, an attribute or an enum value that only earlier versions of
 * `machine` declare, appends that name and the remedy to the message in `why`. `machine` may be
 * NULL. */
void former_explain(const struct machine *machine, struct bytes line, struct buf *why);

#endif
