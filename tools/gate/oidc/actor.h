/* actor: makes the user of a JWT the actor of all commands on orders in a request.
 * Thread: that of the HTTP request. */
#ifndef GATE_OIDC_ACTOR_H
#define GATE_OIDC_ACTOR_H

#include "http/exchange.h"

/* Sets `actor` in `exchange->given`, or in each of its operations. Returns false if the request
 * names another actor. Does nothing for a request without a JWT. */
bool actor_enforce(struct exchange *exchange);

#endif
