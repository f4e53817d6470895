/*
 * methods: passes each request to the part of the node that answers it. Thread: loop.
 */
#ifndef SERVER_METHODS_H
#define SERVER_METHODS_H

#include "node.h"
#include "request.h"
#include "sessions/session.h"

/* Handles a request of a session. `wire` and `arrival->message` only need to be valid during the
 * call, even if the request is answered later. */
void method_dispatch(struct node *node, const struct arrival *arrival,
                     const struct wire_request *wire);
/* Handles a request that another member has forwarded because only a leader answers it. Takes
 * ownership of `request`. The request expires at `deadline_us`, but at most QO_TIMEOUT_MS_MAX from
 * now. */
void method_dispatch_forwarded(struct node *node, struct request *request, int64_t deadline_us,
                               struct bytes message);

/* Handles an order.take or consumer.take that has been waiting for work, as if it had just arrived.
 * Takes ownership of `request`. Borrows `message`, the client's original message. */
void method_repeat(struct node *node, struct request *request, struct bytes message);

/* -- Errors for requests that have no `struct request` ----------------------------------------- */

/* Appends an error directly to the output of the session. */
void method_refuse(struct node *node, const struct arrival *arrival, uint32_t msgid,
                   const struct wire_failure *failure);
/* Like method_refuse(), with the error `overloaded`. Used when QO_REQUESTS_MAX requests are in
 * progress. */
void method_refuse_full(struct node *node, const struct arrival *arrival, uint32_t msgid);

#endif
