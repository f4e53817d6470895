/* changes: turns access.put, access.remove and access.set into log commands. Thread: loop. */
#ifndef SERVER_ACCESS_CHANGES_H
#define SERVER_ACCESS_CHANGES_H

#include "node.h"
#include "request.h"
#include "wire/request.h"

/* Proposes the change, or rejects it. Takes ownership of the request. */
void access_write(struct node *node, struct request *request, const struct wire_request *wire);

#endif
