/*
 * window: how much work a leader may have in flight.
 *
 * A light write cannot overtake entries that are in flight. But it only waits for those that queue
 * at a disk or at the executor, and not for those that travel between the members. So the window is
 * a fixed allowance for queued work, plus the work that travels.
 *
 * The second part is the bandwidth-delay product, as in TCP BBR. If an entry took 50 ms and the
 * round trip is 40 ms, four fifths of the work in flight were travelling. A slow disk or executor
 * lengthens the entry's time but not the round trip, so it shrinks the window.
 *
 * Thread: loop.
 */
#ifndef ENGINE_WINDOW_H
#define ENGINE_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

/* Work that is proposed and not executed yet. */
struct flight {
    uint32_t entries;
    uint32_t bulk_operations;
};

/* A zeroed window is that of members on one host. */
struct window {
    struct flight sample;        /* In flight when the last executed entry had been proposed. */
    uint32_t travelling_percent; /* The share of that entry's time that the round trip explains. */
};

/* Call it for each executed entry. `flight` is the work that was in flight at its proposal,
 * including the entry. `took_us` is the time since then. */
void window_measure(struct window *window, struct flight flight, int64_t took_us,
                    uint32_t round_trip_ms);
/* Returns the number of entries that may be in flight. */
uint32_t window_entries(const struct window *window);
/* Reports whether a request with `operations` may join the `in_flight` bulk operations while light
 * clients write. */
bool window_admits_bulk(const struct window *window, uint32_t in_flight, uint32_t operations);

#endif
