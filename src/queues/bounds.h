/* bounds: the limits of a search. They are lower in the simulator (QO_SMALL_BOUNDS), so that its
 * short queues reach them. No stored result depends on them. Thread: any; constants. */
#ifndef QUEUES_BOUNDS_H
#define QUEUES_BOUNDS_H

#include "common/limits.h"

#ifndef QO_SMALL_BOUNDS
enum {
    SLICE_ROWS = 256, /* Guessed: about a millisecond. */
    /* A slice is this long while a take has some orders, but fewer than its `limit`. */
    SLICE_ROWS_TO_FILL = QO_TAKE_LOOK_MAX,
    SLICE_EVENTS = 8192,
    RANGES_MAX = 1024,     /* In one set. */
    POLL_EXACT_ROWS = 256, /* Up to this many polled orders are examined for every take. */
    IDLE_FILTERS_MAX = 4096,
};
#else
enum {
    SLICE_ROWS = 4,
    SLICE_ROWS_TO_FILL = 8,
    SLICE_EVENTS = 16,
    RANGES_MAX = 4,
    POLL_EXACT_ROWS = 2,
    IDLE_FILTERS_MAX = 2,
};
#endif

enum {
    /* Work is measured like the cost of commands (src/apply/cost.h). */
    WORK_OF_READ = 4096,
    WORK_OF_MATCH = 64,
    WORK_OF_VISIT = 8, /* Of a filter in a list. */
    SLICE_WORK = SLICE_ROWS * WORK_OF_READ,
    /* A long scan reads uncached orders, and a write may wait for the core that it occupies. */
    LONG_SCAN_WORK = SLICE_WORK / 4,
    FRONT_TURN = 4, /* One in this many slices continues the long scan that has come furthest. */
    RESERVED_MAX = 4096,        /* Candidates in flight. Further takes wait for their results. */
    RECHECKED_ROWS_MIN = 5000,  /* Beyond the queue's length, before changes are deferred. */
    HISTORY_CHANGES_MAX = 200,  /* State changes that are read to count an order's attempts. */
    BACKOFF_MIN_US = 1000000,   /* A near deadline shortens a backoff to no less than this. */
    POLL_INTERVAL_US = 1000000, /* Between the starts of two passes over the polled orders. */
    POLL_ROW_US = 100,          /* A pass examines one order in this time. */
};

#endif
