/*
 * node: manages the connection to one node. Connects, sends `hello`, writes requests, reads
 * answers, and reconnects.
 *
 * This module does not depend on the code for calls and feeds. Instead, the sender of a request
 * passes callbacks that receive the answer (struct sender in cluster.h). Thread: I/O.
 */
#ifndef CLIENT_NODES_NODE_H
#define CLIENT_NODES_NODE_H

#include "nodes/cluster.h"
#include "requests/prepared.h"

/* Reason to close a connection: the node has sent an invalid message. */
extern const char node_malformed[];

/* Whether the connection can take another call. */
bool node_has_room(const struct node *node);
/* Appends a request to the connection's output and returns its msgid. The state of the node must be
 * NODE_GREETING or NODE_READY. `named` has the parameters of a request that was made by
 * qo_request_new(). For other requests, it is NULL or has no method. */
uint32_t node_send(struct node *node, struct wire_request *request, const struct named *named,
                   const struct sender *sender, void *context, int64_t deadline_us);
/* Sends a request that has no answer. */
void node_notify(struct node *node, struct wire_request *request);
/* Makes the client ignore the answer to a request. Returns whether the whole request has been sent.
 * If so, the node may still execute it. */
bool node_abandon(struct node *node, uint32_t msgid);
/* Closes the connection with a reset, so that the node drops what it has not read yet, and reports
 * the loss to all senders and subscriptions. */
void node_lose(struct node *node, const char *why, enum qo_code code);
/* Closes the connection permanently, without notifying senders or subscriptions. */
void node_close(struct node *node);

/* -- The loop ---------------------------------------------------------------------------------- */

/* Does the work that is due: connects, requests the leader's address from the node, or closes a
 * connection that does not respond. */
void node_timers(struct node *node);
/* Returns the monotonic time at which node_timers() must be called next. */
int64_t node_timer_us(const struct node *node);
/* Returns the events to wait for in poll(), or 0 if there are none. */
short node_events(const struct node *node);
/* Handles events that poll() has returned for the socket. */
void node_ready(struct node *node, short events);
/* Writes as much of the pending output as the socket accepts. */
void node_flush(struct node *node);

#endif
