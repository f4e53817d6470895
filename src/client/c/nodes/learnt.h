/*
 * learnt: the addresses that the guide (client/guide.h) shares with all clients of its process.
 *
 * Thread: the I/O thread of any client.
 */
#ifndef CLIENT_NODES_LEARNT_H
#define CLIENT_NODES_LEARNT_H

#include "nodes/cluster.h"

/* If the client is the guide, records its addresses after an accepted answer to hello. */
void learnt_publish(const struct cluster *cluster);
/* If the client has no connection, adds the guide's addresses to its nodes. */
void learnt_adopt(struct cluster *cluster);
/* Reports whether the client may send calls to a node: see guide_require_epoch(). */
bool learnt_admits(const struct node *node);

#endif
