/*
 * histogram: counts values of many orders of magnitude with a precision of 1 %.
 *
 * The buckets are log-linear, as in HdrHistogram, which is not used because Debian 12 does not
 * package it. The range between two powers of two is divided into HISTOGRAM_SUB equal buckets, so
 * the width of a bucket is at most 1/128 of any value in it. Recording needs only the position of
 * the leading bit and one increment. Values up to 255 are exact. Values above HISTOGRAM_MAX (4.9
 * hours in nanoseconds) count as HISTOGRAM_MAX.
 *
 * Thread: any, one at a time. Memory: the struct, 38 KiB.
 */
#ifndef BENCH_HISTOGRAM_H
#define BENCH_HISTOGRAM_H

#include <stdint.h>

enum {
    HISTOGRAM_SUB_BITS = 7,
    HISTOGRAM_SUB = 1 << HISTOGRAM_SUB_BITS,
    HISTOGRAM_VALUE_BITS = 44,
    HISTOGRAM_BUCKETS = (HISTOGRAM_VALUE_BITS - HISTOGRAM_SUB_BITS + 1) * HISTOGRAM_SUB,
};
#define HISTOGRAM_MAX ((UINT64_C(1) << HISTOGRAM_VALUE_BITS) - 1)

/* A zeroed struct is an empty histogram. */
struct histogram {
    uint64_t counts[HISTOGRAM_BUCKETS];
    uint64_t total;
    uint64_t sum;
    uint64_t max;
};

/* Returns the bucket of `value`, which must be at most HISTOGRAM_MAX. */
static inline uint32_t
histogram_index(uint64_t value)
{
    if (value < 2ull * HISTOGRAM_SUB) {
        return (uint32_t)value;
    }
    uint32_t shift = 63u - (uint32_t)__builtin_clzll(value) - HISTOGRAM_SUB_BITS;
    return shift * HISTOGRAM_SUB + (uint32_t)(value >> shift);
}

static inline void
histogram_record(struct histogram *histogram, uint64_t value)
{
    value = value > HISTOGRAM_MAX ? HISTOGRAM_MAX : value;
    histogram->counts[histogram_index(value)]++;
    histogram->total++;
    histogram->sum += value;
    histogram->max = value > histogram->max ? value : histogram->max;
}

/* Returns the largest value of a bucket. */
uint64_t histogram_upper(uint32_t index);

void histogram_reset(struct histogram *histogram);
void histogram_merge(struct histogram *into, const struct histogram *from);

/* Returns a quantile, for example the median for a `fraction` of 0.5. The result is at most 1 % too
 * high and never above the largest value. It is 0 if the histogram is empty. */
uint64_t histogram_quantile(const struct histogram *histogram, double fraction);

#endif
