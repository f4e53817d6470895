/*
 * origin: finds the state from which a migration computes an order's new values.
 *
 * That is the order's present state, unless it has passed a section that a version on its way
 * replaces (machine/replaces.h). The migration then starts from the state before that section, so
 * one event undoes the wrong migration and applies the right one.
 *
 * Nothing is inferred. The old state comes from the order's history, and counts only if the
 * definitions alone lead from there to the present one.
 *
 * Thread: any; pure, apart from reading the history. Memory: in the input's arena.
 */
#ifndef APPLY_VERSIONS_ORIGIN_H
#define APPLY_VERSIONS_ORIGIN_H

#include "apply/migration.h"

/* If the wrong migration cannot be undone, adds HAZARD_REPLACED, and returns the present state. */
struct order_side origin_find(const struct migration_input *input, struct hazards *hazards);

#endif
