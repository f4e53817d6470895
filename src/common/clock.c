/* See common/clock.h. Thread: any. */
#include "common/clock.h"

#include <stdlib.h>
#include <time.h>

#include "common/assert.h"

static int64_t
read_clock(clockid_t clock)
{
    struct timespec now;
    if (clock_gettime(clock, &now) != 0) {
        /* The call fails only for an unknown clock. This is not an assertion, because a failed
         * assertion logs the time, and so would call this function again. */
        abort();
    }
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

int64_t
clock_wall_us(void)
{
    return read_clock(CLOCK_REALTIME);
}

int64_t
clock_monotonic_us(void)
{
#ifdef CLOCK_BOOTTIME
    return read_clock(CLOCK_BOOTTIME);
#else
    return read_clock(CLOCK_MONOTONIC);
#endif
}

struct timespec
clock_condition_until(int64_t at_us)
{
    int64_t until_us = read_clock(CLOCK_MONOTONIC) + at_us - clock_monotonic_us();
    return (struct timespec){.tv_sec = (time_t)(until_us / 1000000),
                             .tv_nsec = (long)(until_us % 1000000 * 1000)};
}

int64_t
clock_cpu_us(void)
{
    return read_clock(CLOCK_PROCESS_CPUTIME_ID);
}

int64_t
clock_thread_cpu_us(pthread_t thread)
{
    clockid_t clock;
    int failed = pthread_getcpuclockid(thread, &clock);
    QO_ASSERT(failed == 0);
    return read_clock(clock);
}
