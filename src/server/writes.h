/*
 * writes: turns write requests into commands for the log. Thread: loop.
 */
#ifndef SERVER_WRITES_H
#define SERVER_WRITES_H

#include "node.h"
#include "request.h"

/* Proposes the commands of a request in one entry. Takes ownership of the request, but not of the
 * commands. If the commands are too large, rejects the request. */
void write_commands(struct node *node, struct request *request, const struct command *commands,
                    uint32_t count);

/* Handles these methods on a leader: order.create, order.transition, order.batch, order.amend,
 * resource.put, cluster.upgrade, access.put, access.remove, access.set, keep.hold and keep.release.
 * Takes ownership of the request. */
void write_request(struct node *node, struct request *request, const struct wire_request *wire);

#endif
