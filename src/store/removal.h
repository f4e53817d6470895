/*
 * removal: deletes expired events from RocksDB's files. Retention (store/keep.h) *removes* an event
 * only logically: readers ignore it, but it stays in the files until this module *drops* it.
 *
 * Events are stored in runs: rows with several neighbouring events (lists/runs.h). When RocksDB
 * compacts a run, a filter drops the run if all its events were removed. If the run also has other
 * events, an empty item replaces each removed event. RocksDB may never compact some files on its
 * own, so store_clean_events() forces their compaction, one range of events after the other.
 *
 * An event may only be dropped if no reader needs it any more:
 *   - After a crash, entries are executed again and must find the same events. So the removal must
 *     be on disk. To check this, the row that describes the removal is read from the files only,
 *     ignoring the memtable (keep_get_durable()).
 *   - The filter of RocksDB ignores snapshots: it would also drop events that an open view
 *     (struct store_view) still shows. So all open views must have begun after the removal was on
 *     disk. To check this, views are counted in two generations. As soon as the removal is found on
 *     disk, a new generation begins, and all later views are counted in it. The events may be
 *     dropped when the earlier generation has no open view left.
 *
 * Thread: any thread may read `droppable`. `lock` protects `awaited`, and is held while one row is
 * read. `cleaning` protects `cleaned`, and is held while events are compacted.
 */
#ifndef STORE_REMOVAL_H
#define STORE_REMOVAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "rocks/rocks.h"
#include "store/keep.h"

struct store;

struct removal {
    /* For each machine: its events below this seq may be dropped. `highest` is the highest of these
     * seqs. */
    _Atomic uint64_t droppable[QO_DEFINITIONS_MAX];
    _Atomic uint64_t highest;
    /* The number of open views of each generation. The last bit of `generation` is the index of the
     * current generation in `views`. */
    _Atomic uint32_t views[2], generation;

    pthread_mutex_t lock;
    /* A removal that is on disk. Its events may be dropped when the views of the earlier generation
     * have ended. Valid if `is_awaited` is true. */
    struct store_keep awaited;
    bool is_awaited;

    _Atomic bool waits; /* store_check_room() has paused store_clean_events(). */

    pthread_mutex_t cleaning;
    /* For each machine: its removed events below this seq are no longer in the files. */
    uint64_t cleaned[QO_DEFINITIONS_MAX];
};

void removal_open(struct store *store);
void removal_close(struct store *store);

/* Stores the time of the oldest removal whose events are still in the files (store->removed.since),
 * so that it survives a restart. `at` is 0 if there is no such removal. */
void removal_put_time(struct store *store, int64_t at);

/* Reports whether the filter may drop all events that are removed by `keep`. Returns false if the
 * removal is not durable yet, or if an older view is still open. */
bool removal_may_drop(struct store *store, const struct store_keep *keep);
/* Reports whether the next file of the events from `first` up to `end`, exclusive, may be compacted
 * now. */
typedef bool removal_has_room(void *context, const struct key *first, const struct key *end);
/* Deletes the droppable events from the files, and calls `has_room` before each file. If
 * store_clean_events() is running, waits until it has finished. Returns false if a compaction has
 * failed, or has no room. */
bool removal_clean(struct store *store, removal_has_room *has_room, void *context);

/* Counts a new view, and returns its generation for removal_view_ends(). Must be called before the
 * snapshot of the view is created. */
uint32_t removal_view_begins(struct removal *removal);
void removal_view_ends(struct removal *removal, uint32_t generation);

/* The filter of the family `events`; `context` is the store. */
enum rocks_verdict removal_filter(void *context, struct bytes key, struct bytes value,
                                  struct rocks_changed *changed);

#endif
