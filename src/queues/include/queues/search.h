/*
 * search: finds the oldest orders of one queue that takes can get, outside the log.
 *
 * A search runs in *slices* of bounded work, each on its own view of the store, and for all takes
 * that wait for the queue. Between slices it caches which orders it has skipped and why, and it
 * examines an order again only when that reason may have ended. The cache is derived from the store
 * alone, so it is valid on every member and in every term, and losing it only causes a rescan.
 *
 * A take can *stay* in the search between slices. It then costs nothing until a change concerns it.
 *
 * Thread: any, one at a time.
 */
#ifndef QUEUES_SEARCH_H
#define QUEUES_SEARCH_H

#include "apply/entry.h"
#include "common/hash.h"
#include "common/list.h"
#include "queues/event_times.h"
#include "store/principals.h"
#include "store/store.h"

/* The skips of a kind of takes are dropped after this time without such a take. */
#define SEARCH_IDLE_US (INT64_C(15) * 60 * 1000000)

struct filter;
struct search;

/* The parameters of a take that decide which orders it can get. */
struct take_query {
    struct take take;                  /* `actor` is the one that the event would record. */
    uint16_t state;                    /* The number of `take.state` in the registry. */
    const struct principal *principal; /* NULL if access control is off. */
    struct bytes failed;               /* May have no data. */
    uint32_t retry_ms[QO_CONSUMER_RETRIES_MAX], retries_count;
    struct sha256 key; /* See take_query_key(). */
};

/* Returns a hash that is equal for queries that skip the same orders. It must be computed again
 * after a new definition. The machine must exist. Thread: any. */
struct sha256 take_query_key(const struct take_query *query, const struct registry *registry);

struct candidate {
    uint64_t position; /* The order's `entered_seq`. */
    uint32_t attempt;
    bool competes; /* See struct prediction. */
    uint8_t id_size;
    uint8_t id[QO_ID_MAX];
};

enum search_result {
    SEARCH_UNFINISHED, /* Needs another slice. */
    SEARCH_FOUND,
    SEARCH_CONTENDED, /* Depends on the results of other takes. */
    SEARCH_NONE,      /* With `needs_proof`: each order was ineligible at `since_index` or later. */
};

/* A take in a search. */
struct seeker {
    struct take_query query;
    bool needs_proof;  /* SEARCH_NONE will become an empty response. */
    bool is_impatient; /* It has no `wait_ms`, so it cannot wait for a periodic check. */
    /* It stays until SEARCH_FOUND, or with `needs_proof` until any other result than
     * SEARCH_UNFINISHED. Meanwhile, the caller must neither change nor free it. */
    bool may_stay;
    uint64_t since_index;
    uint64_t arrival; /* Unique. Takes with lower numbers are served first. */
    /* Each slice that searches for this take replaces the remaining fields. */
    enum search_result result;
    struct buf candidates; /* An array of struct candidate. */
    struct buf items;      /* For `candidates` of the command (apply/take.h). */
    uint32_t guards_count;
    bool is_listed; /* In the `seekers` of the running slice. */
    struct filter *filter;
    struct list_link link, prover_link;
};

static inline bool
seeker_stays(const struct seeker *seeker)
{
    return seeker->filter != NULL;
}

static inline uint32_t
seeker_count(const struct seeker *seeker)
{
    return (uint32_t)(seeker->candidates.size / sizeof(struct candidate));
}

static inline const struct candidate *
seeker_candidate(const struct seeker *seeker, uint32_t number)
{
    return (const struct candidate *)(const void *)seeker->candidates.data + number;
}

struct slice {
    /* The takes to search for, besides those that have stayed. The slice adds those whose stay
     * ends, so the array needs room for all. It also sorts both arrays by arrival. */
    struct seeker **seekers;
    const struct seeker **holders; /* Takes in flight, whose candidates are reserved. */
    uint32_t seekers_count, holders_count;
    int64_t now;                     /* The cluster's time. */
    int64_t now_us;                  /* A monotonic clock. */
    struct event_times *event_times; /* NULL unless the cluster has a manual clock. */
    uint64_t orders;                 /* Roughly the length of the queue. */
    size_t bytes_max;                /* For the cache. */

    /* Results. Without a change of the store, no skip ends before `due` or `due_us`. */
    int64_t due, due_us;
    bool is_unfinished;
    size_t bytes;
    uint64_t work; /* In the units of src/apply/cost.h. */
};

/* `list` is registry_list_of() the state, so one search serves all names of a renamed state. */
struct search *search_open(uint16_t machine, uint16_t list);
void search_close(struct search *search);
/* `view` must not be older than that of the slice before. */
void search_run(struct search *search, struct store_view *view, struct slice *slice);
/* Ends the take's stay, if it has one. All stays must end before search_close(). */
void search_withdraw(struct search *search, struct seeker *seeker, int64_t now_us);

#endif
