/* See consumers/need.h. Thread: the one that began the view of the store. */
#include "consumers/need.h"

#include <stdio.h>

#include "common/assert.h"
#include "consumers/state.h"

struct search {
    uint16_t machine;
    uint64_t from, waited;
    uint64_t first; /* The seq of the first needed event so far. */
    struct consumer_need need;
    struct bytes name; /* Of the current consumer. */
    struct consumer_state state;
    struct buf bytes;
};

/* Reads an event, unless it belongs to another machine, or cannot lower the result. */
static bool
read_candidate(struct search *search, uint64_t seq, struct event_record *event)
{
    const struct definition *definition;
    return seq >= search->from && seq < search->need.seq &&
           consumer_state_event(&search->state, seq, &search->bytes, event, &definition) &&
           definition->machine_number == search->machine;
}

static void
note_need(struct search *search, const struct event_record *event)
{
    struct consumer_need *need = &search->need;
    uint64_t limit = event->seq > search->waited ? event->seq : search->waited;
    need->seq = limit < need->seq ? limit : need->seq;
    if (event->seq < search->first) {
        search->first = event->seq;
        need->at = event->at;
        (void)snprintf(need->consumer, sizeof need->consumer, "%.*s", BYTES_FORMAT(search->name));
    }
}

static void
examine_failed(struct search *search)
{
    struct consumer_state *state = &search->state;
    struct consumer_key prefix = consumer_key_of(CONSUMER_FAILED, state->record.number);
    struct consumer_key from =
        consumer_key_number(CONSUMER_FAILED, state->record.number, search->from);
    struct consumer_rows *rows =
        store_consumer_rows_begin(store_view_store(state->view), state->view, &prefix, &from);
    struct bytes key, value;
    struct event_record event;
    while (store_consumer_rows_next(rows, &key, &value) && get_be64(key.data) < search->need.seq) {
        if (read_candidate(search, get_be64(key.data), &event)) {
            note_need(search, &event);
        }
    }
    store_consumer_rows_end(rows);
}

/* Even an event that the filters reject counts, because a removal can check only a limited number
 * of them. The next request of a worker passes over it. */
static bool
examine_next_of_order(void *context, const struct event_record *event,
                      const struct definition *definition)
{
    struct search *search = context;
    if (definition->machine_number == search->machine && event->seq < search->need.seq) {
        note_need(search, event);
    }
    return true;
}

/* A shard's position moves on without its parked orders. */
static void
examine_parked(struct search *search)
{
    struct consumer_state *state = &search->state;
    struct consumer_key prefix = consumer_key_of(CONSUMER_ORDER, state->record.number);
    struct consumer_rows *rows =
        store_consumer_rows_begin(store_view_store(state->view), state->view, &prefix, NULL);
    struct bytes id, value;
    while (store_consumer_rows_next(rows, &id, &value)) {
        struct consumer_order order;
        struct event_record event;
        if (!consumer_order_decode(value, &order)) {
            qo_fatal(FATAL_CORRUPT, "a parked order of a consumer does not decode");
        }
        if (!order.resumes && read_candidate(search, order.seq, &event)) {
            note_need(search, &event);
        }
        if (order.resumes && order.seq < search->need.seq) {
            const struct feed_history next = {
                .id = id, .from_version = order.version + 1, .limit = 1};
            struct feed_history_page page;
            (void)feed_read_history(state->view, &next, examine_next_of_order, search, &page);
        }
    }
    store_consumer_rows_end(rows);
}

/* A removal stops a consumer whose position is too far before its end, even if the consumer needs
 * none of its events. So the result does not go beyond that distance, however long the wait. */
static void
examine_stream(struct search *search)
{
    struct consumer_state *state = &search->state;
    uint64_t position = consumer_state_lowest_position(state);
    uint64_t first = position > search->from ? position : search->from;
    if (first >= search->need.seq) {
        return;
    }
    const struct registry *registry = store_registry(store_view_store(state->view));
    struct store_events *events = store_events_begin(state->view, first, false);
    struct bytes encoded;
    uint64_t seq;
    if (search->need.seq - first > QO_CONSUMER_REMOVED_MAX) {
        search->need.seq = first + QO_CONSUMER_REMOVED_MAX;
    }
    while (store_events_next(events, &seq, &encoded) && seq < search->need.seq) {
        struct event_record event;
        if (!event_record_decode(seq, encoded, &event)) {
            qo_fatal(FATAL_CORRUPT, "an event does not decode");
        }
        if (registry_get(registry, REGISTRY_PUBLISHED, event.definition)->machine_number ==
                search->machine &&
            seq >= state->shards[event.shard].position && consumer_state_selects(state, &event)) {
            note_need(search, &event);
        }
    }
    store_events_end(events);
}

static bool
covers_machine(const struct consumer_state *state, uint16_t machine)
{
    const struct registry *registry = store_registry(store_view_store(state->view));
    const struct consumer_names *machines = &state->filters.machines;
    bool covers = !machines->present;
    for (uint32_t i = 0; i < machines->count && !covers; i++) {
        covers = registry_machine(registry, REGISTRY_PUBLISHED, machines->names[i]) == machine;
    }
    return covers;
}

static void
examine_consumer(struct search *search)
{
    const struct consumer_record *record = &search->state.record;
    if (bytes_equal(record->stopped, bytes_text(CONSUMER_POSITION_LOST))) {
        return;
    }
    /* A failed event may be from before a change of the filters. */
    if (record->waiting + record->dead > 0) {
        examine_failed(search);
    }
    if (!covers_machine(&search->state, search->machine)) {
        return;
    }
    if (record->orders > 0) {
        examine_parked(search);
    }
    examine_stream(search);
}

struct consumer_need
consumers_find_need(struct store_view *view, uint16_t machine, uint64_t from, uint64_t waited,
                    uint64_t end)
{
    struct search search = {
        .machine = machine, .from = from, .waited = waited, .first = end, .need = {.seq = end}};
    struct consumer_key prefix = consumer_key_kind(CONSUMER_MAIN);
    struct consumer_rows *rows =
        store_consumer_rows_begin(store_view_store(view), view, &prefix, NULL);
    struct arena arena = {0};
    struct bytes value;
    while (store_consumer_rows_next(rows, &search.name, &value)) {
        bool is_found = consumer_state_begin(&search.state, view, &arena, search.name);
        QO_ASSERT(is_found);
        examine_consumer(&search);
        consumer_state_end(&search.state);
        arena_reset(&arena);
    }
    store_consumer_rows_end(rows);
    arena_free(&arena);
    buf_free(&search.bytes);
    return search.need;
}
