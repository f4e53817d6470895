/*
 * keep: retention. Records which old events and ended orders (orders in a final state) have been
 * removed, and stores the holds. A hold is a named limit with which an operator delays the removal.
 *
 * A command in the log removes the oldest data of a machine by raising the machine's first kept
 * seq. This removes all its events with a lower seq, and the orders that ended with such an event.
 * The orders are deleted when the command is executed (apply/retention/keep.c). Events remain in
 * the files for a while (src/store/removal.h), so readers must ignore events below the first kept
 * seq of their machine.
 *
 * Thread: see each function.
 */
#ifndef STORE_KEEP_H
#define STORE_KEEP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "store/registry.h"
#include "store/store.h"

/* The leader divides a removal into ranges with this many ended orders, one for each log entry. An
 * order that is in no cache costs a disk read, and the next entries wait for these reads. */
enum { KEEP_RANGE_ORDERS = 128 };

struct store_hold {
    char name[QO_NAME_MAX + 1];
    bool one_machine; /* Otherwise the hold covers all machines. */
    uint16_t machine;
    /* If true, nothing more is removed. If false, the events after `seq` are kept. */
    bool everything;
    uint64_t seq;
};

struct store_keep {
    uint64_t *first; /* The first kept seq of each machine, or 0 if nothing was removed. */
    uint32_t machines_count;
    uint32_t holds_count;
    struct store_hold holds[QO_HOLDS_MAX]; /* Sorted by name. */
};

/* The seq of the machine's first event that may still exist; 0 if nothing was removed. */
uint64_t keep_first(const struct store_keep *keep, uint16_t machine);
void keep_set_first(struct store_keep *keep, uint16_t machine, uint64_t first);
/* Lowers the first kept seq. The machine must have had no event between the new and the old one. */
void keep_lower_first(struct store_keep *keep, uint16_t machine, uint64_t first);
/* Returns the highest value to which the current holds allow keep_first() to be raised. */
uint64_t keep_limit(const struct store_keep *keep, uint16_t machine);
void keep_free(struct store_keep *keep);

/* store_put_keep() adds the whole struct to the batch that the next store_commit() writes.
 * store_get_keep() reads it as of the last store_commit(). Thread: state. */
void store_put_keep(struct store *store, const struct store_keep *keep);
void store_get_keep(struct store *store, struct store_keep *keep_out);
/* Returns the struct as of `view`, which is a snapshot of the store. The result is valid until the
 * view ends. Thread: the view's. */
const struct store_keep *store_view_keep(struct store_view *view);

/* The same as keep_first() for the newest state. If `machine` is UINT16_MAX, returns the highest
 * value of all machines. Thread: any. */
uint64_t store_first_kept(const struct store *store, uint16_t machine);

/* Deletes all rows of an order that has ended, except those of its lists and indexes. `pages` is
 * the number of the order's pages: rows with hashes of its old request ids
 * (apply/request_ids/pages.h). If `spilled` is true, the function also deletes the order's other
 * rows for old request ids, which store_put_spilled() may have written. */
void store_delete_order(struct store *store, struct bytes id, uint32_t shard, uint32_t pages,
                        bool spilled);

/* Lists the orders of a machine that ended at seq `from` or later, sorted by the seq at which they
 * ended. The list may also have live orders, if their state is final in another version of the
 * machine. Changes since the last store_commit() are ignored. Results are valid until the next
 * call. Thread: state. */
struct store_list *store_ended_begin(struct store *store, uint16_t machine, uint64_t from);
/* Reads the first KEEP_RANGE_ORDERS orders of that list before the seq `end` in parallel, so that
 * the list finds them in a cache. Invalidates the results of store_get_orders(). Thread: state. */
void store_prefetch_ended(struct store *store, uint16_t machine, uint64_t from, uint64_t end);

/* Deletes removed events from the files by compacting a range of events. Does so only if the files
 * still have at least QO_CLEAN_EVENTS removed events of one machine. If `all` is set, a single
 * removed event is enough. Returns whether nothing is left to do. May take seconds. Thread: any
 * that may block. Returns false at once if another thread is cleaning. */
bool store_clean_events(struct store *store, bool all);

/* -- Periods ------------------------------------------------------------------------------- */

/* Returns the retention period of a machine at `time`, in microseconds, or 0 if the machine keeps
 * its data forever. If a new definition makes the period longer, the new period applies at once. If
 * it makes the period shorter, the change is delayed by one day, or by the new period if that is
 * shorter than a day. Thread: any. */
int64_t keep_period(const struct registry *registry, enum registry_view view, uint16_t machine,
                    int64_t time);
/* Like keep_period(), for the period that `declared` reads from a definition: machine_keep() or
 * machine_forget(). */
struct period {
    int64_t us;
    int64_t until; /* When a shorter period takes effect, or INT64_MAX. */
};
struct period period_at(const struct registry *registry, enum registry_view view, uint16_t machine,
                        int64_t time,
                        int64_t (*declared)(const struct machine *machine, struct bytes *text_out));
/* Searches the events with a seq of at least `from`, and returns the seq of the first one that is
 * not older than `time`. If all are older, returns the seq that the next new event will get.
 * `oldest_out` gets the time of the oldest event in the searched range. Thread: the view's. */
uint64_t keep_find_time(struct store_view *view, uint64_t from, int64_t time, int64_t *oldest_out);
/* Returns the time of the machine's first event with a seq in [`*from`, `end`), or INT64_MAX if
 * none was found. `*looks` limits the work: the search gives up after it has skipped that many
 * events of other machines. Subtracts the number of skipped events from `*looks`, and moves `*from`
 * past them. Thread: the view's. */
int64_t keep_find_oldest(struct store_view *view, uint16_t machine, uint64_t *from, uint64_t end,
                         uint32_t *looks);
/* Searches backwards for the machine's last event with a seq in [`from`, `*end`). Returns true and
 * sets `*end` to the seq after this event if there is one. Otherwise lowers `*end` past the events
 * that were examined: to `from`, unless `*looks` runs out. Subtracts the number of examined seqs
 * from `*looks`. If `missing_count` is set, each removed event counts as one of the machine.
 * Thread: the view's. */
bool keep_find_last(struct store_view *view, uint16_t machine, bool missing_count, uint64_t from,
                    uint64_t *end, uint64_t *looks);
/* Counts the ended orders that would be deleted if `first` became the machine's first kept seq.
 * Stops at `max`, or a few reads after the time `until_us` of clock_monotonic_us(). `complete_out`
 * reports whether all such orders were counted. Thread: the view's. */
uint32_t keep_count_ended(struct store_view *view, uint16_t machine, uint64_t first, uint32_t max,
                          int64_t until_us, bool *complete_out);
/* Divides the machine's seqs before `end` into ranges with at most KEEP_RANGE_ORDERS ended orders,
 * and loads these orders into RocksDB's block cache. Writes the ends of the first ranges to
 * `ends_out`, and returns their number, from 1 to `max`. Each of them is `end`, or the seq after an
 * event of the machine. Thread: the view's. */
uint32_t keep_split_ended(struct store_view *view, uint16_t machine, uint64_t end,
                          uint64_t *ends_out, uint32_t max);

#endif
