/*
 * clock_guard: detects a forward jump of the wall clock by more than CLOCK_JUMP_US, and accepts it
 * once it has lasted CLOCK_SETTLE_US (decisions/0039-clock-jumps.md). Members only report such a
 * jump (engine/doubt.h). The backup commands ignore it, and use the *guarded time*.
 *
 * The guard watches the *offset*: the wall clock minus the host's uptime. The offset changes only
 * when the wall clock is set. The *baseline* follows the offset as far as a change has lasted for a
 * whole window of CLOCK_SETTLE_US. So several small steps add up to a jump, and the correction of a
 * short backward jump is not one.
 *
 * A backward jump applies at once. So does any jump in the host's first CLOCK_SETTLE_US of uptime,
 * because a host may boot with an old clock.
 *
 * Thread: any.
 */
#ifndef COMMON_CLOCK_GUARD_H
#define COMMON_CLOCK_GUARD_H

#include <stdbool.h>
#include <stdint.h>

#define CLOCK_JUMP_US (INT64_C(3600) * 1000000)
#define CLOCK_SETTLE_US (INT64_C(600) * 1000000)
#define CLOCK_GAP_US (INT64_C(7) * 86400 * 1000000)
#define CLOCK_GUARD_VARIABLE "QUORDER_CLOCK_GUARD"

enum clock_state {
    CLOCK_STEADY, /* The offset is within CLOCK_JUMP_US of the baseline. */
    CLOCK_AHEAD,  /* The guard ignores the wall clock. */
    CLOCK_BEHIND,
};

enum clock_event {
    CLOCK_NO_EVENT,
    CLOCK_JUMP_IGNORED,
    CLOCK_JUMP_CORRECTED,
    CLOCK_JUMP_ACCEPTED, /* It has lasted, or the host has just booted. */
};

/* Returns false if CLOCK_GUARD_VARIABLE is 0. Warns on standard error if it is neither 0 nor 1. */
bool clock_guard_is_wanted(const char *program);

/* -- The guarded time of this process ---------------------------------------------------------- */

/* Called on any thread that reads the clock. `ahead_us` is the size of the jump. */
typedef void (*clock_event_fn)(enum clock_event event, int64_t ahead_us);

/* Takes the current time as the baseline. `on_event` may be NULL. Call it at most once, before
 * other threads start. Without this call, the guard is off. */
void clock_guard_start(clock_event_fn on_event);
/* Compares the clocks. Call it every few seconds or more often, so that the baseline follows. */
enum clock_state clock_guard_poll(void);
/* Like clock_wall_us(), and as fast. While a jump is ignored, continues from the time before it. */
int64_t clock_guarded_us(void);
/* Returns the number of CLOCK_JUMP_IGNORED events so far. */
uint64_t clock_guard_jumps(void);

/* -- The algorithm, without clocks or locks ---------------------------------------------------- */

struct clock_guard {
    bool is_strict; /* Accepts no jump early after a boot, and none above CLOCK_GAP_US at all. */
    enum clock_state state;
    int64_t baseline_us;
    int64_t offset_us; /* The offset in use: the guarded time is the uptime plus this. */
    int64_t jump_us;   /* The size of the jump in the latest event. */
    int64_t window_us; /* The uptime at the start of the window. */
    int64_t lowest_us, highest_us; /* The range of offsets in the window. */
};

struct clock_guard clock_guard_make(int64_t wall_us, int64_t uptime_us);
enum clock_event clock_guard_update(struct clock_guard *guard, int64_t wall_us, int64_t uptime_us);

#endif
