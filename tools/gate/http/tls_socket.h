/*
 * tls_socket: reads and writes the socket of an HTTPS connection for GnuTLS, to work around two
 * bugs in the epoll mode of libmicrohttpd 0.9.75:
 *
 * - It repeats an unfinished handshake without a pause, so one slow client uses a whole processor.
 * - If GnuTLS takes only a part of a WebSocket's data, it assumes that the socket is full. It then
 *   waits for an event of epoll that never comes.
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
