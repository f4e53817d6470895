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
    struct host host;
    int64_t target;
    bool has_run;           /* The mechanisms have run at the current stop. */
    uint64_t own_executed;  /* The value of engine->own_executed when they last started. */
    uint64_t timers_before; /* The value of engine->timers_fired when the advance began. */
};

/* An advance may have thousands of stops. Their searches are short, and would spend most of their
 * time in switches between threads. */
static void
work_on_loop(void *context, struct host_work *work)
{
    (void)context;
    work->run(work);
    work->done(work);
}

void
manual_clock_open(struct engine *engine, int64_t time)
{
    QO_PRE(engine->manual_clock == NULL && time > 0 && time >= engine->view.time);
    engine->manual_clock = mem_zalloc(sizeof *engine->manual_clock);
    engine->manual_time = time;
    engine->manual_clock->host = *engine->host;
    engine->manual_clock->host.work = work_on_loop;
    engine->host = &engine->manual_clock->host;
}

void
manual_clock_begin(struct engine *engine, int64_t target)
{
    QO_PRE(engine->manual_clock != NULL && target >= engine->manual_time);
    engine->manual_clock->target = target;
    engine->manual_clock->has_run = false;
    engine->manual_clock->timers_before = engine->timers_fired;
}

uint64_t
manual_clock_fired(const struct engine *engine)
{
    return engine->timers_fired - engine->manual_clock->timers_before;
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

static void
run_mechanisms(struct engine *engine)
{
    struct manual_clock *clock = engine->manual_clock;
    clock->has_run = true;
    clock->own_executed = engine->own_executed;
    for (uint32_t i = 0; i < MECHANISMS_COUNT; i++) {
        mechanisms[i]->run(engine);
    }
    if (engine->manual_time == clock->target && engine->view.time < clock->target) {
        engine_write_nothing(engine); /* Reads take their time from the last entry. */
    }
}

bool
manual_clock_continue(struct engine *engine)
{
    const struct manual_clock *clock = engine->manual_clock;
    while (engine->view.ready && !engine->disk_low && !is_busy(engine)) {
        if (clock->has_run && clock->own_executed == engine->own_executed) {
            if (engine->view.time == clock->target) {
                return true;
            }
            engine->manual_time = next_stop(engine);
        }
        run_mechanisms(engine);
    }
    return false;
}
