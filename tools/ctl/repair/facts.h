/*
 * facts: what the modes of a repair need to know about events and attributes. An attribute is found
 * under any of its names, in any version.
 *
 * Thread: main. Memory: all results are borrowed, except that of repair_make_amendment().
 */
#ifndef CTL_REPAIR_FACTS_H
#define CTL_REPAIR_FACTS_H

#include "repair/repair.h"

/* Returns the definition of an order or event, or NULL if it was stored after the run began. */
const struct machine *repair_definition(const struct repair *run, const json_t *record);
/* Returns the attribute's index in a version, or -1. */
int32_t repair_find_attribute(const struct repair *run, const struct machine *version,
                              const char *name);
bool repair_is_personal(const struct repair *run, const char *name);
/* Returns the attribute's value in an order or event. Returns JSON null if the event has removed
 * it, and NULL if the record does not mention it. */
json_t *repair_value(const struct repair *run, const json_t *record, const char *name);

/* Reports whether `migrate` of a version after `from`, up to `to`, replaces the attribute's values.
 */
bool repair_is_converted(const struct repair *run, const char *name, int64_t from, int64_t to);

bool repair_is_same_order(const json_t *now, const json_t *then);
/* Reports whether the event's request id begins with `mark`. */
bool repair_has_mark(const json_t *event, const char *mark);
bool repair_is_scheduled(const json_t *erasure);
/* Returns the last event `@forget` up to a version, or NULL. */
json_t *repair_last_erasure(const json_t *history, int64_t version);
/* Reports whether the order was erased at a version, unless a repair had reverted that. */
bool repair_was_erased(const json_t *history, int64_t version);
/* Returns a new array of the events after `base` that still count: without those that an undo has
 * reverted, and without that undo. An undo that reverts `base` too counts like any other write. */
json_t *repair_effective_events(const json_t *history, const json_t *base);
/* Returns the event with which the order has entered its state, or NULL. */
json_t *repair_last_entry(const json_t *history);
/* Reports whether a period of `keep` or `forget` is over. A period of 0 never ends. */
bool repair_is_due(int64_t period_us, int64_t since_us);

/* Returns the parameters of order.amend. Takes ownership of `values`. */
json_t *repair_make_amendment(const struct repair *run, const json_t *order, const char *mark,
                              json_t *values);

#endif
