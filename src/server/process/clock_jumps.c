/* See clock_jumps.h. Thread: main; log_jump() on any. */
#include "process/clock_jumps.h"

#include <stdio.h>

#include "common/clock_guard.h"
#include "common/log.h"

static void
log_jump(enum clock_event event, int64_t ahead_us)
{
    long long ahead_s = ahead_us / 1000000;
    if (event == CLOCK_JUMP_IGNORED) {
        log_line(LOG_ERROR, "clock_jump_ignored", "ahead_s=%lld", ahead_s);
    } else if (event == CLOCK_JUMP_ACCEPTED) {
        log_line(LOG_WARN, "clock_jump_accepted", "ahead_s=%lld", ahead_s);
    } else {
        log_line(LOG_INFO, "clock_jump_corrected", "ahead_s=%lld", ahead_s);
    }
}

void
clock_jumps_watch(void)
{
    if (!clock_guard_start(log_jump)) {
        (void)fputs("quorderd: warning: ignoring " CLOCK_GUARD_VARIABLE ", which must be 0 or 1\n",
                    stderr);
    }
}
