/*
 * leases: handles consumer.take, with which a worker leases the next events of a consumer.
 *
 * On the leader, a reader thread chooses events from a snapshot of the store (consumers/choose.h).
 * All of them belong to one shard, a fixed subset of all orders. The loop then proposes a command
 * that leases these events. If the command is rejected because the shard has changed since the
 * snapshot, the reader thread chooses again.
 *
 * A lease needs no read round (consensus_read_point()). Its snapshot includes all entries that were
 * committed when the request arrived, and its command is proposed in the same term. If another
 * leader had committed anything before that arrival, such as an erasure or a change of rights, the
 * command could not be committed, and the worker would get no events. The log does not confirm an
 * answer that writes nothing. So such a request waits for a round, and then chooses again.
 *
 * A request that waits for events stays on the node to which the worker is connected. So this node
 * notices when the worker disconnects, and an election does not end the wait. The node looks for
 * events in its own store, and asks the leader for a lease only if it finds some. Per consumer, it
 * does this for one worker at a time. So idle workers cause no log entries and no requests.
 * It searches after entries that concern the consumer, and at least every QO_CONSUMER_LOOK_MS.
 *
 * The leader chooses for one request of a consumer at a time, so that two workers do not get the
 * same shard. A request does not keep its turn while it waits for a round or for the log.
 *
 * Thread: loop.
 */
#ifndef SERVER_CONSUMERS_LEASES_H
#define SERVER_CONSUMERS_LEASES_H

#include "node.h"

/* Called at the end of each loop iteration, before entries are proposed. */
void leases_progress(struct node *node);

/* Appends `consumer:bytes8 actor:bytes16` for the workers that are connected to this node and wait
 * for events: for each consumer, up to QO_CONSUMER_WAITING_MAX. */
void leases_put_waiting(struct node *node, struct buf *out);

#endif
