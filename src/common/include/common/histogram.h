/*
 * histogram: counts values in buckets with fixed upper bounds.
 *
 * A zeroed histogram is empty. It does not store its bounds, so the caller must always pass the
 * same `scale`. Thread: the one that owns the histogram.
 */
#ifndef COMMON_HISTOGRAM_H
#define COMMON_HISTOGRAM_H

#include <stdint.h>

#include "common/bytes.h"

enum { HISTOGRAM_BOUNDS_MAX = 16 };

struct histogram_scale {
    uint32_t count;
    /* The inclusive upper bounds of the buckets, in ascending order. */
    int64_t bounds[HISTOGRAM_BOUNDS_MAX];
    double unit; /* A value of 1 in Prometheus's base unit. */
};
extern const struct histogram_scale histogram_us;     /* Durations, in microseconds. */
extern const struct histogram_scale histogram_counts; /* Numbers up to 1,024. */

struct histogram {
    uint64_t counts[HISTOGRAM_BOUNDS_MAX + 1]; /* One for each bound, and one for larger values. */
    uint64_t sum;
};

/* A value below 0 counts as 0. */
void histogram_add(struct histogram *histogram, const struct histogram_scale *scale, int64_t value);

/* Appends the lines of Prometheus's text format. `labels` is like `a="1",b="2"`, or empty. */
void histogram_put(struct buf *out, const char *prefix, const char *name, const char *labels,
                   const struct histogram *histogram, const struct histogram_scale *scale);

#endif
