/*
 * leases: the leases that the worker holds. The main thread renews them, because a broker can block
 * the worker for any time, and an expired lease can count as a failure of its event.
 *
 * Thread: any.
 */
#ifndef RELAY_LEASES_H
#define RELAY_LEASES_H

#include "relay.h"

struct leases *leases_new(void);
void leases_free(struct leases *leases);

void leases_set_length(struct leases *leases, int64_t lease_ms);
/* `slot` is below RELAY_LEASES_MAX. An empty `id` clears the slot. */
void leases_set(struct leases *leases, size_t slot, const char *id);

/* Renews the leases that are due. Does not wait for the results. */
void leases_renew(struct relay *relay);
/* Ends all leases with no event done, for a worker that does not stop. */
void leases_abandon(struct relay *relay);

/* Returns a request of `method` for one lease. */
struct qo_request *lease_request(const struct relay *relay, const char *method, const char *id);

#endif
