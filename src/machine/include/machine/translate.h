/*
 * translate: gives the attributes that an effect or a client sends the names that the receiving
 * order's version knows. That version may be older or newer than the one that the sender expects.
 * machine/lineage.h explains `latest`.
 *
 * The results of log entries depend on these functions, so their results must never change.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_TRANSLATE_H
#define MACHINE_TRANSLATE_H

#include "machine/machine.h"

/* Returns the index of the attribute of `receiver` that gets a value sent as `name`, or -1.
 *
 * A name that `receiver` does not have follows its renames, unless a `set` or `drop` may have
 * changed the unit. An effect does not say for which version it was written, so this is checked
 * between `receiver` and every version that has the name. */
int32_t translate_name(const struct machine *latest, const struct machine *receiver,
                       struct bytes name);

/* Reports whether the canonical list `sent` has a name that `receiver` does not have. */
bool translate_is_needed(const struct machine *receiver, struct bytes sent);

/* Returns the canonical list `sent` with the names of `receiver`; a changed list is in the arena.
 * If a name cannot be translated, or if the list has two names of one attribute, the list is
 * returned as it is, and the receiver refuses it. Adds the work to `budget`. */
struct bytes translate_attributes(const struct machine *latest, const struct machine *receiver,
                                  struct bytes sent, struct arena *arena,
                                  struct machine_budget *budget);

#endif
