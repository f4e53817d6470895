/* See coverage.h. Thread: main. */
#include "jobs/coverage.h"

#include <inttypes.h>
#include <stdio.h>

enum { ENOUGH_SEEDS = 30 };

bool
coverage_report(const uint64_t counts[JOBS_COUNTS], uint64_t seeds)
{
    static const char *const names[JOBS_COUNTS] = {
        [JOBS_EMPTY] = "empty takes",
        [JOBS_IDLE] = "idle takes without an entry",
        [JOBS_AFTER_CONDITION] = "jobs taken after waiting for a condition",
        [JOBS_AFTER_BACKOFF] = "jobs taken after waiting for a backoff",
        [JOBS_AFTER_GATE] = "jobs taken after waiting for another order",
        [JOBS_AFTER_STOCK] = "jobs taken after waiting for stock",
        [JOBS_OTHER_NAME] = "jobs taken under another name of their state",
        [JOBS_MIGRATED] = "waiting jobs migrated",
        [JOBS_FOLLOWER_WAKES] = "takes woken on a follower",
        [JOBS_FAILED_PROPOSALS] = "proposals that took nothing",
        [JOBS_PASSED_OVER] = "jobs passed over for a valid reason",
        [JOBS_UNFINISHED_SLICES] = "unfinished slices",
        [JOBS_EVICTIONS] = "cache evictions",
        [JOBS_OVERFLOWS] = "cache overflows",
    };
    return coverage_print(counts, names, JOBS_COUNTS, seeds);
}

bool
coverage_print(const uint64_t *counts, const char *const *names, int size, uint64_t seeds)
{
    bool is_complete = true;
    for (int i = 0; i < size; i++) {
        bool is_missing = counts[i] == 0 && seeds >= ENOUGH_SEEDS;
        (void)printf("%10" PRIu64 " %s%s\n", counts[i], names[i],
                     is_missing ? ": NOT COVERED" : "");
        is_complete = is_complete && !is_missing;
    }
    return is_complete;
}
