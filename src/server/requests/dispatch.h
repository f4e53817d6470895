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

/* Handles a request that has been waiting for work, as if it had just arrived.
 * Takes ownership of `request`. Borrows `message`, the client's original message. */
void dispatch_again(struct node *node, struct request *request, struct bytes message);

/* Returns the callbacks through which the engine reports on requests. The caller adds `behind`,
 * `flush` and `parcel`. */
struct engine_client dispatch_engine_client(struct node *node);

/* Answers a request that has no `struct request` with an error. */
void dispatch_refuse(struct node *node, const struct arrival *arrival, uint32_t msgid,
                     const struct wire_failure *failure);

#endif
