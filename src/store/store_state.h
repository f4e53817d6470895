/*
 * store_state: the private structs of an open store and of its views (snapshots for readers).
 *
 * A *run* is a row that contains several neighbouring events or list rows (lists/runs.h). A *list
 * row* records that an order entered a state. The *open batch* has the rows that the next
 * store_commit() writes. The *first kept seq* of a machine is the seq below which its events were
 * removed (store/keep.h).
 *
 * Thread: see each field.
 */
#ifndef STORE_STORE_STATE_H
#define STORE_STORE_STATE_H

#include <stdatomic.h>

#include "batch.h"
#include "erasures.h"
#include "lists/census.h"
#include "lists/deadlines.h"
#include "lists/left.h"
#include "lists/overflow.h"
#include "lists/sweep.h"
#include "principals.h"
#include "read_cache.h"
#include "removal.h"
#include "repair.h"
#include "resources/journal.h"
#include "rocks/rewrite.h"
#include "rocks/rocks.h"
#include "store/activity.h"
#include "store/closure.h"
#include "store/keep.h"
#include "store/store.h"

struct store {
    struct rocks *rocks;
    struct rocks_options options;
    char *directory;
    uint32_t shards;
    struct registry *registry;

    /* Used by the state thread only. */
    struct closure closure;
    bool opens; /* The open batch ends the closure. */
    uint32_t lineage;
    struct fetchers *fetchers;
    struct batch batch; /* The open batch. */
    struct batch late;  /* Index rows that are written later: lists/late.h. */
    /* The commits since they were last written, and the size of the events of these commits. */
    uint32_t late_commits;
    size_t late_event_bytes;
    /* Changes of index rows that are written right after the open batch: lists/late.h. */
    struct overflow overflow;
    struct buf event_run; /* The run of events that is being filled for the open batch. */
    /* The first seq of `event_run`, and the number of its events. */
    uint64_t event_run_seq, event_run_count;
    /* The list rows of the open batch (struct listed_row), and the ids of their orders. */
    struct buf listed, listed_ids;
    struct buf imported; /* The imports among these rows: lists/imports.c. */
    struct buf list_run; /* Scratch memory of store_commit(). */
    struct buf scratch;  /* Scratch memory for one value. */
    /* Older events that the open batch replaces, and their new bytes: see forget.c. */
    struct buf replaced, replaced_bytes;
    bool definitions_put;
    bool keep_put; /* The open batch has a new struct store_keep. */
    /* Whether the open batch erases data for order.forget, and whether it removes data for
     * retention: see erasures.h. */
    bool erases, removes_more;
    struct applied_point applied; /* As of the last commit. */
    struct store_counters counters;
    struct sweep_counters sweep_counters;
    struct deadlines deadlines;
    struct census census;                             /* Other threads read it, too. */
    _Atomic uint64_t last_renamed;                    /* See store_last_renamed(). */
    _Atomic uint64_t last_raise, raises[RAISE_SLOTS]; /* See store_note_raise(). */
    struct resource_journal journal;                  /* Other threads read its table. */

    /* Shared by threads. */
    struct read_cache *read_cache;
    struct sweep_backlog sweep_backlog;
    _Atomic bool removes; /* Ended orders were removed, so rows may refer to missing orders. */
    _Atomic uint64_t first_kept[QO_DEFINITIONS_MAX], highest_first; /* For store_first_kept(). */
    /* The log index of the last change in each slot: see store/activity.h. */
    _Atomic uint64_t machine_activity[ACTIVITY_MACHINE_SLOTS];
    _Atomic uint64_t consumer_activity[ACTIVITY_CONSUMER_SLOTS];
    struct left left;
    _Atomic uint64_t checkpoints;   /* Number of checkpoints since the store was opened. */
    _Atomic uint64_t damaged_table; /* See store_damage(). */
    /* When order.forget erased data, and when retention removed data. */
    struct erasures erased, removed;
    struct principals principals;
    struct removal removal;
    struct repair repair;
    /* The number of times that store_clean() has succeeded, and for each enum store_receiver, that
     * number at the start of its last checkpoint. */
    _Atomic uint64_t rewrites, rewrites_of_copy[2];

    /* Used only by the thread that deletes outdated list rows (lists/sweep.h). */
    struct sweeper sweeper;

    /* Used only by the thread that deletes erased data from the files (store/clean.h).
     * `clean_begun_us` is a wall-clock time, or 0 while no cleaning is in progress. */
    int64_t clean_begun_us;
    uint64_t clean_forgotten; /* The forgotten orders that the cleaning covers. */
    struct rewrite rewrite;
    uint64_t clean_table;         /* The newest table file at the end of store_clean(). */
    struct store_keep clean_keep; /* The removals that the cleaning covers. */
    uint64_t clean_seq; /* After the cleaning, no file has data that was erased up to this seq. */
};

/* An order that enters a state in the open batch. */
struct listed_row {
    uint16_t machine, state;
    uint32_t id_at, id_size; /* In `listed_ids`. */
    uint64_t entered_seq;
};

struct store_view {
    struct store *store;
    const struct rocks_snapshot *snapshot;
    /* An iterator for reading single events. NULL until it is first needed. */
    struct rocks_walk *events;
    struct applied_point applied;
    uint32_t generation; /* The generation in which this view is counted: see removal.h. */
    bool keep_known;     /* `keep` was read. */
    struct store_keep keep;
    struct resource_journal_reader journal;
};

/* Like store_view_get_order_cached(), with any partition of the cache. */
bool view_get_order_cached(struct store_view *view, enum read_cache_use use, struct bytes id,
                           struct buf *out);
/* Reads the record of an order to which a row refers. Returns false if the order has been removed.
 * If no order was ever removed, a missing record is a fatal error. `referenced` is inserted into
 * that error message to say where the order was referenced, for example "is in a list".
 * `record_out` points into `bytes`. */
bool view_find_order(struct store_view *view, struct bytes id, const char *referenced,
                     struct buf *bytes, struct order_record *record_out);
/* Like view_find_order(), but a missing order is always a fatal error. */
void view_read_order(struct store_view *view, struct bytes id, const char *referenced,
                     struct buf *bytes, struct order_record *record_out);
/* Moves the iterator to `from`, in either direction. */
void view_seek_event(struct store_events *events, uint64_t from);
/* Does the same as store_events_next(), and decodes the event. */
bool view_next_event(struct store_events *events, struct event_record *event_out);

/* The store saves the number of orders in each state from time to time (lists/census.h). Returns
 * the seq of the last event that is included in the numbers saved in this view. */
uint64_t census_seq(const struct store_view *view);

/* Records which indexes are new with this definition, so that store_fill_indexes() fills them.
 * Thread: state. */
void index_defined(struct store *store, const struct definition *definition);

/* Adds the rows that locate the imports of the open batch (store/imports.h). Thread: state. */
void imports_commit(struct store *store);

/* Makes the first kept seqs of `keep` visible to all threads, for store_first_kept(). */
void keep_publish(struct store *store, const struct store_keep *keep);
/* Reads the struct store_keep from the disk only: the values that would remain after a crash. */
void keep_get_durable(struct store *store, struct store_keep *keep_out);
/* Reports whether event `seq` may have been removed, which is the case if the first kept seq of any
 * machine is above `seq`. */
bool keep_removes(struct rocks *rocks, uint64_t seq);
/* The same as store_list_open(), but reads the store as of the last store_commit() instead of a
 * view, and has no row limit. Thread: state. */
struct store_list *list_open_committed(struct store *store, const struct store_listing *listing);

/* Like store_list_next(), but reads no record and has no row limit. So the row may be stale. */
bool list_next_row(struct store_list *list, struct list_key *row_out, struct bytes *id_out);

/* Reports whether the order of a list row has been in the row's state since `row->entered_seq`.
 * `bytes` gets the order's record. A missing order is a fatal error if no order was ever
 * removed. */
bool list_row_alive(struct store_view *view, const struct list_key *row, struct bytes id,
                    struct buf *bytes);

/* Records that the open batch writes or deletes this row. Thread: state. */
struct consumer_key;
void activity_note_consumer_row(struct store *store, const struct consumer_key *key);

void closure_load(struct store *store);
void store_put_applied(struct store *store, const struct applied_point *applied);

#endif
