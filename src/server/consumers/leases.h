/*
 * leases: handles consumer.take, with which a worker leases the next events of a consumer.
 *
 * On the leader, a reader thread chooses events from a snapshot of the store (consumers/choose.h).
 * All of them belong to one shard, a fixed subset of all orders. The loop then proposes a command
 * that leases these events. If the command is rejected because the shard has changed since the
 * snapshot, the reader thread chooses again.
 *
 * A request that waits for events stays on the node to which the worker is connected. So this node
 * notices when the worker disconnects, and an election does not end the wait. The node looks for
 * events in its own store, and asks the leader for a lease only if it finds some. Per consumer, it
 * does this for one worker at a time. So idle workers cause no log entries and no messages.
 *
 * Thread: loop.
 */
#ifndef SERVER_CONSUMERS_LEASES_H
#define SERVER_CONSUMERS_LEASES_H

#include "node.h"
#include "request.h"

struct leases;

/* `ask_leader` handles a request as if it had just arrived: if this node does not lead, it forwards
 * the request to the leader. It takes ownership of `request` and borrows `message`, the client's
 * message. */
struct leases *leases_open(void (*ask_leader)(struct node *node, struct request *request,
                                              struct bytes message));

/* Called for a new request, before it is handled here or forwarded to the leader. */
void leases_prepare(struct node *node, struct request *request, struct bytes message,
                    const struct wire_request *wire);
/* Handles consumer.take on a leader. Takes ownership of the request. */
void leases_take(struct node *node, struct request *request);

/* Called when the commands that were proposed for a consumer.take have been executed. `result`
 * belongs to the first of them. Answers the request with the lease or the error. If there is
 * neither, queues the request so that events are chosen again. */
void leases_decided(struct node *node, struct request *request,
                    const struct command_result *result);
/* Called with the leader's response to a request that this node has forwarded. Returns true if the
 * response has no events and the worker continues to wait. In this case, the caller must neither
 * answer nor use `request`, which may already have been released. */
bool leases_wait_after_response(struct node *node, struct request *request, struct bytes response);

/* Returns whether this node has requests of consumer.take that are not answered yet. */
bool leases_wait(const struct node *node);
/* Called at the end of each loop iteration, before entries are proposed. */
void leases_progress(struct node *node);
/* Answers the requests that have waited for their whole `wait_ms`. Called on every tick. */
void leases_expire(struct node *node, int64_t now_us);

#endif
