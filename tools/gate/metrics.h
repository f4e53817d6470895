/*
 * metrics: counts requests and webhooks for --metrics-listen.
 *
 * No label comes from a request: a request counts for its route's pattern, and a webhook for its
 * consumer. So the number of series has a limit.
 *
 * Thread: any. A process has one set of counters.
 */
#ifndef GATE_METRICS_H
#define GATE_METRICS_H

#include "gate.h"

struct webhook_counts;

/* Begins to count the requests for `routes`. Call it before the server starts. */
void metrics_start(const struct route *routes);
/* Call it after the server has stopped. */
void metrics_stop(void);

/* Counts a response. `route` is NULL if no route matches. Does nothing before metrics_start(). */
void metrics_count_request(const struct route *route, unsigned status, int64_t took_us);

/* Returns the counters of a consumer, which are reported until metrics_remove_consumer(). */
struct webhook_counts *metrics_add_consumer(const char *name);
void metrics_remove_consumer(struct webhook_counts *counts);
void metrics_begin_webhook(struct webhook_counts *counts);
void metrics_end_webhook(struct webhook_counts *counts, bool delivered, int64_t took_us);

/* Appends all metrics in the text format of Prometheus. `gate` is the `struct gate`. Blocks for the
 * readiness check, up to GATE_READY_MS. */
void metrics_write(void *gate, struct buf *out);
/* Appends only the expiry of the certificate, if the gateway has one. */
void metrics_write_expiry(const struct gate *gate, struct buf *out);

#endif
