/*
 * connections: closes the idle HTTP connections of a gateway that stops. A proxy could otherwise
 * send a request there when the clients of the cluster are already closed.
 *
 * Thread: the one that may call libmicrohttpd for the connection, except where noted.
 */
#ifndef GATE_NET_CONNECTIONS_H
#define GATE_NET_CONNECTIONS_H

#include <microhttpd.h>
#include <stdbool.h>

struct connection;

/* The result must become the socket context of `handle`. A new connection is not idle, because its
 * first request is probably on its way. */
struct connection *connections_add(struct MHD_Connection *handle);
/* Also shuts the socket down, unless a stream has taken it with connections_detach(). */
void connections_remove(struct connection *connection);
void connections_detach(struct MHD_Connection *handle);

/* A connection is idle between two requests. */
void connections_set_idle(struct MHD_Connection *handle, bool is_idle);

/* Also closes those that become idle later. Thread: main. */
void connections_close_idle(void);

#endif
