/*
 * scrubber: reads all tables of the store at a limited rate, to find damage before a request or a
 * restore meets it (store/damage.h, decision 0042).
 *
 * A pass checks the tables that exist at its start, in the sequence of their numbers. The next one
 * begins a day after its end. The file store/scrub has the progress, so a new store
 * starts with a pass, and an operator starts one by deleting the file.
 *
 * Thread: loop.
 */
#ifndef SERVER_PROCESS_SCRUBBER_H
#define SERVER_PROCESS_SCRUBBER_H

#include "node.h"

/* Loads the findings and the progress. Call it before the node contacts other members. */
void scrubber_open(struct node *node);
/* Called every QO_TICK_MS. */
void scrubber_tick(struct node *node);

/* Returns the time since the end of the last complete pass, or since the start of the first. */
int64_t scrubber_age_us(void);

#endif
