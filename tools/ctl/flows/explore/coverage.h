/*
 * coverage: records which entries a search has used, and which optional effects were refused.
 *
 * Thread: main.
 */
#ifndef CTL_EXPLORE_COVERAGE_H
#define CTL_EXPLORE_COVERAGE_H

#include <jansson.h>

#include "apply/trial.h"

struct coverage_machine;
struct coverage_refusal;

/* A zeroed struct is empty. */
struct coverage {
    struct coverage_machine *machines;
    struct coverage_refusal *refusals;
    struct arena arena;
};

void coverage_free(struct coverage *coverage);

/* Includes the entries of the definition in coverage_unused(). */
void coverage_expect(struct coverage *coverage, const struct definition *definition);
/* Records an accepted command. */
void coverage_add(struct coverage *coverage, const struct trial_result *result);

/* Returns the entries that were never accepted: objects with `machine`, `event`, `from` (a list),
 * and `when` if the entry has a condition. */
json_t *coverage_unused(const struct coverage *coverage);
/* Returns the refused optional effects: objects with `machine`, `event`, `effect` and `code`. */
json_t *coverage_refused(const struct coverage *coverage);

#endif
