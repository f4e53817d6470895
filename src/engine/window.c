/* See window.h. Thread: loop. */
#include "window.h"

#include "common/limits.h"

void
window_measure(struct window *window, struct flight flight, int64_t took_us, uint32_t round_trip_ms)
{
    int64_t trip_us = round_trip_ms * INT64_C(1000);
    int64_t whole_us = took_us > trip_us ? took_us : trip_us;
    window->sample = flight;
    window->travelling_percent = trip_us == 0 ? 0 : (uint32_t)(100 * trip_us / whole_us);
}

/* Callers add the work that asks for admission to the sample. Otherwise a window that has room for
 * only one large request would never grow to two. */
static uint32_t
window_size(const struct window *window, uint32_t queued, uint32_t sample, uint32_t most)
{
    uint32_t size = queued + sample * window->travelling_percent / 100;
    return size < most ? size : most;
}

uint32_t
window_entries(const struct window *window)
{
    return window_size(window, QO_ENTRIES_IN_FLIGHT, window->sample.entries + 1,
                       QO_ENTRIES_IN_FLIGHT_MAX);
}

bool
window_admits_bulk(const struct window *window, uint32_t in_flight, uint32_t operations)
{
    uint32_t queued =
        operations > QO_BULK_QUEUED_OPERATIONS ? operations : QO_BULK_QUEUED_OPERATIONS;
    return in_flight + operations <= window_size(window, queued,
                                                 window->sample.bulk_operations + operations,
                                                 QO_BULK_IN_FLIGHT_OPERATIONS_MAX);
}
