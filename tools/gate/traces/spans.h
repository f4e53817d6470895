/*
 * spans: describes requests and webhooks by OpenTelemetry's conventions for HTTP.
 *
 * Paths and queries can have values of orders and tokens. So the span of a request has only the
 * route's pattern, and that of a webhook only the origin.
 *
 * Thread: that of the request or webhook.
 */
#ifndef GATE_TRACES_SPANS_H
#define GATE_TRACES_SPANS_H

#include "http/exchange.h"
#include "otlp.h"

/* Exports the span of a request whose response begins now, if its trace is sampled. */
void span_record_request(const struct exchange *exchange, unsigned status);

/* Returns NULL unless the event's trace is sampled. */
struct span *span_begin_webhook(const struct qo_event *event, const char *url);
/* Exports and frees the span, which may be NULL. Without a response, `status` is 0 and `error` is
 * the reason. */
void span_end_webhook(struct span *span, unsigned status, const char *error);

#endif
