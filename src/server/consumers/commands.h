/*
 * commands: handles the methods that change a consumer by proposing a command to the log. The
 * exception is consumer.take, which leases.h handles.
 *
 * Thread: loop.
 */
#ifndef SERVER_CONSUMERS_COMMANDS_H
#define SERVER_CONSUMERS_COMMANDS_H

#include "node.h"
#include "requests/request.h"

/* Proposes commands that change a consumer. `wire` is the client's request. `wire->trace` is copied
 * to all commands. If the request is a consumer.done that includes operations on orders, the
 * operations are added to the first command. `wire` is NULL for consumer.take, whose commands have
 * neither a trace nor operations. */
void consumer_write(struct node *node, struct request *request,
                    const struct consumer_command *commands, uint32_t count,
                    const struct wire_request *wire);

#endif
