/*
 * rules: derives from the definition what an event has done with an attribute, where the history
 * does not show that.
 *
 * Thread: main.
 */
#ifndef CTL_REPAIR_RULES_H
#define CTL_REPAIR_RULES_H

#include "repair/repair.h"

/* Reports whether the event can compute the attribute. If the result equals the order's value, the
 * event does not show it. */
bool repair_event_may_compute(const struct repair *run, const json_t *event, const char *name);
/* Reports whether the event can have set a personal attribute, according to its definition. */
bool repair_event_may_set_personal(const struct repair *run, const json_t *event);

#endif
