/*
 * old_leader: forwards requests to a leader that still runs the first release of Quorder, so that
 * clients can use every member during a rolling upgrade. Such a leader does not accept parcels, the
 * messages in which newer members forward requests (engine/forward.h). It expects the protocol of
 * old_peers.h: a connection that begins with peer.hello, and each client's message inside a
 * peer.forward.
 *
 * This module is used only below cluster level 4 (include/PROTOCOL.md, "Level"), and only until a
 * leader has offered to accept parcels. The node keeps one connection, to the current leader. If
 * that connection ends or another member becomes the leader, the requests that were already sent
 * may or may not have been executed. Such a write fails with `unknown_outcome`, and such a read
 * with `unavailable`.
 *
 * The old protocol expects the deadline of a forwarded request as a time on the leader's monotonic
 * clock. The answer to peer.hello contains a reading of that clock. This node assumes that the
 * answer took no time to arrive. It thus underestimates the leader's clock, which can make a
 * deadline earlier, but never later. Requests wait until the first peer.hello has been answered.
 *
 * Limits: at most QO_FORWARDS_MAX requests are in flight, and at most QO_LINK_PARCELS_BYTES_MAX
 * bytes wait to be written to the socket. Above these limits, requests get `overloaded`. After a
 * connection has failed, the node waits QO_OLD_LEADER_RETRY_MS before it connects again. A
 * connection that is not ready after QO_OLD_LEADER_SILENCE_MS is closed.
 *
 * This module can be removed together with old_peers.h. Thread: loop.
 */
#ifndef SERVER_REQUESTS_OLD_LEADER_H
#define SERVER_REQUESTS_OLD_LEADER_H

#include "node.h"
#include "requests/request.h"

/* Returns whether requests must be forwarded with old_leader_forward(), not by the engine. */
bool old_leader_is_needed(const struct node *node);
/* Takes ownership of the request. `message` is the client's original message, which is copied. */
void old_leader_forward(struct node *node, struct request *request, struct bytes message);
/* Sends the requests that old_leader_forward() has queued. */
void old_leader_flush(struct node *node);
/* Releases expired requests, and closes the connection if another member has become the leader, or
 * if the leader does not answer. Called on every tick. */
void old_leader_tick(struct node *node, int64_t now_us);

#endif
