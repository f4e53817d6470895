/* coverage: counts the situations that queue runs (jobs.h) are meant to reach. Thread: main. */
#ifndef SIMULATION_JOBS_COVERAGE_H
#define SIMULATION_JOBS_COVERAGE_H

#include <stdbool.h>
#include <stdint.h>

enum jobs_count {
    JOBS_EMPTY,
    JOBS_IDLE,
    /* Taken jobs that had this obstacle when their take began. */
    JOBS_AFTER_CONDITION,
    JOBS_AFTER_BACKOFF,
    JOBS_AFTER_GATE,
    JOBS_AFTER_STOCK,
    JOBS_OTHER_NAME,
    JOBS_MIGRATED,
    JOBS_FOLLOWER_WAKES,
    JOBS_FAILED_PROPOSALS,
    JOBS_PASSED_OVER,
    JOBS_UNFINISHED_SLICES,
    JOBS_EVICTIONS,
    JOBS_OVERFLOWS,
    JOBS_COUNTS
};

/* Prints the totals of a campaign. Returns false if one is 0 despite enough seeds. */
bool coverage_report(const uint64_t counts[JOBS_COUNTS], uint64_t seeds);
/* Does the same for the counts of another kind of run. */
bool coverage_print(const uint64_t *counts, const char *const *names, int size, uint64_t seeds);

#endif
