/*
 * light: the limits of an execution on the event loop, which must not wait for a disk or work long.
 *
 * Nearly all decisions need only memory, but that is not known in advance: expressions choose the
 * resources, unique values and other orders. So the loop tries. Each read that may need the disk
 * calls light_needs_disk() instead, and continues as if the row were absent. That exceeds the
 * loop's limit of cost (cost.h), just as too much work does. The command then *yields* before its
 * first write, and the state thread decides it again.
 *
 * Thread: state.
 */
#ifndef APPLY_LIGHT_H
#define APPLY_LIGHT_H

#include "state.h"

static inline bool
light_is_active(const struct apply *apply)
{
    return apply->light_limit != UINT64_MAX;
}

/* If this returns true, the present decision may rest on rows that were not read. */
static inline bool
light_is_exceeded(const struct apply *apply)
{
    return apply->cost.spent > apply->light_limit;
}

static inline void
light_needs_disk(struct apply *apply)
{
    apply->cost.spent = apply->light_limit + 1;
}

/* Lifts the limits for the rest of the command. A decided command can no longer yield, so a read
 * must then return the real row, even if that takes the disk. */
static inline void
light_end(struct apply *apply)
{
    apply->light_limit = UINT64_MAX;
    apply->cost.limit += apply->limit_lowered;
    apply->limit_lowered = 0;
}

/* Drops a decision, and returns true, if the loop must leave its command to the state thread. Must
 * precede every write of the decision. `first` begins its list of changes. */
bool light_yields(struct apply *apply, const struct change *first);

#endif
