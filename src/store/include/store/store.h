/*
 * store: the state of a node on disk. Only this module uses RocksDB.
 *
 * There are four column families, and keys.h lists all their keys. The families are `orders` (read
 * by key, and iterated only to fill an empty cache), `events` (by seq), `index` (lists, unique
 * values, deadlines, request ids, ...) and `meta` (definitions, identity, and the applied point:
 * how far the log was executed). Orders are divided into a fixed number of shards by the hash of
 * their id. RocksDB keeps no write-ahead log, since the Raft log has all entries. After a crash,
 * entries that were not flushed are executed again from the log. All families are flushed together.
 * Only checkpoints, upgrades, new epochs, openings, store_flush*() and store_close() force a flush.
 *
 * The state thread writes one batch for each log entry, with all its results and the new applied
 * point. This batch is called the open batch until store_commit() writes it. In this module,
 * "committed" means written by store_commit(). Other threads read through a `struct store_view`: a
 * snapshot that shows whole entries only, and the applied point that belongs to it.
 *
 * If the disk fails or stored bytes do not decode, these functions end the node (FATAL_STORAGE,
 * FATAL_CORRUPT). They do not return an error: no caller could continue, and refusing the command
 * would make this node differ from the other members.
 */
#ifndef STORE_STORE_H
#define STORE_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/bytes.h"
#include "common/hash.h"
#include "common/limits.h"
#include "store/record.h"
#include "store/registry.h"

struct store;

/* The live database is <directory>/db. src/store/checkpoint.h lists the other directories. */
#define STORE_DATABASE "db"

struct store_options {
    const char *directory;
    char cluster_id[65]; /* An existing store must have this id. A new store records it. */
    bool renames;        /* An existing store gets `cluster_id`, durably with the next flush. */
    uint32_t shards;     /* 1 to QO_SHARDS_MAX; cannot change later. */
    uint64_t block_cache_bytes; /* 0: the default. */
    uint64_t memtable_bytes;    /* For each family except `meta`. 0 selects 16 MiB. */
    uint64_t filter_bytes; /* For the indexes and filters of the files of orders. 0: no limit. */
    /* Limits the rate at which flushes and compactions together write files. 0 selects the default,
     * 128 MiB/s. */
    uint64_t compaction_bytes_per_s;
    uint32_t fetchers; /* Threads that help store_get_orders(); 0 to QO_FETCHERS_MAX. */
    bool checks_room;  /* The caller will call store_check_room() regularly (store/room.h). */
};

/* The progress of executing the log. Written with every entry. */
struct applied_point {
    uint64_t index, term; /* The log was executed up to this entry. 0 in a new store. */
    /* The last executed entry, not counting Raft's own entries (barriers and configurations).
     * `digest` is the value after this entry. */
    uint64_t entry_index;
    uint64_t seq; /* The seq of the last event. */
    int64_t time; /* "The log's time": the timestamp of the last executed entry. Never decreases. */
    uint32_t epoch;
    uint8_t level;        /* The cluster's level (common/level.h). */
    struct digest digest; /* Running hash of all outcomes (apply/digest.c). */
    /* Running hash of the events of each shard. Only the first store_shards() items are used. */
    struct digest shards[QO_SHARDS_MAX];
};

/* Assigns the stored state to another cluster, by writing the new cluster id and deleting the data
 * about the members of the old cluster. Writes the open batch immediately, without an applied
 * point, so it must not be called while an entry is being executed. The change is durable after
 * store_close(). */
void store_adopt(struct store *store, const char *cluster_id);

/* Opens the store or creates it, and loads the registry. Ends the node on failure. */
struct store *store_open(const struct store_options *options);
void store_close(struct store *store);
struct registry *store_registry(struct store *store);
uint32_t store_shards(const struct store *store);
/* The applied point of the last commit. Thread: state, or before it starts. */
const struct applied_point *store_applied(const struct store *store);

/* -- Writing: the state thread ------------------------------------------------------------- */

/* The functions from here to store_put_refusal() add to the open batch. No read shows their changes
 * before store_commit(). */

/* `hash` is hash_xxh64(id). */
void store_put_order(struct store *store, struct bytes id, uint64_t hash, struct bytes record);
void store_put_event(struct store *store, uint64_t seq, struct bytes event);
/* The store has a list of the orders in each state. store_put_list() adds the row of an order that
 * enters a state. The order's row in the list of its previous state is not deleted, but becomes
 * stale. store_leave_list() reports this to the sweeper, store_sweep(), which deletes stale rows
 * later. */
void store_put_list(struct store *store, uint16_t machine, uint16_t state, uint64_t entered_seq,
                    struct bytes id);
void store_leave_list(struct store *store, uint16_t machine, uint16_t state, uint64_t entered_seq);
/* Records that event `seq` has changed the name of an order's state. The order keeps its row
 * (registry_list_of()), so it appears in the middle of the orders with the new name. */
void store_rename_listed(struct store *store, uint16_t machine, uint16_t from, uint16_t to,
                         uint64_t seq);
/* Returns the last such seq since the store was opened, or 0. Thread: any. */
uint64_t store_last_renamed(const struct store *store);
/* Call this instead of store_leave_list() if an order in a final state is removed at the end of its
 * retention period (store/keep.h). The sweeper later deletes the list rows of all removed orders
 * together. */
void store_remove_listed(struct store *store, uint16_t machine, uint16_t state,
                         uint64_t entered_seq);
void store_put_deadline(struct store *store, int64_t deadline, struct bytes id, uint32_t shard,
                        uint64_t entered_version);
/* Records that an order no longer has this deadline. The record that store_put_deadline() wrote for
 * the order is stale from then on. `given_at` is the time of the log entry that set the deadline,
 * or an earlier time. */
void store_leave_deadline(struct store *store, int64_t deadline, int64_t given_at);
void store_put_unique(struct store *store, uint16_t machine, uint16_t attribute, struct bytes value,
                      struct bytes id);
void store_delete_unique(struct store *store, uint16_t machine, uint16_t attribute,
                         struct bytes value);
/* Writes a row for looking up old request ids, which are no longer in the record of order `id`
 * (apply/request_ids/request_ids.c). The row lists the versions of the order that were created by a
 * request whose id has the hash `fingerprint`. `versions` must be ascending. */
void store_put_spilled(struct store *store, struct bytes id, uint32_t shard, uint64_t fingerprint,
                       const uint64_t *versions, uint32_t count);
/* Replaces a page: a row with the hashes of many old request ids of order `id`. The store does not
 * decode pages. apply/request_ids/pages.h explains their format and `place`. */
void store_put_page(struct store *store, struct bytes id, uint32_t shard, uint8_t place,
                    struct bytes page);
/* Writes a definition. registry_add() must have assigned its number. */
void store_put_definition(struct store *store, const struct definition *definition);
/* Writes the number of log entries that were ever cut (apply/apply.h). */
void store_put_cuts(struct store *store, uint64_t cuts);
/* Pauses all timeouts, or resumes them if `term` is 0. Only an entry of `term` or a later one can
 * end the pause, because a recovered node executes the end of its old log again. */
void store_put_pause(struct store *store, uint64_t term);
/* Stores a refusal, the record of a refused operation, under `number`. Refusals are numbered
 * consecutively from 1. Only the newest QO_REFUSALS_MAX are kept, so each further one removes the
 * oldest. */
void store_put_refusal(struct store *store, uint64_t number, struct bytes refusal);
/* Reports whether store_commit() would be slow. This is the case if it would wait for flushes or
 * compactions, or if it would write the delayed index rows of a few thousand events
 * (src/store/lists/late.h). */
bool store_stalls(struct store *store);
/* Writes the open batch and the new applied point in one write. */
void store_commit(struct store *store, const struct applied_point *applied);

/* Rows and bytes written since the store was opened. */
struct store_counters {
    uint64_t commits, puts, deletes, bytes;
};
struct store_counters store_counters(const struct store *store);

/* -- Reading the newest committed state: the state thread ---------------------------------- */

/* These return true if the row certainly does not exist. They never read the disk. */
bool store_lacks_order(struct store *store, struct bytes id, uint32_t shard);
bool store_lacks_unique(struct store *store, uint16_t machine, uint16_t attribute,
                        struct bytes value);
/* These append the value to `out`. They return false if it does not exist. */
bool store_get_order(struct store *store, struct bytes id, uint32_t shard, struct buf *out);
bool store_get_event(struct store *store, uint64_t seq, struct buf *out);
bool store_get_unique(struct store *store, uint16_t machine, uint16_t attribute, struct bytes value,
                      struct buf *id_out);
bool store_get_page(struct store *store, struct bytes id, uint32_t shard, uint8_t place,
                    struct buf *out);
uint64_t store_cuts(struct store *store);
uint64_t store_pause(struct store *store);
/* Returns the number of the newest refusal, or 0 if there is none. */
uint64_t store_last_refusal(struct store *store);
/* Calls `each` for all refusals that no cleaning has erased, oldest first. */
typedef void store_refusal_fn(void *context, uint64_t number, struct bytes refusal);
void store_each_refusal(struct store *store, store_refusal_fn *each, void *context);
/* Reads rows of a state's list, sorted by `entered_seq`: the seq of the event with which an order
 * entered the state. Starts after `after_seq`. The result may include stale rows. The ids are
 * allocated in `arena`. Returns the number of rows. */
struct store_listed {
    uint64_t entered_seq;
    struct bytes id;
};
uint32_t store_get_listed(struct store *store, uint16_t machine, uint16_t state, uint64_t after_seq,
                          struct arena *arena, struct store_listed *rows_out, uint32_t max);
/* Reads a row of store_put_spilled(). Returns the number of versions, at most `max`. */
uint32_t store_get_spilled(struct store *store, struct bytes id, uint32_t shard,
                           uint64_t fingerprint, uint64_t *versions_out, uint32_t max);
struct store_order_key {
    struct bytes id;
    uint32_t shard;
};
/* Reads many orders in one call, and returns the number of keys that it has read: all, or the first
 * ones if their records exceed QO_FETCH_BYTES_MAX. records_out[i] is BYTES_NONE if the order does
 * not exist. Records are valid until the arena is reset or the function is called again. */
uint32_t store_get_orders(struct store *store, const struct store_order_key *keys, uint32_t count,
                          struct arena *arena, struct bytes *records_out);
/* Returns the number by which an order is sorted in the store's files. `hash` is hash_xxh64() of
 * its id. Orders are read fastest in ascending order of these numbers. */
uint64_t store_order_position(uint32_t shard, uint64_t hash);

/* Calls `each` for all committed orders, unsorted, until it returns false. This is much faster than
 * reading them one by one, but blocks until it has finished. Thread: state. */
typedef bool store_each_order_fn(void *context, struct bytes id, struct bytes record);
void store_each_order(struct store *store, store_each_order_fn *each, void *context);

/* An order with a deadline, for the timers. */
struct store_deadline {
    int64_t deadline;
    struct bytes id; /* In the arena. */
    uint32_t shard;
    uint64_t entered_version;
};
/* The position of a scan: just before the row that log entry `index` wrote for `deadline`. A zeroed
 * struct is the position before all rows. */
struct deadline_place {
    int64_t deadline;
    uint64_t index;
};
bool deadline_place_before(struct deadline_place a, struct deadline_place b);
/* Finds up to `max` orders whose deadline is between `from` and `to` inclusive, sorted by deadline,
 * and returns their number. Stops early after looking at about QO_DEADLINE_LOOK_MAX deadlines,
 * including stale ones. `next_out` gets the position at which the next scan can start once the
 * returned orders have been handled. All committed deadlines before this position were returned or
 * are stale. Thread: any. */
uint32_t store_scan_deadlines(struct store *store, struct deadline_place from, int64_t to,
                              struct arena *arena, struct store_deadline *rows_out, uint32_t max,
                              struct deadline_place *next_out);

/* -- Reading in other threads: views ------------------------------------------------------- */

struct store_view; /* A RocksDB snapshot. Thread: the one that began it. Many can be open. */

struct store_view *store_view_begin(struct store *store);
void store_view_end(struct store_view *view);
/* The applied point of this view. To look up the definitions of the view's orders, use
 * REGISTRY_PUBLISHED (store/registry.h), which may also contain newer definitions. */
const struct applied_point *store_view_applied(const struct store_view *view);
struct store *store_view_store(const struct store_view *view);
bool store_view_get_order(struct store_view *view, struct bytes id, struct buf *out);
/* Returns the same as store_view_get_order(), and keeps the record in memory for later views. For
 * orders that a client asks for by id; a scan would only displace them. */
bool store_view_get_order_cached(struct store_view *view, struct bytes id, struct buf *out);
/* Returns that record if it is in memory. Needs no view, and never waits for a disk. Thread: any,
 * while the state thread is idle. */
bool store_get_order_if_cached(struct store *store, struct bytes id, struct buf *out);
bool store_view_get_event(struct store_view *view, uint64_t seq, struct buf *out);
bool store_view_get_unique(struct store_view *view, uint16_t machine, uint16_t attribute,
                           struct bytes value, struct buf *id_out);

/* Finds the newest refusal with a number below `before` and appends it to `out`. Returns false if
 * there is none. */
bool store_view_get_refusal(struct store_view *view, uint64_t before, uint64_t *number_out,
                            struct buf *out);

/* Iterates over the events in order of seq, starting at `from`. An event is valid until the next
 * call. Set `passing` if no other reader will need these events soon: their blocks are then not
 * added to RocksDB's cache. */
struct store_events;
struct store_events *store_events_begin(struct store_view *view, uint64_t from, bool passing);
bool store_events_next(struct store_events *events, uint64_t *seq_out, struct bytes *event_out);
void store_events_end(struct store_events *events);

/* Selects rows of lists. */
struct store_listing {
    uint16_t machine;
    const uint16_t *states; /* State numbers without duplicates, or NULL for all states. */
    uint32_t states_count;
    bool descending;
    /* Selects only rows with a higher `entered_seq`, or with a lower one if `descending` is set.
     * Use UINT64_MAX to select all rows in descending order. */
    uint64_t behind_seq;
};

/* Iterates over the orders of one or several states, sorted by `entered_seq`. Stale rows are
 * skipped. Results are valid until the next call. */
struct store_list;
struct store_list *store_list_open(struct store_view *view, const struct store_listing *listing);
/* Like store_list_open(), but always ascending, and for one state. If `state` is RECORD_NONE, lists
 * all states. */
struct store_list *store_list_begin(struct store_view *view, uint16_t machine, uint16_t state,
                                    uint64_t after_seq);
/* Ranges of seqs that include both ends. They are ascending, and do not overlap. */
struct store_span {
    uint64_t first, last;
};
struct store_spans {
    const struct store_span *items;
    uint32_t count;
};
/* From now on, skips the rows outside `spans`, whose items are borrowed. */
void store_list_narrow(struct store_list *list, struct store_spans spans);
/* Returns false at the end, or after reading QO_LIST_LOOK_MAX records. In the second case, open a
 * new list at store_list_position() to continue. */
bool store_list_next(struct store_list *list, struct bytes *id_out, struct bytes *record_out);
/* Like store_list_next(), but reads no record and has no limit. So the row may be stale, and its
 * order may have any name of a renamed state. */
bool store_list_next_row(struct store_list *list, struct store_listed *row_out);
/* Returns the `entered_seq` of the last row that was read. Sets `end_out` to true if there are no
 * more rows. */
uint64_t store_list_position(const struct store_list *list, bool *end_out);
void store_list_end(struct store_list *list);

/* Adds the number of orders in each state to `counts_out`, which has registry_states_count() items.
 * Includes final states. The numbers are exact. */
void store_view_count(struct store_view *view, uint16_t machine, int64_t *counts_out);
/* Returns the current number of orders in one state. The result may be slightly out of date.
 * Thread: any. */
int64_t store_state_count(const struct store *store, uint16_t machine, uint16_t state);
/* Returns a counter that increases with every order that enters the state. Thread: any. */
uint64_t store_state_entered(const struct store *store, uint16_t machine, uint16_t state);

/* -- Checkpoints and maintenance: background ----------------------------------------------- */

/* Makes the committed state durable with a checkpoint, verifies the checkpoint, and removes it.
 * Returns its applied point. Blocks on disk. Thread: any, one at a time. */
void store_checkpoint(struct store *store, struct applied_point *applied_out);
/* Makes the committed state durable, so that the next start does not execute its entries again.
 * Blocks on disk. Thread: any, one at a time. */
void store_flush(struct store *store);
/* Like store_flush(), and may run at the same time as that function. */
void store_flush_early(struct store *store);
/* Deletes stale list rows. Stops after about `rows_max` reads, each of an order's record or of a
 * run of list rows (src/store/lists/runs.h). Call it about once per second. Returns the number of
 * deleted rows. src/store/lists/sweep.h explains the method. Thread: any, one at a time; the state
 * thread may write meanwhile. */
uint64_t store_sweep(struct store *store, uint64_t rows_max);
/* Calls `each` with the name and the value of each statistic for cluster.status. A value is a size
 * in bytes, or a count, for example of flushes or checkpoints. */
void store_sizes(struct store *store, void (*each)(void *context, const char *name, uint64_t bytes),
                 void *context);

#endif
