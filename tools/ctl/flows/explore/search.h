/*
 * search: the line `explore`, which tries sequences of events from the end of a flow.
 * docs/build/explore.md describes it for users.
 *
 * The search is breadth-first, over the situations of rehearsal/situation.h. It keeps the first
 * situation that it finds with each digest, complete with the attributes that the digest ignores.
 * So the steps to every visited situation are a real sequence, which a flow can repeat.
 *
 * Slow clients and sums multiply the situations, so a search that stops at its bound may be
 * shallow. It is then repeated as a *narrow* search, without slow clients and sums that decide
 * nothing.
 *
 * Thread: main.
 */
#ifndef CTL_EXPLORE_SEARCH_H
#define CTL_EXPLORE_SEARCH_H

#include <jansson.h>

#include "flows/explore/never.h"
#include "flows/explore/samples.h"
#include "flows/flow.h"

/* Runs a FLOW_EXPLORE step. Returns the object for `explorations` in the JSON output, without its
 * `line`. After a failure, it has `reason`. If a sequence shows the failure, its steps are appended
 * to `flow`, and the object has this list as `flow`. Sets `has_orders` like play_begin(). */
json_t *search_run(struct rehearsal *rehearsal, const struct flow_step *step,
                   struct never_rules *rules, const struct samples *samples, json_t *flow,
                   bool *has_orders);

#endif
