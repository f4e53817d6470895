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

/* The `warnings` of consumer.put and consumer.reset. The owner frees `sentences`. */
struct consumer_warnings {
    struct buf sentences; /* MessagePack strings. */
    uint32_t count;
};

/* Adds a sentence for each name that no definition has. */
void consumer_put_warnings(struct node *node, const struct wire_request *wire,
                           struct consumer_warnings *out);
/* Adds a sentence if the consumer misses events that retention has removed. */
void consumer_position_warnings(const struct consumer_result *result,
                                struct consumer_warnings *warnings);
/* Returns the MessagePack list, in `out`. Returns no bytes if there is no warning. */
struct bytes consumer_warnings_encode(const struct consumer_warnings *warnings, struct buf *out);

#endif
