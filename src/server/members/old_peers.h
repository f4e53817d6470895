/*
 * old_peers: answers followers that still run the first release of Quorder. They forward the
 * requests of their clients over separate connections: first a peer.hello, then each client's
 * message inside a peer.forward. The answer to peer.hello contains this node's monotonic clock,
 * because the followers express deadlines as times on that clock. The response to a peer.forward
 * contains the response to the client (request.c).
 *
 * A cluster has such members only below level 4 (include/PROTOCOL.md, "Level"). At that level,
 * sessions_expire() ends their sessions. The protocol does not authenticate members, so a forwarded
 * request never has a principal.
 *
 * This file can be removed once upgrades directly from the first release are no longer supported.
 * Thread: loop.
 */
#ifndef SERVER_MEMBERS_OLD_PEERS_H
#define SERVER_MEMBERS_OLD_PEERS_H

#include "node.h"

/* Returns whether this request shows that its session belongs to a follower of the first
 * release. */
bool old_peer_greets(const struct node *node, const struct wire_request *wire);

#endif
