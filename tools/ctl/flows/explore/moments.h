/*
 * moments: finds the times at which a situation changes without a command or a timeout, because an
 * expression compares `now` with another time. With `set: {taken_at: now}`, a rule on
 * `taken_at > due` counts too.
 *
 * Thread: main.
 */
#ifndef CTL_EXPLORE_MOMENTS_H
#define CTL_EXPLORE_MOMENTS_H

#include "flows/explore/never.h"

struct moments_machine;

/* Set `rules` and `start`, and zero the rest. */
struct moments {
    struct never_rules *rules;
    const struct situation *start;
    struct moments_machine *machines;
    struct arena arena;
};

void moments_free(struct moments *moments);

/* Returns the time until the next comparison changes, or 0 if none will. Fills `key` with bytes
 * that differ between situations whose comparisons have different futures. */
int64_t moments_next(struct moments *moments, const struct situation *situation, struct buf *key);
/* Reports whether an event may become possible at a time that moments_next() cannot find. */
bool moments_may_miss(struct moments *moments, const struct situation *situation);

#endif
