/* See common/progress.h. Thread: one at a time. */
#include "common/progress.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"

enum { FIRST_UPDATE_US = 1000000, UPDATE_US = 200000 };

void
progress_begin(struct progress *progress, const char *label, uint64_t total)
{
    *progress = (struct progress){.label = label,
                                  .total = total,
                                  .next_us = clock_monotonic_us() + FIRST_UPDATE_US,
                                  .is_enabled = total > 0 && isatty(STDERR_FILENO) != 0};
}

void
progress_set(struct progress *progress, uint64_t done)
{
    if (!progress->is_enabled || clock_monotonic_us() < progress->next_us) {
        return;
    }
    double share = done < progress->total ? (double)done / (double)progress->total : 1;
    /* The cursor returns to the first column, so that an error message overwrites the line.
     * The stream `stderr` of the tools would escape the carriage return. */
    (void)dprintf(STDERR_FILENO, "%s: %5.1f%%\r", progress->label, 100 * share);
    progress->next_us = clock_monotonic_us() + UPDATE_US;
    progress->is_shown = true;
}

void
progress_end(struct progress *progress)
{
    if (progress->is_shown) {
        (void)dprintf(STDERR_FILENO, "%*s\r", (int)(strlen(progress->label) + strlen(": 100.0%")),
                      "");
    }
    *progress = (struct progress){0};
}
