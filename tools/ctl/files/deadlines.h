/*
 * deadlines: finds the hazard `expired` of `order import`, before the first order is sent.
 *
 * Thread: main. Memory: up to QO_IDS_MAX records.
 */
#ifndef CTL_FILES_DEADLINES_H
#define CTL_FILES_DEADLINES_H

#include "ctl.h"
#include "files/plan.h"
#include "tables/records.h"

/* Reports whether importing the valid record at `at_us` needs consent. */
bool deadlines_has_passed(const struct record *record, int64_t at_us);

/* Reads all records, and rewinds them. If an order that does not exist yet needs consent at
 * `now_us`, prints the hazard and returns EXIT_REFUSED. `plans` is NULL without --events. */
int deadlines_check(struct ctl *ctl, struct records *records, struct plans *plans, int64_t now_us);

#endif
