/*
 * answers: answers requests with the results of their commands, once the log entry has been
 * executed. These functions do not release the request; its owner must still do so (request.h).
 *
 * Thread: loop.
 */
#ifndef SERVER_ANSWERS_H
#define SERVER_ANSWERS_H

#include "node.h"
#include "request.h"

/* Answers with the results of a request's commands. */
void answer_decided(struct node *node, struct request *request,
                    const struct command_result *results, uint32_t count);
/* Answers with an error of the engine. */
void answer_failed(struct node *node, struct request *request,
                   const struct engine_failure *failure);

#endif
