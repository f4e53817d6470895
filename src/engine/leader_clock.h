/*
 * leader_clock: the time that the leader puts into its entries.
 *
 * The leader does not rely on its own wall clock alone. This clock follows the majority time: the
 * latest time that the wall clocks of a majority of members have reached. It never goes back. If it
 * is behind the majority time, it jumps forward. It can also be ahead, because wall clocks were set
 * back or because an earlier leader was ahead. Then it runs at 90 % of real speed until the
 * majority time has caught up. It never stops, because time-outs depend on it.
 *
 * Thread: loop.
 */
#ifndef ENGINE_LEADER_CLOCK_H
#define ENGINE_LEADER_CLOCK_H

#include <stdint.h>

struct leader_clock {
    int64_t time_us;      /* The leader's time at `monotonic_us`. */
    int64_t monotonic_us; /* The monotonic time of the reading that set `time_us`. */
};

/* Starts the clock at `time_us`, the time of the last entry. */
void leader_clock_start(struct leader_clock *clock, int64_t time_us, int64_t monotonic_us);
/* Returns the current time, which is never lower than an earlier result. `majority_us` is the time
 * that the clocks of a majority have reached, or INT64_MIN if that is unknown. */
int64_t leader_clock_read(struct leader_clock *clock, int64_t majority_us, int64_t monotonic_us);

#endif
