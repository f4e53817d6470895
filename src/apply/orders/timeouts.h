/*
 * timeouts: the schedule of an order whose state has a list of timeouts (`timeouts`).
 *
 * The record has a time for each timeout that has not fired (struct order_timeout). The earliest
 * one is the order's `deadline`. So the store and the leader see one deadline for each order, as
 * with a single timeout.
 *
 * Thread: state.
 */
#ifndef APPLY_TIMEOUTS_H
#define APPLY_TIMEOUTS_H

#include "state.h"

/* If a timeout sets the time of a timeout with `at`, that one waits this long. Otherwise timeouts
 * could trigger each other without a pause. */
enum { TIMEOUTS_PAUSE_US = 1000000 };

/* Updates the timeouts and the deadline of `record` for a step into or within such a state. The
 * record must have its new state and `entered_at`, but still its old attributes and deadline. */
void timeouts_update(const struct apply *apply, struct order_record *record,
                     const struct machine_step *step, const struct cause *cause,
                     const struct change *change);

/* Chooses `next_timeout`, and returns its deadline, which is at least `earliest`. Returns 0 if no
 * timeout is left. Does not change `record->deadline`. */
int64_t timeouts_choose_next(struct order_record *record, int64_t earliest);

/* Gives `record`, which must be unchanged so far, the timeouts that the migration has decided. Sets
 * the deadlines of `change`. This also applies to states with a single `timeout`. */
void timeouts_migrate(const struct apply *apply, struct order_record *record,
                      const struct migration *migration, struct change *change);

#endif
