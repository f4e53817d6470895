/*
 * since: converts --since to a position in the feed.
 *
 * Thread: main.
 */
#ifndef CTL_CONSUMERS_SINCE_H
#define CTL_CONSUMERS_SINCE_H

#include "ctl.h"

/* Finds the first event at or after --since, or else `last_seq` + 1. `machines` is a list of names,
 * or NULL for all. If retention may have removed such an event, prints a warning and sets
 * `is_truncated_out`. Returns the exit status. */
int since_find(struct ctl *ctl, json_t *machines, uint64_t last_seq, uint64_t *seq_out,
               bool *is_truncated_out);

#endif
