/*
 * schedule: decides which events of a lease a worker may handle at the same time.
 *
 * Events begin in the sequence of the lease, but each waits for the previous event of its order. If
 * that event fails, the later ones of the order are skipped; the cluster delivers them after it.
 *
 * Thread: any, one at a time.
 */
#ifndef TOOLS_SCHEDULE_H
#define TOOLS_SCHEDULE_H

#include "quorder.h"

struct schedule;

enum schedule_result {
    SCHEDULE_DONE,
    SCHEDULE_FAILED,
    SCHEDULE_RETURNED, /* Neither: the event waits again. */
};

struct schedule *schedule_new(const struct qo_event *events, size_t count);
void schedule_free(struct schedule *schedule);

/* Begins the first event that need not wait. Returns false if there is none.
 *
 * consumer.done can only report the first events of a lease. So a worker that wants to end a lease
 * early, without repeating events, sets `draining`. Then an event begins only if a later one has
 * begun. */
bool schedule_begin(struct schedule *schedule, bool draining, size_t *index_out);
void schedule_end(struct schedule *schedule, size_t index, enum schedule_result result);

/* Returns the number of events that have begun and not ended. */
size_t schedule_running(const struct schedule *schedule);
/* Returns `count` for consumer.done: the number of events before the first unfinished one. */
size_t schedule_handled(const struct schedule *schedule);

#endif
