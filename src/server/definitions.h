/*
 * definitions: handles machine.put on the leader. A reader thread checks and compiles the
 * definition. The leader then proposes it. Whether the cluster accepts the definition is decided
 * when its log entry is executed. Thread: loop.
 */
#ifndef SERVER_DEFINITIONS_H
#define SERVER_DEFINITIONS_H

#include "node.h"
#include "request.h"

/* Takes ownership of `request`. */
void definitions_put(struct node *node, struct request *request, const struct wire_request *wire);

#endif
