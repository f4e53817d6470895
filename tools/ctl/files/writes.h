/*
 * writes: builds the input for the dry run of an import (forecast.h). A *write* is a JSON list of
 * the operations that would import one order.
 *
 * The operations must have the same parameters as those that import.c sends.
 *
 * Thread: main. Memory: the caller owns each write.
 */
#ifndef CTL_FILES_WRITES_H
#define CTL_FILES_WRITES_H

#include "files/plan.h"
#include "tables/records.h"

/* Appends a step of a plan (plan.h) to `*write`, which is NULL before the first step.
 * `since_us` is the time of the step, or 0 for the present time. */
void writes_add_step(json_t **write, const struct machine *machine, const struct record *record,
                     const struct plan_step *step, int64_t since_us);
/* Returns the write that creates an order directly in its imported state, without sending events.
 * `step` is from plan_place(). */
json_t *writes_placement(const struct machine *machine, const struct record *record,
                         const struct plan_step *step, int64_t since_us);

#endif
