/*
 * deadlines: the rows that list when the timeouts of orders expire.
 *
 * All orders that get the same deadline from one log entry share a row, in which each order has an
 * item (see runs.h). When an order leaves its state, nothing is deleted. Its item becomes stale,
 * which readers notice because the order's record has another `deadline` or `entered_version`. Rows
 * whose items are all stale are deleted in two ways:
 *
 * Counted: for each deadline, the state thread counts the orders that got it and the orders that
 * lost it. When all orders have lost the deadline, the same commit deletes the row. An order may
 * have got its deadline before the counter was created, either before a restart or while there was
 * no room for a counter. Such an order is in an older row, so it must not be counted when it loses
 * the deadline. Such an order is recognized by the timestamp of the log entry that set its deadline
 * (see `after` below). If the entry that creates a counter has the same timestamp as the previous
 * entry, the orders that get the deadline from this entry are mistaken for older orders. They are
 * then not counted when they lose the deadline, and the row stays.
 *
 * Passed: all other rows stay until their deadline has passed. No order can get such a deadline
 * any more, so the sweeper (a background thread, see sweep.h) deletes the row once all items are
 * stale. Counters of passed deadlines are removed.
 *
 * Thread: state, except deadlines_sweep() (the sweeping thread) and store_scan_deadlines() (any).
 */
#ifndef STORE_LISTS_DEADLINES_H
#define STORE_LISTS_DEADLINES_H

#include <stdbool.h>
#include <stdint.h>

#include "bounds.h"
#include "common/bytes.h"

struct applied_point;
struct batch;
struct store;
struct store_view;

enum {
    DEADLINE_SLOTS = 2 * DEADLINE_COUNTERS_MAX, /* See common/probing.h. */
    DEADLINE_SLOTS_PER_COMMIT = 16, /* Slots checked for passed deadlines in each commit. */
};

struct deadline_counter {
    int64_t deadline; /* 0: the slot is free. */
    uint64_t index;   /* The log entry that wrote the row, or 0 if the deadline has several rows. */
    /* The timestamp of the log entry before the one that created the counter. All orders that got
     * the deadline after this time are counted in `put`. */
    int64_t after;
    /* How many orders got the deadline, and how many lost it. Both are 0 in a free slot. */
    uint32_t put, left;
};

/* An order that gets a deadline in the open batch, which the next store_commit() writes. */
struct deadline_item {
    int64_t deadline;
    uint64_t entered_version;
    uint32_t id_at, id_size; /* In `ids`. */
    uint32_t shard;
    uint32_t place; /* Position in the batch. Breaks ties when the items are sorted. */
};

/* A deadline that an order loses in the open batch. */
struct deadline_left {
    int64_t deadline;
    int64_t given_at; /* The timestamp of the log entry that set the deadline. */
};

struct deadlines {
    struct deadline_counter *slots; /* DEADLINE_SLOTS */
    uint32_t count;
    uint32_t hand;    /* The next slot to check for a passed deadline. */
    struct buf items; /* struct deadline_item, of the open batch */
    struct buf ids;
    struct buf left; /* struct deadline_left */
    struct buf run;  /* Scratch memory. */
};

void deadlines_open(struct store *store);
void deadlines_close(struct store *store);
bool deadlines_empty(const struct store *store); /* Whether no change waits for a commit. */

/* Adds the new deadline rows to the open batch, and deletes rows whose items are now all stale.
 * `applied` describes the log entry that is being committed. */
void deadlines_commit(struct store *store, const struct applied_point *applied);

/* Adds to `batch` the deletion of rows whose deadline has passed and whose items are all stale.
 * Begins at the deadline `*from`, and sets `*from` to the deadline at which the next call
 * continues. Subtracts the number of items that it reads from `*looks_left`, and starts no further
 * row once that is 0. Returns the number of deleted items. */
uint64_t deadlines_sweep(struct store_view *view, struct batch *batch, int64_t *from,
                         uint64_t *looks_left);

#endif
