/*
 * takes: handles order.take, with which a worker takes orders from a state by sending them an
 * event. If there are no orders to take, the request can wait for some.
 *
 * A request waits on the node that its worker is connected to. So this node notices when the worker
 * disconnects, and an election does not end the wait. The node first sends the request to the
 * leader. If a linearizable read shows that the state has no orders, the leader proposes nothing,
 * so idle workers cause no log entries.
 *
 * For each order that enters the state, the node sends one waiting request to the leader again. If
 * the new orders do not suit a request, because they reject its event or do not have the attributes
 * that it asks for, the request continues to wait, and the next waiting request is sent.
 *
 * Orders that no waiting worker could take remain in the state. For these orders, the node checks
 * every QO_TAKE_RETRY_MS whether the cluster has a new event or a resource has a new capacity.
 * Either change may have freed a resource that the orders need, so the node then sends some waiting
 * requests again. If a condition in the machine's definition depends on the current time, the node
 * sends them even without such a change.
 *
 * Limit: see take_queue.h.
 *
 * Thread: loop.
 */
#ifndef SERVER_READS_TAKES_H
#define SERVER_READS_TAKES_H

#include "node.h"
#include "request.h"

struct takes;

/* The callback `ask_leader` must handle a request as if it had just arrived: execute it if this
 * node leads, and otherwise forward it to the leader. It takes ownership of the request; the
 * client's message is borrowed. */
struct takes *takes_open(void (*ask_leader)(struct node *node, struct request *request,
                                            struct bytes message));

/* Called before a request goes to the leader for the first time. If the worker is willing to wait
 * (`wait_ms`), stores the message so that it can be sent again. If the stored messages have reached
 * their limit (take_queue.h), rejects and releases the request and returns false. */
bool takes_prepare(struct node *node, struct request *request, struct bytes message,
                   const struct wire_request *wire);
/* Handles order.take on a leader. Takes ownership of the request. */
void takes_order(struct node *node, struct request *request, const struct wire_request *wire);

/* Called when the outcome of an order.take is known: takes_wait_after() with the result of its log
 * entry, takes_wait_after_response() with the leader's response. Both return true if there was
 * nothing to take and the worker continues to wait. Then a copy of the request waits, and `request`
 * itself can be released, but must not be answered. */
bool takes_wait_after(struct node *node, struct request *request,
                      const struct command_result *result);
bool takes_wait_after_response(struct node *node, struct request *request, struct bytes response);

/* Returns whether any request waits. */
bool takes_wait(const struct node *node);
/* Sends requests to the leader again if orders have entered their states. Called at the end of each
 * loop iteration, before entries are proposed. */
void takes_progress(struct node *node);
/* Answers the requests whose waiting time is over, and retries requests that could not take the
 * orders in their state. Called on every tick. */
void takes_expire(struct node *node, int64_t now_us);

#endif
