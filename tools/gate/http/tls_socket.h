/*
 * tls_socket: reads the socket of an HTTPS connection for GnuTLS, and suspends the connection while
 * its handshake waits for the client. In epoll mode, libmicrohttpd 0.9.75 repeats an unfinished
 * handshake without a pause, so one slow client would use a whole processor.
 *
 * Thread: the loop of the connection.
 */
#ifndef GATE_HTTP_TLS_SOCKET_H
#define GATE_HTTP_TLS_SOCKET_H

#include <microhttpd.h>

#include "gate.h"

struct tls_socket;

/* Call it before the handshake. Release the result with mem_free() when the connection ends. */
struct tls_socket *tls_socket_new(const struct gate *gate, struct MHD_Connection *connection);

#endif
