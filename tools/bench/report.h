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
    uint32_t batch;       /* 0 for single requests. */
    uint32_t articles;    /* 0 for the plain workload, which has no stock. */
    bool stock_is_wrong;  /* Or it could not be read. */
    uint64_t unconfirmed; /* Ops without a receipt that may have changed the stock. */
    uint64_t seed;
    const struct run_result *const *runs; /* In chronological order. */
    uint32_t runs_count;
};

/* Returns the index of the run with the median throughput. If the number of runs is even, this is
 * the slower of the two runs in the middle. */
uint32_t report_median(const struct report *report);

/* Returns whether every run completed at least one operation, all answers were correct, the cluster
 * refused no operation, the outcome of every operation is known, and the stock is correct. */
bool report_is_ok(const struct report *report);

void report_table(FILE *out, const struct report *report);
void report_json(FILE *out, const struct report *report);

#endif
