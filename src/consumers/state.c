/* See state.h. Thread: the one that began the view of the store. */
#include "consumers/state.h"

#include "common/assert.h"

static void
check_decoded(bool decoded)
{
    if (!decoded) {
        qo_fatal(FATAL_CORRUPT, "a row of a consumer does not decode");
    }
}

/* Reads a row into the arena. Returns BYTES_NONE if it does not exist. */
static struct bytes
read_row(struct consumer_state *state, const struct consumer_key *key)
{
    buf_clear(&state->scratch);
    return store_view_get_consumer_row(state->view, key, &state->scratch)
               ? arena_copy(state->arena, buf_bytes(&state->scratch))
               : BYTES_NONE;
}

static void
read_shards(struct consumer_state *state)
{
    struct consumer_key prefix = consumer_key_of(CONSUMER_SHARD, state->record.number);
    struct bytes key, value;
    state->shards = arena_zalloc(state->arena, state->shards_count * sizeof state->shards[0]);
    for (uint32_t i = 0; i < state->shards_count; i++) {
        state->shards[i].position = state->record.from_seq;
    }
    struct consumer_rows *rows =
        store_consumer_rows_begin(store_view_store(state->view), state->view, &prefix, NULL);
    while (store_consumer_rows_next(rows, &key, &value)) {
        check_decoded(
            key.size == 1 && key.data[0] < state->shards_count &&
            consumer_shard_decode(arena_copy(state->arena, value), &state->shards[key.data[0]]));
    }
    store_consumer_rows_end(rows);
}

bool
consumer_state_begin(struct consumer_state *state, struct store_view *view, struct arena *arena,
                     struct bytes name)
{
    struct consumer_key key = consumer_key_main(name);
    *state = (struct consumer_state){
        .view = view, .arena = arena, .shards_count = store_shards(store_view_store(view))};
    struct bytes row = read_row(state, &key);
    if (row.data == NULL) {
        consumer_state_end(state);
        return false;
    }
    check_decoded(consumer_record_decode(row, &state->record));
    key = consumer_key_of(CONSUMER_FILTERS, state->record.number);
    check_decoded(consumer_filters_decode(read_row(state, &key), arena, &state->filters));
    key = consumer_key_of(CONSUMER_OPTIONS, state->record.number);
    check_decoded(consumer_options_decode(read_row(state, &key), arena, &state->options));
    read_shards(state);
    return true;
}

void
consumer_state_end(struct consumer_state *state)
{
    buf_free(&state->scratch);
}

uint64_t
consumer_state_lowest_position(const struct consumer_state *state)
{
    uint64_t lowest = UINT64_MAX;
    for (uint32_t i = 0; i < state->shards_count; i++) {
        lowest = state->shards[i].position < lowest ? state->shards[i].position : lowest;
    }
    return lowest;
}

bool
consumer_state_failed(struct consumer_state *state, uint64_t seq, struct consumer_failed *failed)
{
    struct consumer_key key = consumer_key_number(CONSUMER_FAILED, state->record.number, seq);
    struct bytes row = read_row(state, &key);
    check_decoded(row.data == NULL || consumer_failed_decode(row, failed));
    return row.data != NULL;
}

bool
consumer_state_order(struct consumer_state *state, struct bytes id, struct consumer_order *order)
{
    if (state->record.orders == 0) {
        return false;
    }
    struct consumer_key key = consumer_key_text(CONSUMER_ORDER, state->record.number, id);
    struct bytes row = read_row(state, &key);
    check_decoded(row.data == NULL || consumer_order_decode(row, order));
    return row.data != NULL;
}

bool
consumer_state_event(struct consumer_state *state, uint64_t seq, struct buf *bytes,
                     struct event_record *event, const struct definition **definition)
{
    const struct registry *registry = store_registry(store_view_store(state->view));
    buf_clear(bytes);
    if (!store_view_get_event(state->view, seq, bytes)) {
        return false;
    }
    check_decoded(event_record_decode(seq, buf_bytes(bytes), event));
    *definition = registry_get(registry, REGISTRY_PUBLISHED, event->definition);
    check_decoded(*definition != NULL);
    return true;
}
