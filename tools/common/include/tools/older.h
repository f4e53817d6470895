/*
 * older: reads the events before the feed's `first_seq`.
 *
 * Each machine has its own `first_seq`, and the feed rejects a read from an earlier position unless
 * its filter omits that machine. So the read begins with the machines that have the oldest events,
 * and adds each further one at its `first_seq`. Thread: any.
 */
#ifndef TOOLS_OLDER_H
#define TOOLS_OLDER_H

#include <jansson.h>

#include "quorder.h"

/* Sets the filter of a feed.read from `*from_seq` on, and moves that seq to the oldest event.
 * `machines` is from keep.status. Returns the seq at which the filter changes. If no filter is
 * needed any more, sets none and returns UINT64_MAX. */
uint64_t older_select(const json_t *machines, uint64_t *from_seq, struct qo_request *read);

#endif
