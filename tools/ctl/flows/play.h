/*
 * play: runs one flow line by line, with its `never` rules and its search
 * (tools/ctl/flows/explore), and prints its failures and lost effects.
 *
 * Thread: main.
 */
#ifndef CTL_MACHINES_PLAY_H
#define CTL_MACHINES_PLAY_H

#include "flows/explore/samples.h"
#include "flows/flow_run.h"

/* The results of the flows of one file. */
struct played {
    uint32_t flows, passed, lines; /* Counts: all flows, passed flows, passed lines. */
    json_t *failures;              /* Objects with `line`, `why`, and perhaps `flow`. */
    json_t *explorations;          /* The results of search_run(), each with its `line`. */
    json_t *lost_effects;          /* The objects of losses_add(). */
};

struct playing;

/* Begins a flow. Takes ownership of `run`, and borrows the other arguments until play_end().
 * Sets `has_orders`, by its number, for each definition of which the flow has an order. */
struct playing *play_begin(struct flow_run *run, const char *path, const struct samples *samples,
                           bool *has_orders, struct played *played);
/* Runs a line, as flow_next() returns it. After a failure in the flow, only checks its syntax. */
void play_line(struct playing *playing, uint32_t line, struct bytes text);
void play_end(struct playing *playing); /* NULL is allowed. */

#endif
