/*
 * level_check: decides what happens to a request that is invalid at the cluster level that this
 * node has seen (common/level.h).
 *
 * A node learns the level by executing the log. So the cluster may have a higher level than a node
 * that is new, has restarted, or is behind. Clients treat a rejection as final, so a node rejects a
 * request because of the level only if it is sure. Usually only the leader is.
 *
 * Thread: loop.
 */
#ifndef SERVER_SESSIONS_LEVEL_CHECK_H
#define SERVER_SESSIONS_LEVEL_CHECK_H

#include "node.h"
#include "wire/request.h"

/* Returns whether `refusal`, the result of decoding `message`, may be wrong because the cluster has
 * a higher level than this node has seen. */
bool level_check_is_unsure(struct node *node, struct bytes message,
                           const struct wire_refusal *refusal);

/* Returns true, and fills `wire_out`, if the leader must decide. Otherwise `refusal` is the answer.
 * It is replaced with `unavailable` if no node can decide now. */
bool level_check_needs_leader(struct node *node, struct bytes message, struct wire_refusal *refusal,
                              struct wire_request *wire_out);

#endif
