/* Ends the expired leases of consumers, for the manual clock only (mechanism.h). With a real clock,
 * the next consumer.take ends them. While the manual clock advances, no worker takes events, but
 * the delay before the retry must still begin when the lease expires. Thread: loop. */
#include "common/assert.h"
#include "consumers/state.h"
#include "mechanism.h"
#include "parts.h"

/* The lease that expires first. */
struct expiry {
    int64_t at; /* INT64_MAX if there is no lease. */
    struct consumer_command command;
};

static void
find_in_consumer(struct store_view *view, struct arena *arena, struct bytes name,
                 struct expiry *first)
{
    struct consumer_state state;
    bool found = consumer_state_begin(&state, view, arena, name);
    QO_ASSERT(found);
    for (uint32_t i = 0; i < state.shards_count && state.record.stopped.data == NULL; i++) {
        const struct consumer_shard *shard = &state.shards[i];
        if (shard->leased && shard->until < first->at) {
            first->at = shard->until;
            first->command = (struct consumer_command){.action = CONSUMER_EXPIRE,
                                                       .name = arena_copy(arena, name),
                                                       .consumer = state.record.number,
                                                       .shard = (uint8_t)i,
                                                       .changes = shard->changes};
        }
    }
    consumer_state_end(&state);
}

static struct expiry
find_first(struct store *store, struct arena *arena)
{
    struct expiry first = {.at = INT64_MAX};
    struct consumer_key prefix = consumer_key_kind(CONSUMER_MAIN);
    struct bytes name, value;
    struct store_view *view = store_view_begin(store);
    struct consumer_rows *rows = store_consumer_rows_begin(store, view, &prefix, NULL);
    while (store_consumer_rows_next(rows, &name, &value)) {
        find_in_consumer(view, arena, name, &first);
    }
    store_consumer_rows_end(rows);
    store_view_end(view);
    return first;
}

/* Does nothing: the manual clock runs all mechanisms again after any command. */
static void
expiry_executed(struct engine *engine, bool executed)
{
    (void)engine;
    (void)executed;
}

static void
expire_first(struct engine *engine)
{
    struct arena arena = {0};
    const struct expiry first = find_first(engine->store, &arena);
    if (first.at <= writes_time(engine)) {
        struct buf encoded = {0};
        consumer_command_encode(&first.command, &encoded);
        const struct command command = {.kind = COMMAND_CONSUMER, .consumer = buf_bytes(&encoded)};
        writes_add_own(engine, &command, 1, expiry_executed);
        buf_free(&encoded);
    }
    arena_free(&arena);
}

static int64_t
next_expiry(struct engine *engine, int64_t now, int64_t limit)
{
    struct arena arena = {0};
    (void)now;
    int64_t at = find_first(engine->store, &arena).at;
    arena_free(&arena);
    return at < limit ? at : limit;
}

const struct mechanism expiries_mechanism = {.run = expire_first, .next_due = next_expiry};
