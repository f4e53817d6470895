/*
 * summary: counts and prints the results of `order undo`.
 *
 * Thread: main.
 */
#ifndef CTL_UNDO_SUMMARY_H
#define CTL_UNDO_SUMMARY_H

#include "bulk/report.h"
#include "undo/audience.h"
#include "undo/plan.h"
#include "undo/restored.h"

struct undo_summary {
    struct bulk_skips skips;
    uint64_t undone, already_undone, without_actor;
    json_t *reasons;                 /* {code: steps} */
    json_t *restored, *ended, *left; /* {machine: {state: orders}} */
    json_t *refired;                 /* {machine: {event: timeouts}} */
    struct audience audience;
    struct shared_ids shared_ids;
    struct restored_list restored_list;
};

/* `summary` must be zeroed. Returns false after printing an error. undo_summary_close() must follow
 * in any case. */
bool undo_summary_open(struct undo_summary *summary, struct ctl *ctl);
/* Counts the orders of an executed plan, before their timelines follow it. */
void undo_summary_add_plan(struct undo_summary *summary, const struct undo_plan *plan);
/* Counts a step whose status is final, and reports it if it is skipped. */
void undo_summary_add_step(struct undo_summary *summary, const struct step *step);
void undo_summary_print(const struct undo_summary *summary, const struct ctl *ctl,
                        const struct consents *consents, bool is_complete);
/* Returns false if the file of --refused or --restored is incomplete. */
bool undo_summary_close(struct undo_summary *summary);

#endif
