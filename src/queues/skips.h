/*
 * skips: the cache of a search. It records which orders need not be examined, and until when.
 *
 * An order's *position* is its `entered_seq`. A *filter* has the skips of all takes with one key
 * (take_query_key()). At first, all its positions are `unexamined`; with `match`, only those that
 * it receives (routes.h). A skipped order moves on:
 *
 *   skipped for           moves to               and returns when
 *   `match`, a condition  nowhere                it changes, like every order (changes.c)
 *   backoff               a *blocker* for a time that time has come
 *   another order         a blocker for it       that order changes, until it blocks again
 *   a resource            a blocker for it       enough units are free, and only while they are
 *   anything else         polling.h              its pass reaches it
 *
 * So memory grows with the number of blockers, not of orders.
 *
 * Thread: one at a time.
 */
#ifndef QUEUES_SKIPS_H
#define QUEUES_SKIPS_H

#include "agenda.h"
#include "polling.h"
#include "routes.h"

enum blocker_kind {
    BLOCKER_TIME,
    BLOCKER_REAL_TIME,
    BLOCKER_ORDER,
    BLOCKER_RESOURCE,
    BLOCKER_KINDS
};

struct blocker_key {
    enum blocker_kind kind;
    uint16_t resource_kind;
    struct bytes name; /* Of a resource. */
    /* A hash of the order's id, of the resource, or of the time. A collision only makes orders
     * return early. */
    uint64_t hash;
    /* The time, the free units that were not enough, or the `need` of a prediction. */
    int64_t value;
};

/* The blockers that may have ended. Each kind has a collection in the filter. */
enum watch {
    WATCH_NONE,
    WATCH_CHANGED,   /* Its orders are examined until one is blocked again. */
    WATCH_CONTENDED, /* During a slice: it depends on takes in flight. */
    WATCH_DEFERRED,  /* It has changed while its filter defers changes. */
};

struct blocker {
    struct ranges positions; /* Must be the first field. */
    struct blocker_key key;
    struct filter *filter;
    uint64_t rows;                /* About the number of orders that were added. */
    const struct seeker *guarded; /* The last take that got a guard for it, in `guarded_slice`. */
    uint64_t guarded_slice;
    size_t guard_offset; /* In the `items` of that take. */
    int64_t shortfall;   /* Each order needs at least this many more units than `key.value`. */
    enum watch watch;
    uint32_t heap_index; /* For WATCH_CHANGED. */
    /* An order has changed that refuses each waiting order for its own reason, so all need a
     * rescan. They were still blocked at the log index `valid_index`, unless that is 0. */
    bool is_touched;
    uint64_t valid_index;
    struct list_link link, watch_link, touched_link, bucket_link, resource_link;
};

struct filter {
    struct sha256 key;
    struct route route;
    struct ranges unexamined; /* Includes eligible orders, until they leave the queue. */
    struct list blockers[BLOCKER_KINDS];
    struct buf changed;
    struct list contended, deferred, touched;
    struct polling polling;
    bool is_behind;          /* It has used up a slice, and has not finished since. */
    uint64_t behind_slice;   /* With `is_behind`: the first such slice. */
    int64_t next_rescan_us;  /* See admit_rescan() in search.c. */
    uint64_t returned_rows;  /* Skipped orders that have returned since `alone_slice`. */
    uint64_t rechecked_rows; /* Orders taken from blockers while `is_behind`. */
    int64_t defers_until_us; /* 0 unless it defers changes: see update_deferral() in search.c. */
    uint64_t deferred_index; /* Each deferred blocker still held at this log index, or later. */
    int64_t used_us;
    struct list_link link, bucket_link;

    struct list seekers; /* Those that want more orders, by arrival. */
    struct list provers; /* Those of them that need a proof. */
    enum filter_state state;
    struct list_link state_link;
    struct due due;
    /* The last slice in which it has walked alone or finished; 0 after it gets a new order. */
    uint64_t alone_slice;
    bool is_stalled; /* Its last slice has ended before its cohort reached the end of the queue. */

    /* Valid while it is active. */
    enum search_result result; /* For seekers that have no candidates, and need no proof. */
    bool needs_proof, is_impatient, is_contended, has_examined;
    uint64_t proof_index;             /* The highest `since_index` that needs a proof. */
    struct ranges kept;               /* Returns to `unexamined` after the slice. */
    struct candidate last_competitor; /* The newest reserved one, if `competing_seeker` is set. */
    const struct seeker *competing_seeker;
    struct blocker *source; /* The last blocker that had a position to examine, or NULL. */
};

static inline struct seeker *
filter_first_seeker(const struct filter *filter)
{
    QO_PRE(filter->seekers.first != NULL);
    return LIST_ITEM(filter->seekers.first, struct seeker, link);
}

struct filter_bucket {
    struct list by_key, by_value;
};

struct skips {
    struct quota quota;
    struct list filters;
    struct agenda agenda;
    struct routes routes;
    struct filter_bucket *filter_buckets;
    uint32_t filter_buckets_count;
    struct list resources; /* The blockers of that kind in all filters. */
    struct list *buckets;  /* All blockers, by their hash. */
    uint32_t buckets_count, blockers_count;
    bool has_skipped; /* Otherwise no change of the store concerns the cache. */
};

/* Returns the filter, and creates it if necessary. */
struct filter *skips_use(struct skips *skips, const struct take_query *query);
struct filter_bucket *skips_filter_bucket(const struct skips *skips, uint64_t hash);
/* Drops stale blockers, and unused filters that are old or exceed a limit. */
void skips_trim(struct skips *skips, const struct slice *slice);
/* No filter may have seekers. */
void skips_clear(struct skips *skips);

/* Adds positions to a blocker. Returns NULL if there is no room for a new one. */
struct blocker *skips_block(struct skips *skips, struct filter *filter,
                            const struct blocker_key *key, struct range range);
/* Records that `units` are free, and still too few. Returns the blocker that has the orders now. */
struct blocker *skips_raise(struct skips *skips, struct blocker *blocker, int64_t units);
/* Makes the blocker's orders unexamined, and frees it. */
void skips_unblock(struct skips *skips, struct blocker *blocker);
/* Returns a list, linked by `bucket_link`, that includes all blockers with this hash. */
const struct list *skips_bucket(const struct skips *skips, uint64_t hash);
/* Must also be called after positions were added to a watched blocker. */
void blocker_watch(struct blocker *blocker, enum watch watch);
void blocker_touch(struct blocker *blocker, uint64_t valid_index);
/* Returns the WATCH_CHANGED blocker with the first position, or NULL. Frees emptied ones. */
struct blocker *skips_first_changed(struct skips *skips, struct filter *filter);

#endif
