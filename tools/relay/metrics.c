/* See metrics.h. Thread: any. */
#include "metrics.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"

#define PREFIX "quorder_relay_"

static const struct {
    const char *name, *help;
} counter_texts[COUNTER_COUNT] = {
    [COUNTER_EVENTS] = {"events_total", "Events that were published, archived or copied."},
    [COUNTER_EVENTS_REJECTED] = {"rejected_events_total",
                                 "Attempts to publish that the broker has rejected."},
    [COUNTER_EVENTS_UNROUTED] = {"unrouted_events_total",
                                 "Attempts to publish that have reached no queue."},
    [COUNTER_MESSAGES_APPLIED] = {"applied_messages_total",
                                  "Incoming messages that the cluster has accepted."},
    [COUNTER_MESSAGES_REFUSED] = {"refused_messages_total",
                                  "Incoming messages that were copied to --refused."},
    [COUNTER_MESSAGES_MISSED] = {"missed_messages_total",
                                 "Incoming messages that the broker removed unread."},
};

/* The subjects whose problems hold up the job. */
static const char *const wait_labels[] = {
    [SUBJECT_CLUSTER] = "cluster", [SUBJECT_CONSUMER] = "consumer", [SUBJECT_BROKER] = "broker"};
enum { WAITS_COUNT = sizeof wait_labels / sizeof wait_labels[0] };

static int64_t started_us;
static _Atomic uint64_t counters[COUNTER_COUNT];
static _Atomic int64_t progress_us; /* 0 before the first progress. */
static _Atomic unsigned waits;      /* The bit of the last problem's subject, or 0. */

void
metrics_count(enum counter counter, uint64_t amount)
{
    atomic_fetch_add(&counters[counter], amount);
}

void
metrics_progress(void)
{
    atomic_store(&progress_us, clock_monotonic_us());
    atomic_store(&waits, 0);
}

void
metrics_wait(enum subject subject)
{
    if ((unsigned)subject < WAITS_COUNT) {
        atomic_store(&waits, 1U << subject);
    }
}

void
metrics_start(void)
{
    started_us = clock_monotonic_us();
}

static bool
is_waiting_for(unsigned subject)
{
    return (atomic_load(&waits) >> subject & 1U) != 0;
}

static int64_t
stalled_us(void)
{
    int64_t last_us = atomic_load(&progress_us);
    return clock_monotonic_us() - (last_us != 0 ? last_us : started_us);
}

/* The relay's name needs no escapes in a label, because it has only letters, digits and "_.:-". */
void
metrics_write(void *context, struct buf *out)
{
    const struct relay *relay = context;
    for (size_t i = 0; i < COUNTER_COUNT; i++) {
        monitor_describe(out, PREFIX, counter_texts[i].name, "counter", counter_texts[i].help);
        buf_format(out, PREFIX "%s{name=\"%s\"} %" PRIu64 "\n", counter_texts[i].name, relay->name,
                   atomic_load(&counters[i]));
    }
    monitor_describe(out, PREFIX, "stalled_seconds", "gauge",
                     "Time since the relay last finished work, or found that it has none.");
    buf_format(out, PREFIX "stalled_seconds{name=\"%s\"} %.3f\n", relay->name,
               (double)stalled_us() / 1e6);
    monitor_describe(
        out, PREFIX, "waiting", "gauge",
        "1 while the relay waits for the cluster, a stopped consumer, or its broker or "
        "database.");
    for (unsigned i = 0; i < WAITS_COUNT; i++) {
        buf_format(out, PREFIX "waiting{name=\"%s\",reason=\"%s\"} %d\n", relay->name,
                   wait_labels[i], is_waiting_for(i));
    }
}

bool
metrics_is_ready(void *context, char reason[MONITOR_REASON_SIZE])
{
    static_assert(RELAY_LOG_SIZE <= MONITOR_REASON_SIZE, "a problem must fit into the reason");
    (void)context;
    for (unsigned i = 0; i < WAITS_COUNT; i++) {
        if (is_waiting_for(i) && relay_get_problem((enum subject)i, reason) != 0) {
            return false;
        }
    }
    bool has_started = atomic_load(&progress_us) != 0;
    int64_t stalled_ms = stalled_us() / 1000;
    (void)snprintf(reason, MONITOR_REASON_SIZE, "%s for %" PRId64 " s",
                   has_started ? "no progress" : "starting", stalled_ms / 1000);
    return has_started && stalled_ms < RELAY_STALLED_MS;
}
