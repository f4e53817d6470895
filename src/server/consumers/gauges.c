/* See gauges.h. Thread: loop, except consumer_gauges_count(). */
#include "consumers/gauges.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/clock.h"
#include "consumers/state.h"

struct consumer_gauges {
    struct consumer_gauge counting[QO_CONSUMERS_MAX], counted[QO_CONSUMERS_MAX];
    uint32_t counting_count, counted_count;
    int64_t next_us; /* The consumers are counted again after this time. */
};

struct consumer_gauges *
consumer_gauges_new(void)
{
    return mem_zalloc(sizeof(struct consumer_gauges));
}

static void
read_gauge(struct store_view *view, struct arena *arena, struct bytes name,
           struct consumer_lag_budget *budget, struct consumer_gauge *gauge)
{
    struct consumer_state state;
    bool found = consumer_state_begin(&state, view, arena, name);
    QO_ASSERT(found && name.size <= QO_NAME_MAX);
    const struct consumer_record *record = &state.record;
    *gauge = (struct consumer_gauge){.parked = record->waiting,
                                     .dead = record->dead,
                                     .lost = record->lost,
                                     .blocked = record->blocked ||
                                                record->orders >= QO_CONSUMER_ORDERS_MAX,
                                     .stopped = record->stopped.data != NULL};
    (void)snprintf(gauge->name, sizeof gauge->name, "%.*s", BYTES_FORMAT(name));
    const struct consumer_lag lag = consumer_state_lag(&state, budget);
    gauge->lag = lag.events;
    gauge->lag_incomplete = lag.is_incomplete;
    gauge->oldest_at = lag.oldest_at;
    consumer_state_end(&state);
}

void
consumer_gauges_count(struct consumer_gauges *gauges, struct store *store)
{
    int64_t now_us = clock_monotonic_us();
    struct consumer_key prefix = consumer_key_kind(CONSUMER_MAIN);
    struct consumer_lag_budget budget = CONSUMER_LAG_BUDGET;
    struct arena arena = {0};
    struct bytes name, value;
    if (now_us < gauges->next_us) {
        return;
    }
    struct store_view *view = store_view_begin(store);
    struct consumer_rows *rows = store_consumer_rows_begin(store, view, &prefix, NULL);
    gauges->counting_count = 0;
    while (store_consumer_rows_next(rows, &name, &value)) {
        QO_ASSERT(gauges->counting_count < QO_CONSUMERS_MAX);
        read_gauge(view, &arena, name, &budget, &gauges->counting[gauges->counting_count++]);
        arena_reset(&arena);
    }
    store_consumer_rows_end(rows);
    store_view_end(view);
    arena_free(&arena);
    gauges->next_us = clock_monotonic_us() + (int64_t)QO_CONSUMER_GAUGES_MS * 1000;
}

void
consumer_gauges_publish(struct consumer_gauges *gauges)
{
    memcpy(gauges->counted, gauges->counting, gauges->counting_count * sizeof gauges->counting[0]);
    gauges->counted_count = gauges->counting_count;
}

const struct consumer_gauge *
consumer_gauges_get(const struct consumer_gauges *gauges, uint32_t *count_out)
{
    *count_out = gauges->counted_count;
    return gauges->counted;
}
