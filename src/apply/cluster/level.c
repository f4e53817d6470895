/* Executes COMMAND_LEVEL (apply/entry.h), which raises the cluster's level or begins a new epoch.
 * The level determines which features are enabled (common/level.h). The epoch is a number that
 * changes when a cluster is restored, because seqs may then be reused for other events.
 * Thread: state. */
#include "cluster/cluster.h"
#include "consumers/hooks.h"
#include "retention/retention.h"
#include "state.h"

#include "common/assert.h"
#include "common/level.h"
#include "store/closure.h"
#include "store/principals.h"

/* Returns the number of the new epoch: the time of the log entry in seconds, which is the same on
 * all members. If that is not above the last epoch, returns the last epoch plus 1. */
static uint32_t
next_epoch(const struct apply *apply)
{
#if defined(QO_MUTANT_EPOCH_GOES_ON)
    return apply->applied.epoch;
#endif
    int64_t seconds = apply->applied.time / 1000000;
    uint32_t least = apply->applied.epoch + 1;
    return seconds > least && seconds <= UINT32_MAX ? (uint32_t)seconds : least;
}

static bool
open_cluster(struct apply *apply)
{
    struct closure closure = store_closure(apply->store);
    bool opens = closure.term != 0 && apply->entry_term >= closure.term;
    if (opens) {
        closure.term = 0;
        store_put_closure(apply->store, closure);
    }
    return opens;
}

void
level_execute(struct apply *apply, uint32_t number, const struct command *command,
              struct command_result *result)
{
    struct applied_point *applied = &apply->applied;
    struct outcome *outcome = arena_zalloc(apply->results, sizeof *outcome);
    QO_ASSERT(command->level <= LEVEL_NEWEST); /* The level of the entry was checked before. */
    result->outcomes = outcome;
    result->outcomes_count = 1;
    outcome->changed = command->level > applied->level;
    if (applied->level == FEATURE_RETENTION && command->level >= FEATURE_REPAIRS) {
        forget_begin_repair(apply);
    }
    if (applied->level < FEATURE_SUMMED_DIGESTS && command->level >= FEATURE_SUMMED_DIGESTS) {
        digest_begin_sums(apply);
    }
    if (outcome->changed) {
        applied->level = command->level;
    }
    if (command->ends_epoch == EPOCH_RESUMES) {
        outcome->changed = pause_end(apply);
    }
    if (command->ends_epoch == EPOCH_OPENS) {
        outcome->changed = open_cluster(apply);
    }
    if (command->ends_epoch == applied->epoch || command->ends_epoch == EPOCH_ANY) {
        applied->epoch = next_epoch(apply);
        /* Only a new cluster sets its level and starts an epoch with one command. */
        if (outcome->changed && applied->level >= FEATURE_LINEAGE) {
            store_put_lineage(apply->store, applied->epoch);
        }
        /* This is part of the first command, because nodes serve clients as soon as they have
         * executed it, and because it must have no effect if a later leader proposes it again. */
        if (command->secures) {
            store_set_access(apply->store, true);
            trail_add(apply, number, 0, TRAIL_ACCESS, 1);
        }
        /* The cluster was restored or recovered, so it may be a copy of a cluster that is still
         * running. Its consumers are stopped, because otherwise both clusters would send the same
         * messages. */
        consumers_stop_all(apply, "restored");
    }
    outcome->level = applied->level;
    trail_add(apply, number, 0, TRAIL_LEVEL, (uint64_t)applied->epoch << 8 | applied->level);
}
