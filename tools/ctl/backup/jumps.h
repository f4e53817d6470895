/*
 * jumps: runs the clock guard (common/clock_guard.h) of `backup follow`. It prints each jump, and
 * reports it to a node, because the backup host exports no metrics.
 *
 * Thread: main.
 */
#ifndef CTL_BACKUP_JUMPS_H
#define CTL_BACKUP_JUMPS_H

#include <stdint.h>

#include "ctl.h"

struct jumps {
    uint64_t reported; /* The value of clock_guard_jumps() at the last report. */
};

/* Starts the guard. Call it before other threads start. */
void jumps_watch(void);
/* Compares the clocks, and reports new jumps. The next call retries a failed report. */
void jumps_report(struct jumps *jumps, struct ctl *ctl);

#endif
