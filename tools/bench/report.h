/*
 * report: prints the results of a measurement as a table or as JSON.
 *
 * Thread: main.
 */
#ifndef BENCH_REPORT_H
#define BENCH_REPORT_H

#include <stdio.h>

#include "run.h"

struct report {
    const struct run_options *options;
    const char *machine;
    uint32_t orders;
    uint64_t seed;
    const struct run_result *const *runs; /* In chronological order. */
    uint32_t runs_count;
};

/* Returns the index of the run with the median throughput. If the number of runs is even, this is
 * the slower of the two runs in the middle. */
uint32_t report_median(const struct report *report);

/* Returns whether every run completed at least one operation, all answers were correct, the cluster
 * refused no operation, and the outcome of every operation is known. */
bool report_is_ok(const struct report *report);

void report_table(FILE *out, const struct report *report);
void report_json(FILE *out, const struct report *report);

#endif
