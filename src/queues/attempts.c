/* See attempts.h. Thread: the one that began the view. */
#include "attempts.h"

#include "bounds.h"
#include "machine/events.h"

/* Iterates over an order's changes of state, newest first. */
struct history {
    struct store_view *view;
    const struct registry *registry;
    struct buf encoded;
    struct event_record event;
    uint64_t next_seq;
    uint32_t changes, reads;
};

static bool
read_event(struct history *history, uint64_t seq)
{
    buf_clear(&history->encoded);
    history->reads++;
    if (!store_view_get_event(history->view, seq, &history->encoded)) {
        return false;
    }
    if (!event_record_decode(seq, buf_bytes(&history->encoded), &history->event)) {
        qo_fatal(FATAL_CORRUPT, "event %llu does not decode", (unsigned long long)seq);
    }
    return true;
}

/* Returns false at the creation. Each event links to the one that entered its state, so heartbeats
 * are never read one by one. */
static bool
previous_change(struct history *history)
{
    const struct event_record *event = &history->event;
    do {
        if (history->changes++ >= HISTORY_CHANGES_MAX || !read_event(history, history->next_seq) ||
            (event->entered_seq != event->seq && !read_event(history, event->entered_seq))) {
            return false;
        }
        history->next_seq = event->prev;
    } while (event->is_migration);
    return event->from != RECORD_NONE;
}

static const struct definition *
definition_of(const struct history *history)
{
    return registry_get(history->registry, REGISTRY_PUBLISHED, history->event.definition);
}

static bool
is_named(const struct history *history, struct bytes name)
{
    return bytes_equal(definition_event_name(definition_of(history), history->event.event), name);
}

static bool
is_take(const struct history *history, const struct take_query *query)
{
    const struct definition *definition = definition_of(history);
    uint16_t machine = definition->machine_number;
    return is_named(history, query->take.event) &&
           registry_list_of(history->registry, machine,
                            definition->state_numbers[history->event.from]) ==
               registry_list_of(history->registry, machine, query->state);
}

static bool
is_failure(const struct history *history, const struct take_query *query)
{
    const struct event_record *event = &history->event;
    if (event->timer || event->event == RECORD_AMEND) {
        return event->timer;
    }
    return query->failed.data != NULL ? is_named(history, query->failed)
                                      : machine_is_timeout_event(definition_of(history)->machine,
                                                                 event->from, event->event);
}

struct failures
attempts_read(struct store_view *view, const struct take_query *query,
              const struct order_record *record)
{
    struct history history = {.view = view,
                              .registry = store_registry(store_view_store(view)),
                              .next_seq = record->entered_seq};
    struct failures failures = {0};
    /* A failure needs three events: the creation, a take and its end. */
    bool has_change = record->entered_version >= 3 && previous_change(&history);
    while (has_change && is_failure(&history, query)) {
        bool is_timeout = history.event.timer;
        if (failures.count == 0) {
            failures.last_seq = history.event.seq;
            failures.last_at = history.event.at;
        }
        has_change = previous_change(&history);
        if (has_change && is_take(&history, query)) {
            failures.count++;
            has_change = previous_change(&history);
        } else if (!is_timeout) {
            break;
        }
    }
    buf_free(&history.encoded);
    failures.events_read = history.reads;
    return failures;
}

int64_t
attempts_backoff_us(const struct take_query *query, const struct order_record *record,
                    const struct failures *failures)
{
    uint32_t step = failures->count < query->retries_count ? failures->count : query->retries_count;
    if (step == 0 || query->failed.data == NULL) {
        return 0;
    }
    int64_t delay_us = query->retry_ms[step - 1] * INT64_C(1000);
    /* The order gets further attempts before its deadline. */
    int64_t most_us =
        record->deadline != 0 ? (record->deadline - failures->last_at) / 2 : INT64_MAX;
    most_us = most_us > BACKOFF_MIN_US ? most_us : BACKOFF_MIN_US;
    return delay_us < most_us ? delay_us : most_us;
}
