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
 * Limit: the messages of the requests that may wait have at most node_reads_bytes_max() bytes
 * together.
 *
 * Thread: loop.
 */
#ifndef SERVER_QUEUES_TAKES_H
#define SERVER_QUEUES_TAKES_H

#include "node.h"

struct takes *takes_open(void);
/* Sends requests to the leader again if orders have entered their states. Called at the end of each
 * loop iteration, before entries are proposed. */
void takes_progress(struct node *node);
/* Retries requests that could not take the orders in their state. */
void takes_tick(struct node *node);

#endif
