/* See common/clock_guard.h. Thread: any. */
#include "common/clock_guard.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"

/* -- The algorithm ----------------------------------------------------------------------------- */

static enum clock_state
classify_offset(const struct clock_guard *guard, int64_t offset_us)
{
    int64_t ahead_us = offset_us - guard->baseline_us;
    if (ahead_us > CLOCK_JUMP_US) {
        return CLOCK_AHEAD;
    }
    return ahead_us < -CLOCK_JUMP_US ? CLOCK_BEHIND : CLOCK_STEADY;
}

static void
start_window(struct clock_guard *guard, int64_t offset_us, int64_t uptime_us)
{
    guard->window_us = uptime_us;
    guard->lowest_us = guard->highest_us = offset_us;
}

/* Moves the baseline into the window's range of offsets. */
static enum clock_event
end_window(struct clock_guard *guard)
{
    enum clock_event event = CLOCK_NO_EVENT;
    if (guard->is_strict && guard->lowest_us - guard->baseline_us > CLOCK_GAP_US) {
        return event;
    }
    if (guard->state == CLOCK_AHEAD) {
        event = CLOCK_JUMP_ACCEPTED;
        guard->jump_us = guard->lowest_us - guard->baseline_us;
        guard->offset_us = guard->lowest_us;
    }
    if (guard->baseline_us < guard->lowest_us) {
        guard->baseline_us = guard->lowest_us;
    } else if (guard->baseline_us > guard->highest_us) {
        guard->baseline_us = guard->highest_us;
    }
    guard->state = CLOCK_STEADY; /* The next update finds a second jump, if there was one. */
    return event;
}

struct clock_guard
clock_guard_make(int64_t wall_us, int64_t uptime_us)
{
    int64_t offset_us = wall_us - uptime_us;
    struct clock_guard guard = {.baseline_us = offset_us, .offset_us = offset_us};
    start_window(&guard, offset_us, uptime_us);
    return guard;
}

enum clock_event
clock_guard_update(struct clock_guard *guard, int64_t wall_us, int64_t uptime_us)
{
    const int64_t offset_us = wall_us - uptime_us, ahead_us = offset_us - guard->baseline_us;
    const enum clock_state state = classify_offset(guard, offset_us);
    enum clock_event event = CLOCK_NO_EVENT;
    if (uptime_us < CLOCK_SETTLE_US && !guard->is_strict) {
        *guard = clock_guard_make(wall_us, uptime_us);
        guard->jump_us = ahead_us;
        return state == CLOCK_AHEAD ? CLOCK_JUMP_ACCEPTED : CLOCK_NO_EVENT;
    }
    if (state == CLOCK_AHEAD && offset_us < guard->lowest_us - CLOCK_JUMP_US) {
        start_window(guard, offset_us, uptime_us); /* A partial correction must last too. */
    }
    guard->lowest_us = offset_us < guard->lowest_us ? offset_us : guard->lowest_us;
    guard->highest_us = offset_us > guard->highest_us ? offset_us : guard->highest_us;
    if (state != guard->state) {
        if (state == CLOCK_AHEAD) {
            event = CLOCK_JUMP_IGNORED;
            guard->jump_us = ahead_us;
        } else if (guard->state == CLOCK_AHEAD) {
            event = CLOCK_JUMP_CORRECTED;
        }
        guard->state = state;
        start_window(guard, offset_us, uptime_us);
    } else if (uptime_us - guard->window_us >= CLOCK_SETTLE_US) {
        event = end_window(guard);
        start_window(guard, offset_us, uptime_us);
    }
    if (classify_offset(guard, offset_us) != CLOCK_AHEAD) {
        guard->offset_us = offset_us;
    }
    return event;
}

bool
clock_guard_is_wanted(const char *program)
{
    const char *value = getenv(CLOCK_GUARD_VARIABLE);
    bool is_off = value != NULL && strcmp(value, "0") == 0;
    if (!is_off && value != NULL && value[0] != '\0' && strcmp(value, "1") != 0) {
        (void)fprintf(stderr, "%s: warning: ignoring %s, which must be 0 or 1\n", program,
                      CLOCK_GUARD_VARIABLE);
    }
    return !is_off;
}

/* -- The guarded time of this process ---------------------------------------------------------- */

static struct {
    bool is_on;
    clock_event_fn on_event;
    pthread_mutex_t lock; /* For `guard`. */
    struct clock_guard guard;
    /* A wall clock up to this time is not ahead, so a reader needs no lock and no second clock. */
    _Atomic int64_t ceiling_us;
    _Atomic uint64_t jumps;
} process = {.lock = PTHREAD_MUTEX_INITIALIZER, .ceiling_us = INT64_MAX};

/* Returns the guarded time. */
static int64_t
compare_clocks(enum clock_state *state_out)
{
    pthread_mutex_lock(&process.lock);
    /* In this sequence, a suspension between the two readings cannot look like a forward jump. */
    int64_t wall_us = clock_wall_us();
    int64_t uptime_us = clock_monotonic_us();
    enum clock_event event = clock_guard_update(&process.guard, wall_us, uptime_us);
    const struct clock_guard guard = process.guard;
    atomic_store(&process.ceiling_us, uptime_us + guard.baseline_us + CLOCK_JUMP_US);
    atomic_fetch_add(&process.jumps, event == CLOCK_JUMP_IGNORED ? 1 : 0);
    pthread_mutex_unlock(&process.lock);
    if (event != CLOCK_NO_EVENT && process.on_event != NULL) {
        process.on_event(event, guard.jump_us);
    }
    *state_out = classify_offset(&guard, wall_us - uptime_us);
    return uptime_us + guard.offset_us;
}

void
clock_guard_start(clock_event_fn on_event)
{
    int64_t wall_us = clock_wall_us();
    process.guard = clock_guard_make(wall_us, clock_monotonic_us());
    process.on_event = on_event;
    process.is_on = true;
    atomic_store(&process.ceiling_us, wall_us + CLOCK_JUMP_US);
}

enum clock_state
clock_guard_poll(void)
{
    enum clock_state state = CLOCK_STEADY;
    if (process.is_on) {
        (void)compare_clocks(&state);
    }
    return state;
}

int64_t
clock_guarded_us(void)
{
    enum clock_state state;
    int64_t wall_us = clock_wall_us();
    return wall_us <= atomic_load_explicit(&process.ceiling_us, memory_order_relaxed)
               ? wall_us
               : compare_clocks(&state);
}

uint64_t
clock_guard_jumps(void)
{
    return atomic_load(&process.jumps);
}
