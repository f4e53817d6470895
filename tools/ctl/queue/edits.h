/*
 * edits: decides whether another client's event has changed the input of a running job.
 *
 * Thread: main.
 */
#ifndef CTL_QUEUE_EDITS_H
#define CTL_QUEUE_EDITS_H

#include <jansson.h>

#include "quorder.h"

/* Applies an event to `attributes`, and returns whether it is an edit. Any event that sets an
 * attribute is one, except a migration that only adds or renames values. */
bool edits_apply(json_t *attributes, const struct qo_event *event);

#endif
