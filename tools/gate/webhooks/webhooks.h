/*
 * webhooks: delivers the events of consumers that have a `url`. A consumer is a named reader of
 * events, whose progress the cluster tracks.
 *
 * The gateway uses the same protocol as any other worker of a consumer. It takes leases, each of
 * which gives it the next events of a consumer for a limited time. For each lease, it sends up to
 * `concurrency` events at a time, and then reports the results. Because the cluster assigns the
 * leases and schedules retries, any number of gateways can share the work. For each consumer, the
 * gateway always keeps one request for a lease pending at a node (a long poll). As soon as this
 * request returns a lease, the gateway sends the next request, so it can hold several leases of a
 * busy consumer at once.
 *
 * Each consumer gets an equal share of the requests that the gateway can have in progress, so a
 * receiver that hangs delays no other consumer.
 *
 * Thread: any, unless stated otherwise. A separate thread does the work.
 */
#ifndef GATE_WEBHOOKS_WEBHOOKS_H
#define GATE_WEBHOOKS_WEBHOOKS_H

#include "quorder.h"
#include "tools/signing.h"
#include "webhooks/targets.h"

struct webhooks;

/* Starts to deliver. Copies the arguments. `options` configure the libquorder client, which uses
 * the gateway's own token. Returns NULL with errno set if the client or the thread cannot start.
 * Thread: main. */
struct webhooks *webhooks_new(const struct signing_key *key, const struct targets *targets,
                              const struct qo_options *options);
/* Stops taking new leases, and returns at once. Requests in progress continue. Thread: main. */
void webhooks_end(struct webhooks *webhooks);
/* Waits until the webhooks in progress are complete and reported to the cluster, then frees
 * `webhooks`. Thread: main. */
void webhooks_free(struct webhooks *webhooks);

/* Makes this gateway read the list of consumers again. Call it after a consumer has changed. Other
 * gateways notice the change by themselves within seconds. `webhooks` may be NULL. */
void webhooks_update(struct webhooks *webhooks);
/* Reports whether this gateway is permitted to deliver webhooks to the URL. `webhooks` may be
 * NULL. */
bool webhooks_allow(const struct webhooks *webhooks, const char *url);
/* Writes the secret with which the consumer's webhooks are signed. */
void webhooks_secret(const struct webhooks *webhooks, const char *consumer, uint32_t version,
                     char out[SIGNING_SECRET_SIZE]);

#endif
