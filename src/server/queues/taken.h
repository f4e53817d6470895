/* taken: the response to order.take. Thread: loop. */
#ifndef SERVER_QUEUES_TAKEN_H
#define SERVER_QUEUES_TAKEN_H

#include "node.h"
#include "requests/request.h"

/* Answers with the orders of `result`, which may have none. Does not release the request. */
void taken_answer(struct node *node, struct request *request, const struct command_result *result);

#endif
