/*
 * breaker: the circuit breaker of `order take --exec`. While it is open, the worker starts jobs
 * slowly, so that a downstream outage does not fail the whole queue. One success closes it.
 *
 * Thread: main.
 */
#ifndef CTL_QUEUE_BREAKER_H
#define CTL_QUEUE_BREAKER_H

#include <stdbool.h>
#include <stdint.h>

enum job_outcome {
    JOB_SUCCEEDED,
    JOB_UNCOUNTED, /* A lost lease or a failed retry, which is no evidence of an outage. */
    JOB_FAILED,    /* The order can be retried. */
    JOB_FAILED_TERMINALLY,
};

/* A zeroed breaker is closed. */
struct breaker {
    uint64_t failures, terminal_failures; /* Since the last success. */
    uint32_t interval_ms;                 /* Between the starts of jobs; 0 while closed. */
    int64_t last_start_us;
};

void breaker_start_job(struct breaker *breaker, int64_t now_us);
/* Returns whether this job has opened the breaker. */
bool breaker_end_job(struct breaker *breaker, enum job_outcome outcome);
/* Returns the time until the next job may start. */
uint32_t breaker_pause_ms(const struct breaker *breaker, int64_t now_us);

#endif
