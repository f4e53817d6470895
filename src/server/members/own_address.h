/*
 * own_address: the address on which this node listens if no other is configured.
 *
 * `quorderctl member move` changes the address permanently. The new address is in an entry of the
 * log, which a node may not have executed yet when it starts to listen. So the node reads its
 * address from the file `members` in its directory. This file is written before any client learns
 * that this node has executed the move.
 *
 * Thread: loop.
 */
#ifndef SERVER_MEMBERS_OWN_ADDRESS_H
#define SERVER_MEMBERS_OWN_ADDRESS_H

#include "node.h"

/* Returns host:port. The string is never freed. */
const char *own_address_find(const struct node *node);

#endif
