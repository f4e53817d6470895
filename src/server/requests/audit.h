/*
 * audit: logs requests and their answers. Administrative requests, such as machine.put and
 * member.change, are logged at level `info` on the node to which the client is connected. All other
 * requests are logged at level `debug`, and so is any request that another node has forwarded.
 *
 * Thread: loop.
 */
#ifndef SERVER_REQUESTS_AUDIT_H
#define SERVER_REQUESTS_AUDIT_H

#include <stdbool.h>

#include "common/bytes.h"
#include "node.h"
#include "requests/request.h"

/* Logs a request before it is handled, and keeps its `label`. */
void audit_asked(struct node *node, struct request *request, const struct wire_request *wire);

/* Returns whether audit_answered() would log this request. */
bool audit_wants(const struct request *request);
/* Logs whether a request has succeeded. For an administrative request, also logs the contents of
 * the result. `response` is the complete encoded response message. */
void audit_answered(struct node *node, const struct request *request, struct bytes response);

/* Logs a request that took longer than `slow_request_ms`, with the stage that took longest. */
void audit_duration(struct node *node, struct request *request, int64_t took_us,
                    const char *outcome);

#endif
