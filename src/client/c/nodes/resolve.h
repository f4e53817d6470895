/*
 * resolve: looks up host names without blocking the I/O thread.
 *
 * getaddrinfo() cannot be cancelled, and blocks for many seconds if a name server does not respond.
 * Therefore each name gets its own thread: no lookup waits for another, and closing a client
 * does not wait for its lookups. Thread: I/O.
 */
#ifndef CLIENT_NODES_RESOLVE_H
#define CLIENT_NODES_RESOLVE_H

#include "nodes/cluster.h"

/* If the host is a numeric address, stores it in `node->sockets` and returns true. Otherwise starts
 * a lookup and returns false; the lookup wakes the I/O thread when it has finished. If no lookup
 * can be started, returns true without an address in `node->sockets`. */
bool resolve_start(struct node *node, const char *host, const char *port);
/* Returns true if the lookup has ended, with the result in `node->sockets`. */
bool resolve_ended(struct node *node);
/* After a failed attempt, reorders `node->sockets` so that the next address in sorted order is
 * first. Otherwise an address that accepts connections but hangs would hide the others. */
void resolve_take_turns(struct node *node);
/* Abandons the node's lookup, if there is one. If the lookup's thread is still running, that thread
 * frees the lookup when it ends. */
void resolve_abandon(struct node *node);

#endif
