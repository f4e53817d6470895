/*
 * closed: decides which requests a cluster serves after a restore or a recovery, until
 * cluster.open.
 *
 * Its state may have revoked tokens and erased values, so it trusts only the cluster's secret. Each
 * node that a request reaches checks it, because a new member forwards requests before it has the
 * state.
 *
 * Thread: loop.
 */
#ifndef SERVER_REQUESTS_CLOSED_H
#define SERVER_REQUESTS_CLOSED_H

#include "node.h"
#include "requests/request.h"

static inline bool
node_is_closed(const struct node *node)
{
    return node->view->closure.term != 0;
}

/* Returns false if it has rejected and released the request. */
bool closed_admits(struct node *node, struct request *request);

#endif
