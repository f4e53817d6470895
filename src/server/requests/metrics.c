/* See metrics.h. Thread: loop. */
#include "requests/metrics.h"

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"

static const enum qo_error errors[METRICS_ERRORS] = {QO_OK,
#define X(name, number, code) name,
                                                     QO_ERROR_MAP(X)
#undef X
};

struct metrics *
metrics_open(void)
{
    struct metrics *metrics = mem_zalloc(sizeof *metrics);
    metrics->started_at_us = clock_wall_us();
    return metrics;
}

enum qo_error
metrics_error(uint32_t index)
{
    QO_PRE(index < METRICS_ERRORS);
    return errors[index];
}

void
metrics_answered(struct metrics *metrics, enum wire_method method, enum qo_error error,
                 int64_t took_us)
{
    uint32_t index = 0;
    while (index < METRICS_ERRORS && errors[index] != error) {
        index++;
    }
    if (index == METRICS_ERRORS || (uint32_t)method >= WIRE_METHODS_COUNT) {
        return; /* A counter must never end the process. */
    }
    metrics->answers[method][index]++;
    histogram_add(&metrics->durations[method], &histogram_us, took_us);
}
