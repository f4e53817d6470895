/*
 * summary: counts and prints the results of `order undo`.
 *
 * Thread: main.
 */
#ifndef CTL_UNDO_SUMMARY_H
#define CTL_UNDO_SUMMARY_H

#include "bulk/report.h"
#include "undo/plan.h"

struct undo_summary {
    struct bulk_skips skips;
    uint64_t undone, already_undone, without_actor;
    json_t *reasons;          /* {code: steps} */
    json_t *restored, *ended; /* {machine: {state: orders}} */
};

/* Returns false after printing an error. undo_summary_close() must follow in any case. */
bool undo_summary_open(struct undo_summary *summary, const struct ctl *ctl);
/* Counts an amended order. */
void undo_summary_add_order(struct undo_summary *summary, const struct reversal *reversal);
/* Counts a step whose status is final, and reports it if it is skipped. */
void undo_summary_add_step(struct undo_summary *summary, const struct step *step);
void undo_summary_print(const struct undo_summary *summary, const struct ctl *ctl,
                        bool is_complete);
/* Returns false if the file of skipped steps is incomplete. */
bool undo_summary_close(struct undo_summary *summary);

#endif
