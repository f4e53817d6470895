/* writes: proposes the commands of a request on the leader. Thread: loop. */
#ifndef SERVER_REQUESTS_WRITES_H
#define SERVER_REQUESTS_WRITES_H

#include "apply/hazards.h"
#include "node.h"
#include "render/render.h"
#include "requests/request.h"

/* Proposes the commands in one entry, and takes ownership of the request. Its handler receives the
 * results. */
void write_commands(struct node *node, struct request *request, const struct command *commands,
                    uint32_t count);
/* Answers with the refusal in `result`. `operation` is as in render_failure(). Does not release the
 * request. */
void write_refused(struct node *node, struct request *request, const struct command_result *result,
                   int operation);
/* Returns those of the hazards `kinds` that must prevent a command, one bit for each. */
uint32_t write_refused_hazards(const struct node *node, uint32_t kinds,
                               const struct wire_names *accept);
/* Converts an operation, which borrows from `wire`. */
struct operation write_operation(const struct node *node, const struct wire_operation *wire);
/* Sets the operations of `command` and the digest of their content. They borrow from `wire`, and
 * from the node's arena. */
void write_operations_into(struct node *node, struct command *command,
                           const struct wire_request *wire);
/* A `put_result` (handler.h) for the methods whose result has only the key `changed`. */
void write_put_changed(struct buf *out, const struct command_result *result);

#endif
