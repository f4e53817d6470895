/*
 * forgets: handles order.forget on the leader. This method erases the personal data in orders and
 * in their events.
 *
 * One request may select many orders, but one log entry erases the data of at most
 * QO_FORGET_EVENTS_MAX events. So the leader spreads the work of a request over several entries,
 * and answers when all orders are done. If it stops leading in between, the client can safely
 * repeat the request.
 *
 * Thread: loop.
 */
#ifndef SERVER_FORGETS_H
#define SERVER_FORGETS_H

#include "node.h"
#include "request.h"

/* The progress of a request. */
struct forgetting;

/* Handles an order.forget. Takes ownership of the request. */
void forgets_order(struct node *node, struct request *request, struct bytes message,
                   const struct wire_request *wire);
/* Called with the results of a request's commands, once their entry was executed. Proposes the
 * commands for the next orders, or answers the request. Returns false if the caller must answer
 * instead, because the method is not order.forget or the first command has failed. If the request
 * selects orders with `match` instead of naming an `id`, an order that no longer exists does not
 * count as a failure. */
bool forgets_decided(struct node *node, struct request *request,
                     const struct command_result *results, uint32_t count);
void forgetting_free(struct forgetting *forgetting);

#endif
