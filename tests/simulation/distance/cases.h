/* cases: the cases whose round trips the simulator counts (distance.h). The case NAME is the
 * function count_NAME(). It receives the default options of the members, and calls
 * distance_start(). Thread: the simulator has only one. */
#ifndef SIMULATION_DISTANCE_CASES_H
#define SIMULATION_DISTANCE_CASES_H

#include <stdint.h>

#include "member.h"

/* clang-format off */
#define DISTANCE_CASES(CASE) \
    CASE(failover) \
    CASE(notices) \
    CASE(bulk) \
    CASE(reads) \
    CASE(leases) \
    /* The end of the list. */
/* clang-format on */

#define DISTANCE_DECLARE(name) void count_##name(struct members_options *members);
DISTANCE_CASES(DISTANCE_DECLARE)
#undef DISTANCE_DECLARE

/* Runs a case. The seed determines only the small delays. Returns only if no fault was found. */
void distance_run_case(const char *name, uint64_t seed, const struct world_rules *rules);

#endif
