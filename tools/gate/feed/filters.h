/*
 * filters: selects the events that a stream receives. A stream is an open HTTP request for the feed
 * (streams.h). A filter can list order ids, machines, states, shards and resources. It can also
 * have `match`, such as `customer_id=c-7`, which selects the orders that have this value in this
 * attribute (match.h).
 *
 * Streams with the same filter share one `struct filter`. For each event,
 * an index finds the filters that name its order or a value of its attributes. Only filters without
 * `id` and `match` are compared with every event. So the cost of an event does not grow if
 * thousands of customers each have a stream for their own orders.
 *
 * Thread: any, one at a time (under the mutex of streams.c).
 */
#ifndef GATE_FEED_FILTERS_H
#define GATE_FEED_FILTERS_H

#include <jansson.h>

#include "common/list.h"
#include "index.h"
#include "machine/match.h"
#include "match.h"
#include "window.h"

struct stream;

struct filter {
    struct list_link link; /* In `named` or `general` of `struct filters`. */
    struct filter *next_found;
    json_t *wanted;      /* See filter_read_query(). */
    char *key;           /* `wanted` and `epoch` as a string, by which filters are compared. */
    struct match *match; /* NULL without `match`. */
    const char *owner;   /* In `wanted`. NULL unless the gateway is for owners. */
    /* With `match`, the epoch in which its orders were searched; otherwise 0. A restore begins a
     * new epoch, which has other orders and reuses sequence numbers, so it needs a new filter. */
    uint64_t epoch;
    uint32_t streams_count;
    struct stream *waiting; /* Streams that have read all buffered events (window.h). */
    uint64_t found_seq;     /* The first matching event since these streams began to wait, or 0. */
};

/* All filters in use. A zeroed struct is empty. */
struct filters {
    struct list named;   /* Filters with `id`, `match` or an owner. An index finds them. */
    struct list general; /* All other filters. */
    uint32_t general_count;
    struct filter *found; /* Filters whose `found_seq` is not 0. */
    struct index by_key, by_id, by_value, by_owner;
    uint32_t forms_count[MATCH_FORMS]; /* The filters in `by_value`, by the form of their match. */
    /* The position of the latest event that filters_find() has received. */
    uint64_t epoch, latest_seq;
};

/* Converts the query parameters `given` to a JSON object that describes the filter. The optional
 * lists `id`, `machine`, `state`, `shard` and `resource` become sets, and `owner`, `match` and its
 * form (search.h) are unchanged. The caller releases the object with json_decref(). */
json_t *filter_read_query(const json_t *given);

/* Returns a feed.read request for the events that the filter `wanted` selects. The caller releases
 * it with qo_request_free(). Its parameters are set with qo_request_set_*(), because struct
 * qo_request has no field for a list of order ids in feed.read. */
struct qo_request *filter_make_request(const json_t *wanted, uint32_t limit);

/* Returns the filter for the query parameters `given`, and counts one more stream as its user.
 * Creates the filter if no other stream uses it. Returns NULL if there are too many filters, or too
 * many ids in all filters. `epoch` is the cluster's epoch; only a filter with `match` needs it. */
struct filter *filter_join(struct filters *filters, const json_t *given, uint64_t epoch);
/* Removes a stream from its filter, and frees the filter if no other stream uses it. */
void filter_leave(struct filters *filters, struct filter *filter);

/* Reports whether the filter can select events of this epoch. */
bool filter_fits_epoch(const struct filter *filter, uint64_t epoch);
bool filter_matches(const struct filter *filter, const struct frame *frame);

/* Sets the initial orders of a new filter that has `match`. `ids` lists the orders that match as of
 * event `seq`, newest first. */
void filter_set_orders(struct filters *filters, struct filter *filter, const json_t *ids,
                       uint64_t seq);
/* A filter that has `match` tracks which orders match, and filters_find() updates this list for
 * each new event. This function updates it for other events: those that were buffered (window.h)
 * before the filter was created, and those that a stream has read directly from a node (streams.h).
 * The filter already reflects all events up to `latest_seq`. Pass 0 if that position is unknown. */
void filter_learn(struct filters *filters, struct filter *filter, const struct frame *frame,
                  uint64_t latest_seq);

/* Adds all filters that match a new event to `found`. */
void filters_find(struct filters *filters, const struct frame *frame, uint64_t epoch);
/* Removes a filter from `found` and returns it, or NULL if there are no more. */
struct filter *filters_next_found(struct filters *filters);

#endif
