/*
 * metrics: the counters and the health of the relay's job.
 *
 * A job calls metrics_count() for its work, and metrics_progress() in each turn of its loop that
 * succeeds. Waiting needs no call of its own: relay_problem() records it.
 *
 * Thread: any.
 */
#ifndef RELAY_METRICS_H
#define RELAY_METRICS_H

#include "common/bytes.h"
#include "relay.h"
#include "tools/monitor.h"

enum counter {
    COUNTER_EVENTS,           /* Confirmed by a broker, written to a file, or committed to SQL. */
    COUNTER_EVENTS_REJECTED,  /* Attempts to publish that a broker has rejected. */
    COUNTER_EVENTS_UNROUTED,  /* Attempts to publish that have reached no queue. */
    COUNTER_MESSAGES_APPLIED, /* Incoming messages that the cluster has accepted. */
    COUNTER_MESSAGES_REFUSED, /* Incoming messages that were copied to --refused. */
    COUNTER_MESSAGES_MISSED,  /* Incoming messages that the broker removed before they were read. */
    COUNTER_COUNT
};

void metrics_count(enum counter counter, uint64_t amount);

/* Records that the job has finished some work, or has found that it has none: it is idle, or it
 * stands by for another relay. A healthy job calls this about every RELAY_WAIT_MS or more often.
 * Do not call it while a problem holds up work. */
void metrics_progress(void);

/* Records that the job waits for `subject`, until the next progress or the next wait. */
void metrics_wait(enum subject subject);

/* Starts the time without progress. Call it before the worker starts. */
void metrics_start(void);
/* Appends all metrics in the text format of Prometheus. `context` is the relay. */
void metrics_write(void *context, struct buf *out);
/* Returns false, and fills `reason_out`, if the job waits or has made no progress recently. */
bool metrics_is_ready(void *context, char reason_out[MONITOR_REASON_SIZE]);

#endif
