/* run: runs the simulation for one random seed, from the creation of the cluster to the last check.
 * Thread: the simulator has only one; a process runs one seed. */
#ifndef SIMULATION_RUN_H
#define SIMULATION_RUN_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/shim.h"

/* A rule is a safeguard in the consensus module against one fault. Each rule can be turned off, to
 * show that the simulator then finds this fault. */
struct world_rules {
    struct shim_rules shim;
    /* If true, a member with a damaged log votes and stands for election at once, instead of
     * abstaining. */
    bool abstainer_votes;
    unsigned log_without; /* The log's rules that are off: bits of enum log_without. */
    /* The rules of linearizable reads that are off: bits of enum rounds_without. */
    unsigned rounds_without;
};

/* Whether members are added, removed and change their roles: for one seed in three, for all seeds,
 * or for none. */
enum run_changes { RUN_CHANGES_DRAWN, RUN_CHANGES, RUN_NO_CHANGES };

struct run_options {
    const struct world_rules *rules;
    unsigned members_count; /* 0 if the seed determines the number. */
    enum run_changes changes;
    bool queues; /* A queue run (jobs/jobs.h). */
    bool ledger; /* A ledger run (ledger/ledger.h). */
};

/* Runs one seed. Returns only if no fault was found: a fault ends the process (finding() in
 * story.h). */
void run_seed(uint64_t seed, const struct run_options *options);

/* Turns on all rules except those in `names`, which is comma-separated. A name is a field of struct
 * shim_rules, or one of the names that run.c gives to the values of enum log_without and enum
 * rounds_without. Returns false if a name is unknown. */
bool run_rules_without(const char *names, struct world_rules *rules_out);

#endif
