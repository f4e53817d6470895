/*
 * health: the HTTP pages of a node: /livez, /readyz and /metrics. Thread: loop.
 */
#ifndef SERVER_STATUS_HEALTH_H
#define SERVER_STATUS_HEALTH_H

#include "node.h"
#include "sessions/http.h"

/* Returns the reason why this node cannot answer a write or a linearizable read now, either itself
 * or through the leader. Returns NULL if it can. The argument `ready` is true if this node leads
 * and accepts writes. `caught_up` is true if it has caught up with a leader at least once since it
 * started. */
const char *health_find_fault(const struct consensus_status *status, uint32_t node_id,
                              uint64_t applied_index, bool ready, bool caught_up);

/* Reports whether a node knows a leader and has executed the committed log, except for at most
 * QO_READY_BEHIND_ENTRIES entries. */
bool health_has_caught_up(const struct consensus_status *status, uint64_t applied_index);

/* Adds a tick to `stall` if a leader is known, this node's log has uncommitted entries, and nothing
 * was committed since the last tick. Otherwise resets it. Unlike a clock, ticks omit the time for
 * which this process was suspended, and so could not learn of commits. */
void health_measure_stall(struct commit_stall *stall, const struct consensus_status *status);

/* Updates `node->caught_up` and `node->commit_stall`. Called every QO_TICK_MS. */
void health_tick(struct node *node);

/* Returns the reason why /readyz fails, or NULL if the node is ready. */
const char *health_node_fault(const struct node *node, const struct consensus_status *status);

http_page health_page;

#endif
