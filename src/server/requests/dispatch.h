/*
 * dispatch: passes each request to its handler (handler.h), on this node or on the leader, and
 * returns the engine's results to that handler. Thread: loop.
 */
#ifndef SERVER_REQUESTS_DISPATCH_H
#define SERVER_REQUESTS_DISPATCH_H

#include "node.h"
#include "requests/request.h"
#include "sessions/session.h"

/* Handles a request of a session. `arrival` and `wire` are borrowed. */
void dispatch_request(struct node *node, const struct arrival *arrival,
                      const struct wire_request *wire);
/* Handles a request that another member has forwarded because only a leader answers it. Takes
 * ownership of `request`. The request expires at `deadline_us`, but at most QO_TIMEOUT_MS_MAX from
 * now. */
void dispatch_forwarded(struct node *node, struct request *request, int64_t deadline_us,
                        struct bytes message);

/* Handles a request that has been waiting for work, as if it had just arrived.
 * Takes ownership of `request`. Borrows `message`, the client's original message. */
void dispatch_again(struct node *node, struct request *request, struct bytes message);

/* Returns the callbacks through which the engine reports on requests. The caller adds `behind`,
 * `flush` and `parcel`. */
struct engine_client dispatch_engine_client(struct node *node);

/* -- Errors for requests that have no `struct request` ----------------------------------------- */

/* Appends an error directly to the output of the session. */
void dispatch_refuse(struct node *node, const struct arrival *arrival, uint32_t msgid,
                     const struct wire_failure *failure);
/* Like dispatch_refuse(), with the error `overloaded`. Used when QO_REQUESTS_MAX requests are in
 * progress. */
void dispatch_refuse_full(struct node *node, const struct arrival *arrival, uint32_t msgid);

#endif
