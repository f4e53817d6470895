/*
 * competition: finds the resources and unique values for which the orders of a migration may
 * compete. A plan or a dry run checks each order alone, so it accepts all orders that need the same
 * one, but the real run moves only the first.
 *
 * Thread: main.
 */
#ifndef CTL_VERSIONS_COMPETITION_H
#define CTL_VERSIONS_COMPETITION_H

#include "render/hazard_report.h"
#include "versions/upload.h"

/* Adds sentences to `upload->unchecked`. The orders move to `to` from `oldest` or a version between
 * them, and `report` has their hazards. */
void competition_note(struct upload *upload, const struct hazard_report *report,
                      const struct machine *oldest, const struct machine *to);

/* Reports whether orders that are amended to `to`, with any new values, may compete. */
bool competition_is_possible(const struct hazard_report *report, const struct machine *to);

#endif
