/*
 * retention: removes old orders and events, and erases personal data.
 *
 * Thread: state.
 */
#ifndef APPLY_RETENTION_H
#define APPLY_RETENTION_H

#include "state.h"

/* -- forget.c --------------------------------------------------------------------------------- */

void forget_execute(struct apply *apply, uint32_t number, const struct command *command,
                    struct command_result *result);
/* Reports whether order.forget has erased, or is erasing, this event of the order. */
bool forget_has_erased(struct apply *apply, struct bytes id, uint64_t seq);
/* Called when the cluster reaches level 6. Begins to erase the data that level 5 has left. */
void forget_begin_repair(struct apply *apply);
/* Executes KEEP_REPAIR. Returns the seq of the next event to examine, or 0 if nothing was done. */
uint64_t forget_repair(struct apply *apply, const struct keep *command);
/* Executes KEEP_FORGET. Returns a number for the digest, as for TRAIL_FORGET. */
uint64_t forget_by_time(struct apply *apply, const struct keep *command);

/* -- keep.c ----------------------------------------------------------------------------------- */

void keep_execute(struct apply *apply, uint32_t number, const struct command *command,
                  struct command_result *result);
/* Executes the commands that remove data, after all others of the entry. */
void keep_remove(struct apply *apply, const struct prepared_command *prepared, uint32_t count);

#endif
