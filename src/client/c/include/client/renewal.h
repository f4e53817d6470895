/*
 * renewal: a thread that renews the lease of a consumer's worker, so that a handler may take any
 * time. It reports no failure, because consumer.done reports a lost lease.
 *
 * Thread: one caller at a time.
 */
#ifndef CLIENT_RENEWAL_H
#define CLIENT_RENEWAL_H

#include "quorder.h"

/* Asks the cluster for the consumer's settings. The caller frees the result. */
struct qo_result *renewal_read_settings(struct qo_client *client, const char *consumer);

/* `settings` is a successful result of consumer.list for `consumer`, which must outlive the
 * renewal. Returns NULL and sets errno if the thread cannot start. */
struct renewal *renewal_start(struct qo_client *client, const char *consumer,
                              const struct qo_result *settings);
/* Sets the lease to renew, or none if `lease` is "". */
void renewal_set_lease(struct renewal *renewal, const char *lease);
/* Waits for a request in progress, and frees the renewal. */
void renewal_stop(struct renewal *renewal);

#endif
