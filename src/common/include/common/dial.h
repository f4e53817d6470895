/*
 * dial: creates sockets for outgoing connections, such that their local port stays available to
 * servers.
 *
 * The kernel gives each outgoing connection a local port. While a node on this host is stopped,
 * the kernel may choose the port on which the node usually listens. With an ordinary socket, that
 * connection would block the port, and the node could not start again. Thread: any.
 */
#ifndef COMMON_DIAL_H
#define COMMON_DIAL_H

#include <stdbool.h>

/* Returns a non-blocking TCP socket with close-on-exec set. On failure, returns -1 and sets errno.
 * Other programs can listen on its local port, even during TIME_WAIT. */
int dial_socket(int family);

/* Returns whether a socket is connected to itself. This happens if no program listens on the port
 * that it dials, and the kernel chooses the same port as its local one. If so, also sets an option
 * of the socket, so that closing it frees the port at once. */
bool dial_met_itself(int fd);

#endif
