/* scenarios: runs that check the grace period and the pause of timeouts. They know only the faults
 * that they inject and the committed log, never a member's own measurement. README.md lists the
 * invariants. Thread: the simulator has only one. */
#ifndef SIMULATION_OUTAGES_SCENARIOS_H
#define SIMULATION_OUTAGES_SCENARIOS_H

#include "run.h"

/* Consecutive seeds cycle through all pairs of a scenario and a fault. Returns only if no invariant
 * was violated. */
void outage_run_seed(uint64_t seed, const struct world_rules *rules);

#endif
