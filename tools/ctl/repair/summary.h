/*
 * summary: counts and prints the results of a repair, and writes the files of --refused and
 * --repaired. It never prints the value of an attribute.
 *
 * Thread: main.
 */
#ifndef CTL_REPAIR_SUMMARY_H
#define CTL_REPAIR_SUMMARY_H

#include "bulk/report.h"

struct repair;
struct repair_candidate;

struct repair_summary {
    struct bulk_skips skips; /* Everything that the operator must review. */
    FILE *exempt;            /* NULL without --repaired, and in a dry run. */
    json_t *reasons;         /* The number of skipped orders, by code. */
    uint64_t examined, repaired, without_personal, already_repaired, skipped;
    bool is_incomplete; /* Retention has removed events that are newer than the test node. */
    int64_t progress_us;
};

/* Returns false after printing an error. Close the summary in both cases. */
bool repair_summary_open(struct repair_summary *summary, const struct ctl *ctl);
void repair_summary_add(struct repair_summary *summary, const struct repair_candidate *order);
/* Prints the progress, and flushes --repaired. Returns false after printing an error. */
bool repair_summary_flush(struct repair_summary *summary);
void repair_summary_print(struct repair *run);
/* Returns false after printing an error. */
bool repair_summary_close(struct repair_summary *summary);

#endif
