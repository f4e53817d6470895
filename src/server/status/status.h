/*
 * status: the methods with which a node describes itself, whether it leads or not. Thread: loop.
 */
#ifndef SERVER_STATUS_STATUS_H
#define SERVER_STATUS_STATUS_H

#include "node.h"
#include "request.h"

/* These two functions answer at once and do not release the request. */
void status_hello(struct node *node, struct request *request, const struct wire_request *wire);
void status_ping(struct node *node, struct request *request);
/* Handles cluster.status. Takes ownership of the request. */
void status_cluster(struct node *node, struct request *request);

#endif
