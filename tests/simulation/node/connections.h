/*
 * connections: simulated connections between users (users/user.h) and real nodes (real_node.h).
 * This module implements the functions of src/server/sessions/session.h that the handlers call.
 *
 * Messages are MessagePack, and arrive in sequence after a random delay. A connection has at most
 * one pending request. The module checks that the node answers it exactly once, and soon after its
 * deadline at the latest. Thread: the simulator has only one. Memory: connections are never freed.
 */
#ifndef SIMULATION_NODE_CONNECTIONS_H
#define SIMULATION_NODE_CONNECTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

struct connection;
struct node;

/* -- The user's side --------------------------------------------------------------------------- */

/* Connects to a member that is up. `receive` is called for each message of the node. */
struct connection *connection_open(unsigned member,
                                   void (*receive)(void *context, struct bytes message),
                                   void *context);
void connection_send(struct connection *connection, struct bytes message);
/* Ends the connection with a reset, or else by shutting down the sending side. In both cases the
 * user receives no more messages. */
void connection_close(struct connection *connection, bool reset);
/* Makes the node see a backlog of unsent output for this time. */
void connection_congest(struct connection *connection, int64_t for_us);
/* Returns whether the member has crashed since the connection was opened. */
bool connection_is_broken(const struct connection *connection);

/* -- The node's side, inside member_run() ------------------------------------------------------ */

struct sessions *connections_open(void);
/* Sends the output of this loop iteration. */
void connections_flush(struct node *node);
/* Checks that no answer is overdue. */
void connections_tick(struct node *node);

#endif
