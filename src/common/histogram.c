/* See common/histogram.h. Thread: the one that owns the histogram. */
#include "common/histogram.h"

const struct histogram_scale histogram_us = {16,
                                             {100, 250, 500, 1000, 2500, 5000, 10000, 25000, 50000,
                                              100000, 250000, 500000, 1000000, 2500000, 5000000,
                                              10000000}};
const struct histogram_scale histogram_counts = {11, {1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024}};

void
histogram_add(struct histogram *histogram, const struct histogram_scale *scale, int64_t value)
{
    uint32_t place = 0;
    value = value < 0 ? 0 : value;
    while (place < scale->count && value > scale->bounds[place]) {
        place++;
    }
    histogram->counts[place]++;
    histogram->sum += (uint64_t)value;
}
