/*
 * audit: logs requests and their answers. Requests that administer the cluster are logged at level
 * `info`, on the node to which the client is connected. All others, and requests that other nodes
 * forwarded, are logged at level `debug`.
 *
 * Thread: loop.
 */
#ifndef SERVER_STATUS_AUDIT_H
#define SERVER_STATUS_AUDIT_H

#include <stdbool.h>

#include "common/bytes.h"
#include "node.h"
#include "request.h"

/* Logs a request before it is handled. */
void audit_asked(struct node *node, const struct request *request, const struct wire_request *wire);

/* Returns whether audit_answered() would log this request. */
bool audit_wants(const struct request *request);
/* Logs the outcome of a request. If the request administers the cluster, also logs its result.
 * `response` is the whole response. */
void audit_answered(struct node *node, const struct request *request, struct bytes response);

#endif
