/*
 * tunnel: decrypts an HTTPS connection for libmicrohttpd, which serves it as plain HTTP on one end
 * of a socket pair. The gateway therefore owns every TLS session, and a stream can keep its
 * session when it leaves the library (src/decisions/0030-public-gateway.md).
 *
 * A tunnel holds at most one TLS record in each direction. It ends when the library closes its end,
 * so the library's timeout also limits the handshake.
 *
 * Thread: the loop of the connection.
 */
#ifndef GATE_NET_TUNNEL_H
#define GATE_NET_TUNNEL_H

#include "channel.h"

/* Begins the handshake on the socket `client`. `pair` is a non-blocking socket pair. Takes
 * ownership of `client` and `pair[0]`; the caller passes `pair[1]` to the library. */
void tunnel_open(int client, const int pair[2]);

/* Ends the tunnel whose other end is `library_fd`, and returns its channel, which is closed if the
 * client has left. `*unsent_out` receives the library's output that the client has not been sent.
 */
struct channel tunnel_detach(int library_fd, struct backlog *unsent_out);

#endif
