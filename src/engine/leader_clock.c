/* See leader_clock.h. Thread: loop. */
#include "leader_clock.h"

#include <stdbool.h>

#include "common/assert.h"

enum {
    /* While the clock is ahead of the time that the clocks of a majority of members have reached,
     * it runs slow by one second in ten. */
    SLOW_PART = 10,
    /* leader_clock_read() stores its result in `clock` only if PRECISE_US has passed since the last
     * update, or if the clock is behind the majority. With more frequent updates, the rounding
     * errors of the division by SLOW_PART would add up. */
    PRECISE_US = 1000,
};

void
leader_clock_start(struct leader_clock *clock, int64_t time_us, int64_t monotonic_us)
{
    *clock = (struct leader_clock){time_us, monotonic_us};
}

int64_t
leader_clock_read(struct leader_clock *clock, int64_t majority_us, int64_t monotonic_us)
{
    int64_t passed_us = monotonic_us - clock->monotonic_us;
    QO_PRE(passed_us >= 0);
    int64_t time_us = clock->time_us + passed_us - passed_us / SLOW_PART;
    bool behind = time_us < majority_us;
    if (behind) {
        time_us = majority_us;
    }
    if (behind || passed_us >= PRECISE_US) {
        clock->time_us = time_us;
        clock->monotonic_us = monotonic_us;
    }
    QO_POST(time_us >= clock->time_us && time_us >= majority_us);
    return time_us;
}
