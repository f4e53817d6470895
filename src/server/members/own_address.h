/*
 * own_address: the address on which this node listens if the setting `listen` is not given.
 *
 * `quorderctl member move` changes the address permanently. The new address is in an entry of the
 * log, which a node may not have executed yet when it starts to listen. So the node reads its
 * address from the file `members` in its directory. When the node executes the move, it updates
 * this file before any client can learn of the execution.
 *
 * Thread: loop.
 */
#ifndef SERVER_MEMBERS_OWN_ADDRESS_H
#define SERVER_MEMBERS_OWN_ADDRESS_H

#include "node.h"

/* Returns host:port. The string is never freed. */
const char *own_address_find(const struct node *node);

#endif
