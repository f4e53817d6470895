/* See breaker.h. Thread: main. */
#include "queue/breaker.h"

enum {
    FAILURES_MAX = 100,
    INTERVAL_MS = 200,
    /* Each terminal failure costs an order, so the breaker opens sooner, and the interval doubles.
     */
    TERMINAL_FAILURES_MAX = 2,
    TERMINAL_INTERVAL_MS_MIN = 1000,
    TERMINAL_INTERVAL_MS_MAX = 60000,
};

void
breaker_start_job(struct breaker *breaker, int64_t now_us)
{
    breaker->last_start_us = now_us;
    if (breaker->terminal_failures >= TERMINAL_FAILURES_MAX) {
        uint32_t ms = 2 * breaker->interval_ms;
        breaker->interval_ms = ms < TERMINAL_INTERVAL_MS_MAX ? ms : TERMINAL_INTERVAL_MS_MAX;
    }
}

bool
breaker_end_job(struct breaker *breaker, enum job_outcome outcome)
{
    bool was_closed = breaker->interval_ms == 0;
    switch (outcome) {
    case JOB_SUCCEEDED:
        *breaker = (struct breaker){0};
        break;
    case JOB_UNCOUNTED:
        break;
    case JOB_FAILED:
        if (++breaker->failures == FAILURES_MAX && was_closed) {
            breaker->interval_ms = INTERVAL_MS;
        }
        break;
    case JOB_FAILED_TERMINALLY:
        if (++breaker->terminal_failures == TERMINAL_FAILURES_MAX) {
            breaker->interval_ms = TERMINAL_INTERVAL_MS_MIN;
        }
        break;
    }
    return was_closed && breaker->interval_ms > 0;
}

uint32_t
breaker_pause_ms(const struct breaker *breaker, int64_t now_us)
{
    int64_t left_ms = breaker->interval_ms - (now_us - breaker->last_start_us) / 1000;
    return left_ms > 0 ? (uint32_t)left_ms : 0;
}
