/*
 * bounds: limits of the store that are lower in the simulator (QO_SMALL_BOUNDS, tests/simulation).
 * A simulation has only a few thousand events, and should still reach every limit. All other limits
 * are in common/limits.h.
 */
#ifndef STORE_BOUNDS_H
#define STORE_BOUNDS_H

#include "common/limits.h"

/* An upper bound for the number of events in a run (lists/runs.h). */
enum { RUN_EVENTS_MAX = 256 };

/* Delayed index rows (lists/late.h) are written once they take the first size in memory. Above the
 * second, further rows of the same commit are written after it. Guessed: 4,096 orders with ten
 * indexed values each stay below the first. */
enum { LATE_BYTES = 4 * 1024 * 1024, LATE_BYTES_MAX = 16 * 1024 * 1024 };
/* They are also written once their events have this size, because each search and each count reads
 * these events. It is about the size of 4,096 small events. */
enum { LATE_EVENT_BYTES = 1024 * 1024 };

/* A commit pauses the state thread for about 3 us for each row. So a full journal of resources is
 * merged in parts, of which it has this many. */
enum { JOURNAL_MERGE_PARTS = 16 };

/* Resources share this many slots for store_note_raise(). */
enum { RAISE_SLOTS = 1024 };

#ifndef QO_SMALL_BOUNDS
enum {
    /* A run is several events or list rows in one row of RocksDB (lists/runs.h). A run is closed
     * when it reaches about this size, but a single event may be larger. The blocks in RocksDB's
     * files have the same size, because RocksDB reads a whole block even for a single event. */
    RUN_BYTES = 8 * 1024,
    /* The sweeper (lists/sweep.h) deletes stale rows from the lists of orders in blocks. Such a
     * block is a range of 2^14 seqs, and has nothing to do with the blocks of RocksDB. */
    SWEEP_BLOCK_SHIFT = 14,
    /* If a block has fewer rows than this, the sweeper waits until all of them are stale. */
    SWEEP_LOOKED_ROWS_MIN = 256,
    SWEEP_COUNTERS_MAX = QO_SWEEP_COUNTERS_MAX,
    SWEEP_BACKLOG_MAX = QO_SWEEP_BACKLOG_MAX,
    SWEEP_UNKNOWN_MAX = QO_SWEEP_UNKNOWN_MAX,
    LEFT_SEQS = QO_LIST_LEFT_MAX,
    DEADLINE_COUNTERS_MAX = QO_DEADLINE_COUNTERS_MAX,
    REFUSALS_MAX = QO_REFUSALS_MAX,
    AUDIT_MAX = QO_AUDIT_MAX,
    REPLACED_MAX = QO_FORGET_EVENTS_MAX,
    CENSUS_EVERY = 4096, /* Events between two writes of the counters in lists/census.h. */
    /* The counters and the delayed index rows are also written after this many commits. While
     * commits are small, that keeps the pause short, and readers have few runs to read. */
    LATE_COMMITS_MAX = 256,
    CLEAN_EVENTS = QO_CLEAN_EVENTS,
    /* The memory for resources (resources/table.h): over 100,000 with short names. The table may
     * exceed it by the resources that one entry uses. */
    RESOURCE_CACHE_BYTES = 16 * 1024 * 1024,
    RESOURCE_CACHE_BUCKETS_MAX = 128 * 1024,
    /* The journal of resources (resources/journal.h) is merged before it exceeds one of these
     * limits. The first two bound the time to read it, the third the time to merge it. */
    JOURNAL_BYTES_MAX = 256 * 1024,
    JOURNAL_ROWS_MAX = 512,
    JOURNAL_RESOURCES_MAX = 4096,
};
#else
enum {
    RUN_BYTES = 1024,
    SWEEP_BLOCK_SHIFT = 5,
    SWEEP_LOOKED_ROWS_MIN = 4,
    SWEEP_COUNTERS_MAX = 64,
    SWEEP_BACKLOG_MAX = 8,
    SWEEP_UNKNOWN_MAX = 32,
    LEFT_SEQS = 64,
    DEADLINE_COUNTERS_MAX = 16,
    REFUSALS_MAX = 64,
    AUDIT_MAX = 16,
    REPLACED_MAX = 5,
    CENSUS_EVERY = 64,
    LATE_COMMITS_MAX = 24,
    CLEAN_EVENTS = 32,
    RESOURCE_CACHE_BYTES = 512,
    RESOURCE_CACHE_BUCKETS_MAX = 8,
    JOURNAL_BYTES_MAX = 512,
    JOURNAL_ROWS_MAX = 8,
    JOURNAL_RESOURCES_MAX = 8,
};
#endif

#endif
