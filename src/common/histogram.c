/* See common/histogram.h. Thread: the one that owns the histogram. */
#include "common/histogram.h"

#include <inttypes.h>

const struct histogram_scale histogram_us = {16,
                                             {100, 250, 500, 1000, 2500, 5000, 10000, 25000, 50000,
                                              100000, 250000, 500000, 1000000, 2500000, 5000000,
                                              10000000},
                                             1e-6};
const struct histogram_scale histogram_counts = {
    11, {1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024}, 1};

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

void
histogram_put(struct buf *out, const char *prefix, const char *name, const char *labels,
              const struct histogram *histogram, const struct histogram_scale *scale)
{
    const char *comma = labels[0] == 0 ? "" : ",", *open = labels[0] == 0 ? "" : "{",
               *close = labels[0] == 0 ? "" : "}";
    uint64_t up_to = 0;
    for (uint32_t i = 0; i < scale->count; i++) {
        up_to += histogram->counts[i];
        buf_format(out, "%s%s_bucket{%s%sle=\"%g\"} %" PRIu64 "\n", prefix, name, labels, comma,
                   (double)scale->bounds[i] * scale->unit, up_to);
    }
    up_to += histogram->counts[scale->count];
    buf_format(out, "%s%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n", prefix, name, labels, comma,
               up_to);
    buf_format(out, "%s%s_sum%s%s%s %.6f\n", prefix, name, open, labels, close,
               (double)histogram->sum * scale->unit);
    buf_format(out, "%s%s_count%s%s%s %" PRIu64 "\n", prefix, name, open, labels, close, up_to);
}
