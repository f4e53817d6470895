/*
 * transfer: handles leader.transfer on the leader. Thread: loop.
 */
#ifndef SERVER_MEMBERS_TRANSFER_H
#define SERVER_MEMBERS_TRANSFER_H

#include "node.h"
#include "request.h"

/* Takes ownership of the request, and answers it once another member leads or the transfer has
 * failed. */
void transfer_lead(struct node *node, struct request *request, const struct wire_request *wire);

#endif
