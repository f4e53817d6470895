/*
 * real_node: the real request handling of src/server on a simulated member. It runs dispatch,
 * forwarding, waiting and the handlers of takes, leases and feeds. This module takes the place of
 * src/server/loop.c and of the reader threads, and connections.h takes that of the sessions.
 *
 * The node shares its member's engine with the simulator's own server (server.h).
 * Thread: the simulator has only one. Called inside member_run().
 */
#ifndef SIMULATION_NODE_REAL_NODE_H
#define SIMULATION_NODE_REAL_NODE_H

#include <stdbool.h>

#include "engine/engine.h"

struct node;

/* Sets `memory_bytes` for the nodes that are opened from now on. */
void real_node_set_memory(uint64_t bytes);
/* Opens the node for a new life of the running member. */
struct node *real_node_open(struct engine *engine, struct consensus *consensus,
                            struct store *store);
/* Returns the node of a member that is up. */
struct node *real_node_of(unsigned id);
/* Returns the callbacks for the engine's reports on the node's requests. */
struct engine_client real_node_client(struct node *node);
/* Returns whether the request belongs to the node. */
bool real_node_owns(const struct node *node, const struct engine_request *request);

/* Does the work at the end of an iteration of the event loop, including the engine's. */
void real_node_turn(struct node *node);
/* Called after engine_tick(). */
void real_node_tick(struct node *node);

/* Checks that the node has no request, read job, wait queue or subscription left. */
void real_node_expect_idle(struct node *node);

#endif
