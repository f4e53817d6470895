/*
 * state: reads the state of a consumer from a view of the store. store/consumer.h explains shards,
 * positions and parked orders.
 *
 * Thread: the one that began the view. Memory: everything is in the arena.
 */
#ifndef CONSUMERS_STATE_H
#define CONSUMERS_STATE_H

#include "apply/consumer.h"
#include "common/arena.h"
#include "feed/feed.h"

struct consumer_state {
    struct store_view *view;
    struct arena *arena;
    uint32_t shards_count;
    struct consumer_record record;
    struct consumer_filters filters;
    struct consumer_options options;
    struct consumer_shard *shards; /* An array of `shards_count` elements. */
    uint32_t compared;             /* The number of orders that were read for the filter `match`. */
    struct buf scratch;            /* Freed by consumer_state_end(). */
};

/* Returns false if no consumer has this name. Then consumer_state_end() is not necessary. */
bool consumer_state_begin(struct consumer_state *state, struct store_view *view,
                          struct arena *arena, struct bytes name);
void consumer_state_end(struct consumer_state *state);

/* Returns the position of the shard that is furthest behind. */
uint64_t consumer_state_lowest_position(const struct consumer_state *state);
/* Reads the consumer's record of a failed event. Returns false if `seq` has no such record. */
bool consumer_state_failed(struct consumer_state *state, uint64_t seq,
                           struct consumer_failed *failed_out);
/* Reads the consumer's record of a parked order. Returns false if the order is not parked. */
bool consumer_state_order(struct consumer_state *state, struct bytes id,
                          struct consumer_order *order_out);
/* Reads an event and its definition. Returns false if the event was removed as old data. */
bool consumer_state_event(struct consumer_state *state, uint64_t seq, struct buf *bytes,
                          struct event_record *event_out, const struct definition **definition_out);

/* -- lag.c --------------------------------------------------------------------------------- */

struct consumer_lag {
    uint32_t events;
    bool is_incomplete; /* The count has given up, so there may be more events. */
    /* The time of the oldest counted event, or 0. If the count gave up before it found an event in
     * the feed, the event at the consumer's position counts too. */
    int64_t oldest_at;
    /* The first event that is unprocessed, failed or waiting, or 0. If the count has given up, it
     * may be too low, but never too high. Meaningless if the budget was zero. */
    uint64_t pending_seq;
};

/* The events that the counts for a list of consumers may examine. If zeroed, nothing is counted. */
struct consumer_lag_budget {
    uint32_t shared; /* For all remaining consumers together. */
    uint32_t least;  /* For each consumer, even if `shared` is used up. */
};
#define CONSUMER_LAG_BUDGET                                                                        \
    ((struct consumer_lag_budget){QO_CONSUMER_LAG_LOOK_SHARED, QO_CONSUMER_LAG_LOOK_MIN})

/* Counts the events that the consumer has not finished, up to QO_CONSUMER_LAG_MAX. Omits the events
 * of orders that wait for a failed event. Examines at most QO_CONSUMER_LAG_LOOK_MAX events, and
 * subtracts them from `budget`. */
struct consumer_lag consumer_state_lag(struct consumer_state *state,
                                       struct consumer_lag_budget *budget);

/* -- filters.c ----------------------------------------------------------------------------- */

/* Returns a feed filter for the machines and states that the consumer accepts. The caller checks
 * the other filters with consumer_state_selects(). */
struct feed_filter consumer_feed_filter(const struct consumer_state *state, uint64_t from_seq);
/* Reports whether the event passes all filters. `match` is compared with the order in the view. */
bool consumer_state_selects(struct consumer_state *state, const struct event_record *event);
/* Reads the present record of an event's order. It points into `bytes`. Returns false if the order
 * was removed, even if another order has its id now. */
bool consumer_read_order(struct store_view *view, const struct event_record *event,
                         struct buf *bytes, struct order_record *record_out);

#endif
