/* See schedule.h. Thread: any, one at a time. */
#include "tools/schedule.h"

#include <jansson.h>

#include "common/assert.h"
#include "common/bytes.h"

enum step_state { STEP_BLOCKED, STEP_READY, STEP_RUNNING, STEP_FINISHED };

struct step {
    enum step_state state;
    size_t next; /* The index of the next event of the same order, or 0. */
};

struct schedule {
    size_t count, handled, running;
    size_t begun_end; /* The index after the last event that has begun. */
    struct step steps[];
};

struct schedule *
schedule_new(const struct qo_event *events, size_t count)
{
    struct schedule *schedule = mem_zalloc(sizeof *schedule + count * sizeof(struct step));
    json_t *latest = json_object(); /* For each order, the index of its latest event. */
    schedule->count = count;
    for (size_t i = 0; i < count; i++) {
        const json_t *previous = json_object_get(latest, events[i].id);
        schedule->steps[i].state = previous != NULL ? STEP_BLOCKED : STEP_READY;
        if (previous != NULL) {
            schedule->steps[json_integer_value(previous)].next = i;
        }
        int error = json_object_set_new_nocheck(latest, events[i].id, json_integer((json_int_t)i));
        QO_ASSERT(error == 0);
    }
    json_decref(latest);
    return schedule;
}

void
schedule_free(struct schedule *schedule)
{
    mem_free(schedule);
}

bool
schedule_begin(struct schedule *schedule, bool draining, size_t *index_out)
{
    size_t end = draining ? schedule->begun_end : schedule->count;
    for (size_t i = schedule->handled; i < end; i++) {
        if (schedule->steps[i].state == STEP_READY) {
            schedule->steps[i].state = STEP_RUNNING;
            schedule->running++;
            schedule->begun_end = i < schedule->begun_end ? schedule->begun_end : i + 1;
            *index_out = i;
            return true;
        }
    }
    return false;
}

void
schedule_end(struct schedule *schedule, size_t index, enum schedule_result result)
{
    struct step *steps = schedule->steps;
    QO_PRE(index < schedule->count && steps[index].state == STEP_RUNNING);
    schedule->running--;
    steps[index].state = result == SCHEDULE_RETURNED ? STEP_READY : STEP_FINISHED;
    if (result == SCHEDULE_DONE && steps[index].next != 0) {
        steps[steps[index].next].state = STEP_READY;
    }
    for (size_t i = steps[index].next; result == SCHEDULE_FAILED && i != 0; i = steps[i].next) {
        steps[i].state = STEP_FINISHED;
    }
    while (schedule->handled < schedule->count && steps[schedule->handled].state == STEP_FINISHED) {
        schedule->handled++;
    }
}

size_t
schedule_running(const struct schedule *schedule)
{
    return schedule->running;
}

size_t
schedule_handled(const struct schedule *schedule)
{
    return schedule->handled;
}
