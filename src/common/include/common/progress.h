/*
 * progress: shows the progress of a long step in one line of standard error. Prints nothing unless
 * that is a terminal and the step has taken a second.
 *
 * Thread: one at a time.
 */
#ifndef COMMON_PROGRESS_H
#define COMMON_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

/* A zeroed struct is valid, and prints nothing. */
struct progress {
    const char *label;
    uint64_t total;
    int64_t next_us; /* The earliest time of the next update (monotonic clock). */
    bool is_enabled, is_shown;
};

/* `label` must be a constant, because it is not escaped. `total` and `done` have the same unit,
 * such as bytes or log entries. */
void progress_begin(struct progress *progress, const char *label, uint64_t total);
void progress_set(struct progress *progress, uint64_t done);
/* Erases the line. */
void progress_end(struct progress *progress);

#endif
