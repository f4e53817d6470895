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
    FILTER_UNUSED,   /* It has no seekers. */
    FILTER_ASLEEP,   /* Only a change can give it work. */
    FILTER_TIMED,    /* The same, until its due time. */
    FILTER_WOKEN,    /* It has work, so the next slice starts at once. */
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
};

void agenda_move(struct agenda *agenda, struct filter *filter, enum filter_state state);
void agenda_wake(struct agenda *agenda, struct filter *filter);
/* Activates the woken and standing filters. Sorts all active ones by their oldest take, which gets
 * an order that several filters accept. */
void agenda_begin_slice(struct agenda *agenda, const struct slice *slice);
/* Lets an active filter without work sleep until `filter->due`. */
void agenda_rest(struct agenda *agenda, struct filter *filter, const struct slice *slice);
/* Sets the slice's due times, and marks it as unfinished if a filter has work. */
void agenda_end_slice(const struct agenda *agenda, struct slice *slice);

#endif
