/*
 * review: lists the orders that have passed a replaced `migrate` (machine/replaces.h), and that
 * `machine migrate` cannot correct. docs/reference/migrations.md describes the rows.
 *
 * Thread: main.
 */
#ifndef CTL_VERSIONS_REVIEW_H
#define CTL_VERSIONS_REVIEW_H

#include <jansson.h>

#include "ctl.h"
#include "machine/machine.h"
#include "render/hazard_report.h"

/* Opens the file of --refused, and keeps its rows, because their orders may never be listed again.
 * Returns NULL after printing an error. Ended orders are added to `report`, because no node reports
 * them. `is_final` means that the listed orders will migrate. */
struct review *review_open(struct ctl *ctl, const struct machine *latest,
                           struct hazard_report *report, bool is_final);
/* Lists the orders with these ids. Returns false unless all their rows are written. */
bool review_add_live(struct review *review, const json_t *ids);
/* Lists an ended order if its history shows that it has passed a replaced section. */
void review_check_ended(struct review *review, const struct qo_order *order);
/* Completes the list, and writes the number of its orders. Returns the exit status. */
int review_close(struct review *review, uint64_t *count_out);

#endif
