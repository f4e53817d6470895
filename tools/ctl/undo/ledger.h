/*
 * ledger: takes the cluster's place in a dry run, so that each step sees the results of the earlier
 * ones.
 *
 * Thread: main. Memory: a number for each resource and unique value that the steps use, and a bit
 * for each event near an undone one.
 */
#ifndef CTL_UNDO_LEDGER_H
#define CTL_UNDO_LEDGER_H

#include "undo/bitmap.h"
#include "undo/plan.h"

/* Set `ctl`, and zero the rest. */
struct ledger {
    struct ctl *ctl;
    json_t *available;    /* Free units by claim; negative if more are held than exist. */
    struct bitmap undone; /* The seqs of the undone events. */
};

/* Reads together the free units that the steps will probably need. Their timelines must be loaded.
 * ledger_execute() reads any others one by one, and reports failures. */
void ledger_prefetch(struct ledger *ledger, struct planner *planner, struct step *const *steps,
                     uint32_t count);
/* Executes the plan, or skips its step. Returns the exit status. */
int ledger_execute(struct ledger *ledger, const struct undo_plan *plan);
bool ledger_has_undone(const struct ledger *ledger, uint64_t seq);
void ledger_free(struct ledger *ledger);

/* Defers a step because the order `id` cannot get `subject`: a resource, or a unique attribute. */
void ledger_defer(struct step *step, enum qo_code code, const char *id, const char *subject);

#endif
