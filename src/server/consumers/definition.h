/*
 * definition: checks the parameters of consumer.put, and converts them to a command for the log.
 *
 * Thread: loop.
 */
#ifndef SERVER_CONSUMERS_DEFINITION_H
#define SERVER_CONSUMERS_DEFINITION_H

#include "apply/consumer.h"
#include "node.h"
#include "requests/request.h"

/* Returns false if it has rejected and released the request. */
bool consumer_put_check(struct node *node, struct request *request,
                        const struct wire_request *wire);

/* Returns the command. It points into `wire` and the node's arena. */
struct consumer_command consumer_put_command(struct node *node, const struct wire_request *wire);

/* Appends a MessagePack list with a sentence for each name that no definition has. Appends nothing
 * if there is no such name. */
void consumer_put_warnings(struct node *node, const struct wire_request *wire, struct buf *out);

#endif
