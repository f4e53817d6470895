/*
 * consumers: HTTP handlers for consumers, the named readers of events whose progress the cluster
 * tracks. Most of their routes only forward the request (http/named.h); this file has the
 * exceptions.
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_CONSUMERS_H
#define GATE_CONSUMERS_H

#include "http/exchange.h"

/* Creates or changes a consumer. Rejects a `url` to which this gateway may not send webhooks. */
enum MHD_Result consumer_put(struct exchange *exchange);
/* Sends the HTTP response once the cluster has answered the call of consumer_put(). For a new
 * consumer with a `url`, the response has the secret with which its webhooks are signed. */
enum MHD_Result consumer_answer_put(struct exchange *exchange);
/* Responds with the requested consumer, which is the only item in the result of consumer.list. */
enum MHD_Result consumer_answer(struct exchange *exchange);

#endif
