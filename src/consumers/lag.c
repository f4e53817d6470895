/* Counts the events that a consumer still has to process: see consumers/state.h. Thread: the one
 * that began the view of the store. */
#include "common/assert.h"
#include "consumers/state.h"
#include "store/keep.h"

/* Reading an order for the filter `match` costs about as much as reading this many events. */
enum { LOOKS_PER_ORDER = 10 };

struct counting {
    struct consumer_state *state;
    struct consumer_lag lag;
    uint32_t looked, looks_max;
    uint64_t version; /* The version of the last event read from an order's history. */
};

static uint32_t
looks_used(const struct counting *counting)
{
    return counting->looked + counting->state->compared * LOOKS_PER_ORDER;
}

static bool
continues_counting(const struct counting *counting)
{
    return counting->lag.events < QO_CONSUMER_LAG_MAX && looks_used(counting) < counting->looks_max;
}

static void
note_time(struct consumer_lag *lag, const struct event_record *event)
{
    if (lag->oldest_at == 0 || event->at < lag->oldest_at) {
        lag->oldest_at = event->at;
    }
}

static void
note_pending(struct consumer_lag *lag, uint64_t seq)
{
    if (lag->pending_seq == 0 || seq < lag->pending_seq) {
        lag->pending_seq = seq;
    }
}

static void
count_event(struct counting *counting, const struct event_record *event)
{
    note_time(&counting->lag, event);
    note_pending(&counting->lag, event->seq);
    counting->lag.events++;
}

/* The rows are sorted by seq, and are deleted with their events. Events that wait behind a failed
 * one have higher seqs. */
static void
note_first_failed(struct counting *counting)
{
    struct consumer_state *state = counting->state;
    struct consumer_key prefix = consumer_key_of(CONSUMER_FAILED, state->record.number);
    struct consumer_rows *rows =
        store_consumer_rows_begin(store_view_store(state->view), state->view, &prefix, NULL);
    struct bytes key, value;
    if (store_consumer_rows_next(rows, &key, &value)) {
        note_pending(&counting->lag, get_be64(key.data));
    }
    store_consumer_rows_end(rows);
}

/* -- Orders that catch up ------------------------------------------------------------------ */

static bool
count_event_of_order(void *context, const struct event_record *event,
                     const struct definition *definition)
{
    struct counting *counting = context;
    (void)definition;
    if (consumer_state_selects(counting->state, event)) {
        count_event(counting, event);
    }
    counting->version = event->version;
    counting->looked++;
    return continues_counting(counting);
}

static void
count_order(struct counting *counting, struct bytes id, const struct consumer_order *order)
{
    struct feed_history_page page = {.more = true};
    counting->version = order->resumes ? order->version : order->version - 1;
    while (page.more && continues_counting(counting)) {
        const struct feed_history history = {
            .id = id, .from_version = counting->version + 1, .limit = QO_LIMIT_MAX};
        if (!feed_read_history(counting->state->view, &history, count_event_of_order, counting,
                               &page)) {
            return;
        }
    }
}

/* Counts the events of parked orders that no longer wait for a retry. An order is parked when the
 * consumer fails to handle one of its events: its later events are held back, while the consumer's
 * position in the feed moves on (store/consumer.h). After the failed event is done or skipped, the
 * order stays parked until its events up to that position were delivered. count_stream() skips the
 * events of parked orders, so they are counted here. */
static void
count_orders_catching_up(struct counting *counting)
{
    struct consumer_state *state = counting->state;
    struct consumer_key prefix = consumer_key_of(CONSUMER_ORDER, state->record.number);
    struct consumer_rows *rows =
        store_consumer_rows_begin(store_view_store(state->view), state->view, &prefix, NULL);
    struct bytes id, value;
    while (counting->looks_max > 0 && store_consumer_rows_next(rows, &id, &value)) {
        struct consumer_order order;
        struct consumer_failed failed;
        if (!consumer_order_decode(value, &order)) {
            qo_fatal(FATAL_CORRUPT, "a parked order of a consumer does not decode");
        }
        if (continues_counting(counting) &&
            (order.resumes || !consumer_state_failed(state, order.seq, &failed))) {
            count_order(counting, id, &order);
        }
        /* The row alone gives a lower bound. QO_CONSUMER_ORDERS_MAX limits the number of rows. */
        if (!continues_counting(counting)) {
            note_pending(&counting->lag, order.seq + order.resumes);
        }
    }
    store_consumer_rows_end(rows);
    counting->lag.is_incomplete = !continues_counting(counting);
}

/* -- The stream ---------------------------------------------------------------------------- */

static bool
count_event_of_stream(void *context, const struct event_record *event,
                      const struct definition *definition)
{
    struct counting *counting = context;
    struct consumer_order order;
    /* After `position_lost`, the scan finds removed events that are still in the files. */
    uint64_t first = keep_first(store_view_keep(counting->state->view), definition->machine_number);
    if (event->seq >= first && event->seq >= counting->state->shards[event->shard].position &&
        consumer_state_selects(counting->state, event) &&
        !consumer_state_order(counting->state, event->id, &order)) {
        count_event(counting, event);
    }
    return continues_counting(counting);
}

static bool
note_event_at_position(void *lag, const struct event_record *event,
                       const struct definition *definition)
{
    (void)definition;
    note_time(lag, event);
    return true;
}

static void
count_stream(struct counting *counting)
{
    struct consumer_state *state = counting->state;
    const uint64_t position = consumer_state_lowest_position(state);
    const uint32_t events_before = counting->lag.events;
    struct feed_page page = {.next_seq = position,
                             .high_seq = store_view_applied(state->view)->seq};
    while (continues_counting(counting) && page.next_seq <= page.high_seq && !page.lost) {
        struct feed_filter filter = consumer_feed_filter(state, page.next_seq);
        page = feed_read(state->view, &filter, count_event_of_stream, counting);
        counting->looked += page.looked;
    }
    if (page.next_seq > page.high_seq) {
        return;
    }
    counting->lag.is_incomplete = true;
    note_pending(&counting->lag, page.next_seq);
    if (counting->lag.events == events_before) { /* Otherwise it would seem to be up to date. */
        const struct feed_filter first = {.from_seq = position, .limit = 1, .skip_removed = true};
        (void)feed_read(state->view, &first, note_event_at_position, &counting->lag);
    }
}

struct consumer_lag
consumer_state_lag(struct consumer_state *state, struct consumer_lag_budget *budget)
{
    uint32_t offered = budget->shared > budget->least ? budget->shared : budget->least;
    struct counting counting = {
        .state = state,
        .looks_max = offered < QO_CONSUMER_LAG_LOOK_MAX ? offered : QO_CONSUMER_LAG_LOOK_MAX};
    if (state->record.orders > 0) {
        count_orders_catching_up(&counting);
    }
    count_stream(&counting);
    if (counting.looks_max > 0 && state->record.waiting + state->record.dead > 0) {
        note_first_failed(&counting);
    }
    uint32_t used = looks_used(&counting);
    budget->shared -= used < budget->shared ? used : budget->shared;
    QO_POST(counting.lag.events <= QO_CONSUMER_LAG_MAX);
    return counting.lag;
}
