/*
 * feed: reads events.
 *
 * Events are written once and serve three purposes: the feed (all orders, by seq), the history of
 * an order (by version), and the state of an order as of a time. All functions read through a view
 * (a snapshot) of the store. A view shows only whole log entries, so the feed never has a gap that
 * is filled later.
 *
 * Words    Filter: selects events of the feed. Position: the seq from which the next read
 *          continues. It also moves past events that the filter skips, so these are not read again.
 * Thread   the reader thread that began the view.
 * Memory   an event is valid until the callback that gets it returns.
 * Failure  events that do not decode or do not belong together end the node (FATAL_CORRUPT).
 *          Only feed_verify_order() reports them instead.
 */
#ifndef FEED_FEED_H
#define FEED_FEED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/bytes.h"
#include "common/limits.h"
#include "store/store.h"

/* A callback that receives an event and the definition of its machine. Returns false if it has no
 * room for the event: reading ends, and the next read returns this event first. */
typedef bool (*feed_event_fn)(void *context, const struct event_record *event,
                              const struct definition *definition);

/* -- The feed ------------------------------------------------------------------------------ */

struct feed_filter {
    uint64_t from_seq; /* The first event; 0 or 1: the oldest one that still exists. */
    uint32_t limit;    /* Maximum number of events: 1 to QO_LIMIT_MAX. */
    /* Each of the following lists is a filter, which accepts everything if its pointer is NULL. An
     * empty list, or a list with unknown names only, matches nothing. Each read looks up the names
     * again, so a filter may name machines and states that are only defined later. */
    const uint32_t *shards;
    size_t shards_count;
    const struct bytes *machines;
    size_t machines_count;
    const struct bytes *states; /* The state after the event. */
    size_t states_count;
    const struct bytes *orders; /* Ids, sorted by their bytes. */
    size_t orders_count;
    /* Kinds, and resources as `kind/name`, sorted by their bytes. Selects the events that change
     * their levels. */
    const struct bytes *resources;
    size_t resources_count;
    bool skip_imported; /* Skips the events with which orders were imported. */
    bool skip_removed;  /* Skips removed events, instead of reporting them as lost. */
    /* If not NULL, decides about each event that all other filters accept. */
    bool (*accepts)(void *context, const struct event_record *event);
    void *accepts_context;
    /* If not NULL, only these existing events are examined, in ascending order. The caller knows
     * that no other event before `seqs_end` is accepted. There are at most `limit` of them. */
    const uint64_t *seqs;
    uint32_t seqs_count;
    uint64_t seqs_end;
};

struct feed_page {
    uint64_t next_seq; /* The position for the next read; at least from_seq. */
    uint64_t high_seq; /* The newest event in the view. */
    uint32_t given;
    uint32_t looked; /* Events that were read, at most QO_FEED_LOOK_MAX. */
    bool full;       /* The callback had no room for event next_seq. */
    bool lost;       /* Nothing was read, because events at or after from_seq were removed. */
};

/* Returns the first position from which all events of `machines` still exist. NULL stands for all
 * machines. The result is at least 1.
 * Thread: any. */
uint64_t feed_first_seq(struct store *store, const struct bytes *machines, size_t machines_count);

/* Starts at `from_seq` and calls `each` with the events that the filter accepts. Ends at the newest
 * event, after `limit` events, after reading QO_FEED_LOOK_MAX events, or when `each` returns false.
 */
struct feed_page feed_read(struct store_view *view, const struct feed_filter *filter,
                           feed_event_fn each, void *context);

/* -- One order ----------------------------------------------------------------------------- */

struct feed_history {
    struct bytes id;
    /* The first version to read. 0 selects version 1, or the newest version if `descending` is
     * set. */
    uint64_t from_version;
    uint32_t limit; /* 1 to QO_LIMIT_MAX. */
    bool descending;
};

struct feed_history_page {
    uint32_t given;
    bool more; /* The order has more events in this direction. */
};

/* Passes those events of an order that have not been removed to `each`, in ascending or descending
 * order. Returns false if the order does not exist. */
bool feed_read_history(struct store_view *view, const struct feed_history *history,
                       feed_event_fn each, void *context, struct feed_history_page *page_out);

enum feed_past {
    FEED_PAST_FOUND,
    FEED_PAST_NO_ORDER, /* The order does not exist, or was created after `at`. */
    /* The state at `at` is unknown: the order's first event was removed, and `at` is before its
     * last event. */
    FEED_PAST_REMOVED,
};
/* Returns the order as it was at the time `at`, after its last event up to then. `order_out` points
 * into `arena`. Its `entered_version` is 0, and its `prefixes` and `fingerprints` are empty. The
 * caller checks that `at` is not after the time of the last executed entry
 * (store_view_applied()->time). Otherwise, later entries could add events from before `at`. */
enum feed_past feed_read_as_of(struct store_view *view, struct bytes id, int64_t at,
                               struct arena *arena, struct order_record *order_out);

/* Returns the seq of the order's first existing event from `seq` on, or UINT64_MAX. */
uint64_t feed_next_of_order(struct store_view *view, struct bytes id, uint64_t seq);
/* Finds all attributes that an order had after one of its events. If that needs removed events,
 * finds the present attributes instead. Returns false if the order was removed. */
bool feed_attributes_after(struct store_view *view, const struct event_record *event,
                           struct arena *arena, struct bytes *attributes_out);

/* Checks that an order's record and events agree wherever they store the same information. This
 * covers the chain of hashes over the events, consecutive versions, the links `prev` and `jump` to
 * earlier events (walk.h), the times of entering states, and the full copy of the attributes in
 * every 64th event. It also checks that replaying the events results in the record. Checks that
 * would need removed events are skipped. Returns false if the order does not exist or is
 * inconsistent, with a NUL-terminated reason in `why_out`. Reads each event several times. */
#define FEED_WHY_MAX 256u
bool feed_verify_order(struct store_view *view, struct bytes id, char why_out[FEED_WHY_MAX]);

#endif
