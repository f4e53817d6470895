/* See metrics.h. Thread: any. */
#include "metrics.h"

#include "common/clock.h"

static _Atomic uint64_t counters[COUNTER_COUNT];
static _Atomic int64_t progress_us; /* 0 before the first progress. */
static _Atomic unsigned waits;      /* One bit for each subject. */

void
metrics_count(enum counter counter, uint64_t amount)
{
    atomic_fetch_add(&counters[counter], amount);
}

void
metrics_progress(void)
{
    atomic_store(&progress_us, clock_monotonic_us());
    atomic_store(&waits, 0);
}

void
metrics_wait(enum subject subject)
{
    atomic_fetch_or(&waits, 1U << subject);
}
