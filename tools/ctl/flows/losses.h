/*
 * losses: reports the effects that the lines of a flow lose (docs/build/effects.md). They do not
 * fail the flow.
 *
 * Thread: main.
 */
#ifndef CTL_FLOWS_LOSSES_H
#define CTL_FLOWS_LOSSES_H

#include <jansson.h>

#include "apply/apply.h"

/* Counts a lost effect in the list `losses`, which has one object for each line, sending event,
 * effect and error. An object has the order ids of its first loss. */
void losses_add(json_t *losses, uint32_t line, const struct lost_effect *lost);

/* Prints a warning to stderr for each object of the list. */
void losses_print(const char *path, json_t *losses);

#endif
