/*
 * world: a cluster in one thread and in simulated time. It consists of libraft's own simulated
 * cluster (its fixture), with the shim (raft/shim.h) between libraft and the simulated disk and
 * network. It suits only small, fixed scenarios, because a killed member loses nothing, and there
 * are no snapshots. Thread: the test's.
 */
#ifndef CONSENSUS_TEST_WORLD_H
#define CONSENSUS_TEST_WORLD_H

#include <raft.h>
#include <raft/fixture.h>
#include <stdbool.h>
#include <stdint.h>

#include "raft/shim.h"

enum { WORLD_MAX = 5, WORLD_VALUES_MAX = 8192 };

struct world_history {
    uint32_t values[WORLD_VALUES_MAX]; /* In the order in which the member applied them. */
    uint32_t count;
};

struct world {
    struct raft_fixture fixture;
    struct raft_fsm fsms[WORLD_MAX];
    struct shim shims[WORLD_MAX];
    struct world_history histories[WORLD_MAX];
    uint32_t acknowledged[WORLD_VALUES_MAX]; /* Values whose raft_apply() ended with status 0. */
    uint32_t acknowledged_count, proposed_count, refused_count;
    unsigned count;
    struct world *before; /* Keeps all worlds reachable, for the leak check. */
    uint64_t *chance;     /* The source of election timeouts, or NULL for the fixture's own. */
};

/* Starts a cluster of `count` members with these rules. It lives until the process ends, because
 * closing libraft has faults of its own. */
struct world *world_make(unsigned count, const struct shim_rules *rules, uint64_t *chance);

/* A fault of libraft. `appears` runs a scenario with the given rules, and returns whether the fault
 * occurred. `alone` and `off` are sets of the shim's rules. `alone` has the rules that work around
 * the fault. `off` has only the rules that the scenario needs in any case. */
struct world_fault {
    const char *name;
    bool (*appears)(const struct shim_rules *rules);
    struct shim_rules alone, off;
};
/* Checks that the fault appears with `off`, but not with `alone` and not with all rules. */
void world_expect_rule_works(const struct world_fault *fault);

/* Proposes `value` on member `i`. */
void world_propose(struct world *world, unsigned i, uint32_t value);

/* Drops all messages from `from` to `to`, until world_mend(). */
void world_cut(struct world *world, unsigned from, unsigned to);
void world_mend(struct world *world, unsigned from, unsigned to);
/* Does the same for all messages between member `i` and the others, until world_join(). */
void world_isolate(struct world *world, unsigned i);
void world_join(struct world *world, unsigned i);

/* Sets the election timeout of member `i`. */
void world_timeout(struct world *world, unsigned i, unsigned ms);

struct raft *world_raft(struct world *world, unsigned i);

/* Returns whether two members have applied different values at the same position. */
bool world_diverged(const struct world *world);
/* Returns whether `value` was acknowledged. */
bool world_acknowledged(const struct world *world, uint32_t value);
/* Returns the number of members that have applied `value`. */
unsigned world_copies(const struct world *world, uint32_t value);

#endif
