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

/* A correction that changes the version treats each overdue reminder as fired (timeouts_update()).
 * Adds a hazard for those that have not fired, given the order's record before and after it. */
void schedule_add_skipped(const struct machine *from, const struct order_record *before,
                          const struct machine *to, const struct order_record *after,
                          struct hazards *hazards);

#endif
