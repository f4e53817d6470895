/*
 * owned: finds the orders of a machine that the request's `owner` owns, sorted by their time of
 * creation.
 *
 * Each owner's role of the client contributes the orders of one index, or one order for `is: id`.
 * These lists are merged. An index can also have the orders of other owners, for example if it was
 * loose in an earlier version. A cursor at such an order would reveal its id. So after
 * QO_LIST_LOOK_MAX of these rows, the search pauses between two times of creation.
 *
 * Thread: reader.
 */
#ifndef SERVER_ORDERS_OWNED_H
#define SERVER_ORDERS_OWNED_H

#include "feed/feed.h"
#include "machine/types.h"
#include "orders/matching.h"

struct owned_source {
    struct store_matches *rows; /* NULL for `is: id`. */
    struct bytes id;            /* The next order; no data at the end. */
    struct order_record record;
    bool is_stale; /* Only `id` and `record.created_at` are set. */
    bool is_used;  /* owned_next() has returned that order. */
};

struct owned {
    struct reading *reading;
    struct owned_source *sources;
    uint32_t count;
    struct store_sieve *sieve;
    uint32_t skipped;        /* Rows that the owner does not own. */
    int64_t last_created_at; /* Of the last row. */
    bool has_paused;
    int64_t pause_at; /* The pause lies between the orders of this time and all older ones. */
    bool complete;    /* False while an index is still being filled. */
};

/* Starts after the position `from`, whose id is borrowed until owned_end(). */
void owned_begin(struct owned *owned, struct reading *reading, struct bytes machine,
                 const struct matching_place *from);
/* Returns the next order, which is valid until the next call, and sets `reading->ownership`.
 * Returns false at the end, or at a pause. */
bool owned_next(struct owned *owned, struct bytes *id_out, struct order_record *record_out);
/* From now on, skips most orders that `listing` does not select (store/sieve.h). Returns false if
 * it selects too many, or if the search is narrowed already. */
bool owned_narrow(struct owned *owned, const struct store_listing *listing);
void owned_end(struct owned *owned);

/* Limits a read of the feed to the events of the orders that `owner` owns now. */
void owned_limit_feed(struct reading *reading, struct feed_filter *filter);

#endif
