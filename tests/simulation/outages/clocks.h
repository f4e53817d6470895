/* clocks: runs that check the rule for a doubtful time. Like scenarios.h, they know only their own
 * faults and the committed log. Thread: the simulator has only one. */
#ifndef SIMULATION_OUTAGES_CLOCKS_H
#define SIMULATION_OUTAGES_CLOCKS_H

#include "run.h"

/* Consecutive seeds cycle through all kinds of jumps. Returns only if no invariant was violated. */
void clocks_run_seed(uint64_t seed, const struct world_rules *rules);

#endif
