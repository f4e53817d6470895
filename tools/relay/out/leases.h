/*
 * leases: the leases that the worker holds, and the time until which it may publish their events.
 *
 * The main thread renews them, because a broker can block the worker for any time, and an expired
 * lease can count as a failure of its event. While the worker publishes, relay_is_overdue() becomes
 * true if a lease has ended, if the cluster has not confirmed it recently, or if its events are
 * older than RELAY_EVENT_AGE_MS.
 *
 * Thread: the worker, unless a function names another.
 */
#ifndef RELAY_LEASES_H
#define RELAY_LEASES_H

#include "relay.h"

/* Thread: main. Free the leases after the client is closed. */
struct leases *leases_new(void);
void leases_free(struct leases *leases);

/* `slot` is below RELAY_LEASES_MAX. `sent_us` is the time of the request that got the lease. */
void leases_add(struct relay *relay, size_t slot, const char *id, int64_t sent_us,
                int64_t lease_ms);
void leases_remove(struct relay *relay, size_t slot);

/* `socket` is shut down when the relay is overdue, which ends a blocked write. It may be -1. */
void leases_begin_publishing(struct relay *relay, int socket);
/* Starts the time after which the log reports that the broker does not answer. */
void leases_begin_wave(struct relay *relay);
/* Returns false if the relay is overdue. The caller must then close its connection. */
bool leases_end_publishing(struct relay *relay);

/* Renews the leases that are due, and watches the worker. Does not block. Thread: main. */
void leases_supervise(struct relay *relay);
/* Ends all leases with no event done, for a worker that does not stop. Thread: main. */
void leases_abandon(struct relay *relay);

/* Returns a request of `method` for one lease. */
struct qo_request *lease_request(const struct relay *relay, const char *method, const char *id);

#endif
