/*
 * report: prints the outcome of a replay, for each row (one order of the input) and in total.
 *
 * Thread: main.
 */
#ifndef REPLAY_REPORT_H
#define REPLAY_REPORT_H

#include <stdbool.h>
#include <stdio.h>

#include "replay.h"
#include "rows.h"
#include "steps.h"

struct report {
    const struct replay_options *options;
    const struct rows *rows;
    const struct steps *steps;
    const struct order_state *states; /* One for each row. */
    const char *source;               /* The file, or how the rows were made. */
    double seconds;
};

/* Both functions print each row that had a problem, and then the totals. A row is shown with its
 * refused events. If an inconsistency in the row's data explains the refusals, it is shown too. */
void report_table(FILE *out, const struct report *report);
void report_json(FILE *out, const struct report *report);

/* Returns whether every row was replayed, every event was accepted or refused, and no answer of the
 * cluster contradicts another one. Even then, the report may still have orders whose final state
 * differs from the status in their row. For these, the report names the refused event, or says that
 * the row's times imply a later state. */
bool report_is_clean(const struct report *report);

#endif
