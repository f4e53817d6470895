/*
 * schedule: decides the timeouts of an order that migrates.
 *
 * Each timeout of the new state is paired with the old timeout that it continues, if there is one.
 * It inherits whether that one has fired, and when it was started.
 *
 * Thread: any; pure.
 */
#ifndef APPLY_SCHEDULE_H
#define APPLY_SCHEDULE_H

#include "apply/migration.h"

/* Fills `timeouts` of a migration whose `step` is decided, and adds their hazards. */
void schedule_decide(const struct migration_input *input, struct migration *migration,
                     struct hazards *hazards);

#endif
