/* See log_time.h. Thread: any. */
#include "process/log_time.h"

#include <stdbool.h>

#include "common/clock.h"

static bool is_manual;

void
log_time_set_manual(void)
{
    is_manual = true;
}

int64_t
log_time_estimate(int64_t last_entry_us)
{
    int64_t wall_us = clock_wall_us();
    return is_manual || last_entry_us > wall_us ? last_entry_us : wall_us;
}
