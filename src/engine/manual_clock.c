/* See engine/manual_clock.h. Thread: loop. */
#include "engine/manual_clock.h"

#include "common/assert.h"
#include "mechanism.h"
#include "parts.h"

/* Timers come last: their search for the next deadline is shorter with a lower limit. */
static const struct mechanism *const mechanisms[] = {&expiries_mechanism, &forgets_mechanism,
                                                     &keeping_mechanism, &timers_mechanism};
enum { MECHANISMS_COUNT = sizeof mechanisms / sizeof mechanisms[0] };

struct manual_clock {
    int64_t target;
    bool has_run;           /* The mechanisms have run at the current stop. */
    uint64_t own_executed;  /* The value of engine->own_executed when they last started. */
    uint64_t timers_before; /* count_timers() when the advance began. */
};

void
manual_clock_open(struct engine *engine, int64_t time)
{
    QO_PRE(engine->manual_clock == NULL && time > 0 && time >= engine->view.time);
    engine->manual_clock = mem_zalloc(sizeof *engine->manual_clock);
    engine->manual_time = time;
}

static uint64_t
count_timers(const struct engine *engine)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i <= HISTOGRAM_BOUNDS_MAX; i++) {
        count += engine->counts.timers.counts[i];
    }
    return count;
}

void
manual_clock_begin(struct engine *engine, int64_t target)
{
    QO_PRE(engine->manual_clock != NULL && target >= engine->manual_time);
    *engine->manual_clock =
        (struct manual_clock){.target = target, .timers_before = count_timers(engine)};
}

uint64_t
manual_clock_fired(const struct engine *engine)
{
    return count_timers(engine) - engine->manual_clock->timers_before;
}

/* An entry that is not executed yet may set a deadline, so the time must wait for it too. */
static bool
is_busy(const struct engine *engine)
{
    for (uint32_t i = 0; i < MECHANISMS_COUNT; i++) {
        if (mechanisms[i]->is_busy != NULL && mechanisms[i]->is_busy(engine)) {
            return true;
        }
    }
    return !writes_are_executed(engine);
}

static int64_t
next_stop(struct engine *engine)
{
    int64_t now = engine->manual_time, stop = engine->manual_clock->target;
    for (uint32_t i = 0; i < MECHANISMS_COUNT; i++) {
        if (mechanisms[i]->next_due != NULL) {
            stop = mechanisms[i]->next_due(engine, now, stop);
        }
    }
    return stop > now ? stop : now;
}

bool
manual_clock_continue(struct engine *engine)
{
    struct manual_clock *clock = engine->manual_clock;
    if (!engine->view.ready || engine->disk_low || is_busy(engine)) {
        return false;
    }
    if (clock->has_run && clock->own_executed == engine->own_executed) {
        if (engine->view.time == clock->target) {
            return true;
        }
        engine->manual_time = next_stop(engine);
    }
    clock->has_run = true;
    clock->own_executed = engine->own_executed;
    if (engine->manual_time == clock->target && engine->view.time < clock->target) {
        engine_write_nothing(engine); /* Reads take their time from the last entry. */
    }
    for (uint32_t i = 0; i < MECHANISMS_COUNT; i++) {
        mechanisms[i]->run(engine);
    }
    return false;
}
