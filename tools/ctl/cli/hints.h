/*
 * hints: uses the definition of the machine to explain errors.
 *
 * A node reports, for example, that an attribute has the wrong type. The hint adds the right type,
 * from the definition. If a name is misspelled, the hint suggests the most similar name in the
 * definition.
 *
 * Thread: main.
 */
#ifndef CTL_HINTS_H
#define CTL_HINTS_H

#include "ctl.h"

struct machine;
struct machine_cache;

/* Appends a hint that adds to the node's error message: one sentence, without a full stop. Returns
 * false if there is nothing to add. */
bool hint_about_failure(struct ctl *ctl, const struct qo_failure *failure, struct buf *out);

/* If a request to create an order is missing several required attributes, appends a sentence that
 * lists them all, because the node names only the first. `given` has the request's attributes, by
 * name. `machine` may be NULL. */
void hint_missing_attributes(const struct machine *machine, json_t *given, struct buf *out);

/* Returns the machine that is named on the command line. If the command line names an order
 * instead, returns that order's machine. Returns NULL if the machine cannot be fetched. */
const struct machine *hint_subject_machine(struct machine_cache *cache);

/* Returns whether any version of a machine has the state. Old versions count because
 * existing orders may still use them. Also returns true if the machine cannot be fetched. */
bool hint_state_exists(struct ctl *ctl, const char *machine, const char *state);

#endif
