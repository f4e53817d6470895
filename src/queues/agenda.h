/*
 * agenda: decides which filters a slice visits, so that a take costs nothing while it only waits.
 * Every change that gives a filter work must call agenda_wake().
 *
 * Thread: one at a time.
 */
#ifndef QUEUES_AGENDA_H
#define QUEUES_AGENDA_H

#include "queues/search.h"

enum filter_state {
    FILTER_UNUSED, /* It has no seekers. */
    FILTER_ASLEEP, /* Only a change can give it work. */
    FILTER_TIMED,  /* The same, until its due time. */
    FILTER_WOKEN,  /* It has new work, and agenda_begin_slice() gives it a turn. */
    FILTER_READY,  /* It has work, and waits for its turn. */
    FILTER_BEHIND, /* The same with `is_behind`. Separate turns keep rescans from delaying jobs. */
    FILTER_STANDING, /* Each slice visits it, for example because it depends on takes in flight. */
    FILTER_ACTIVE,   /* The current slice visits it. */
    FILTER_STATES
};

/* A time on each clock of struct slice. It has come once either clock has reached it. */
struct due {
    int64_t time, us;
};

#define DUE_NEVER ((struct due){INT64_MAX, INT64_MAX})

struct agenda {
    struct list filters[FILTER_STATES]; /* In the sequence in which they entered the state. */
    struct due due;                     /* No FILTER_TIMED is due earlier. */
    /* During a slice: the first filter of each queue that was not activated, or NULL. */
    struct list_link *next_turn[FILTER_STATES];
};

void agenda_move(struct agenda *agenda, struct filter *filter, enum filter_state state);
void agenda_wake(struct agenda *agenda, struct filter *filter);
/* Activates the filters whose turn it is, and sorts all active ones by their oldest take. */
void agenda_begin_slice(struct agenda *agenda, const struct slice *slice);
/* Queues an active filter that has more work. If it has done none, it keeps its turn. */
void agenda_requeue(struct agenda *agenda, struct filter *filter);
/* Lets an active filter without work sleep until `filter->due`. */
void agenda_rest(struct agenda *agenda, struct filter *filter, const struct slice *slice);
/* Sets the slice's due times, and marks it as unfinished if a filter waits for its turn. */
void agenda_end_slice(const struct agenda *agenda, struct slice *slice);

#endif
