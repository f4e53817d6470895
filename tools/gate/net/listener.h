/*
 * listener: accepts connections for one loop and passes them to its daemon of libmicrohttpd, with
 * HTTPS through a tunnel (tunnel.h). At the gateway's limit, it closes new connections at once.
 * It also applies the lower limits of idle and slow connections (connections.h).
 *
 * Linux always assigns the lowest free descriptor. So the number of a new descriptor shows whether
 * the process is near its limit of open files, whatever it uses the other descriptors for.
 *
 * Thread: see each function.
 */
#ifndef GATE_NET_LISTENER_H
#define GATE_NET_LISTENER_H

#include "gate.h"
#include "loop.h"

/* Raises the limit of open files as far as possible, and sets `gate->idle_limits` from the value of
 * --idle-connections, which is 0 by default. Returns false after printing the reason.
 * Thread: main. */
bool listener_set_limits(struct gate *gate, uint32_t idle_connections);
/* Returns a socket that listens on `gate->listen`, or -1 after printing the reason.
 * Thread: main. */
int listener_open_socket(const struct gate *gate);

/* Accepts connections on `loop`, and takes ownership of the socket `fd`. Thread: main. */
struct listener *listener_start(const struct gate *gate, struct loop *loop, int fd);
/* Closes the socket and frees the listener, both on its loop. Thread: main. */
void listener_stop(struct listener *listener);

/* Reports whether a connection may keep the new descriptor `fd`, which is -1 if the process had
 * none left. If not, logs the limit. Thread: any. */
bool listener_admits(const struct gate *gate, int fd);
/* Like connections_shed(), and logs the limit. Thread: the loop of the connection. */
bool listener_sheds(const struct gate *gate, struct connection *connection);
/* Tries to accept clients again, because a connection no longer counts. Thread: its loop. */
void listener_resume(void);

/* Return the number of open files from which on connections are rejected, and the number that the
 * process has. Counting takes time in proportion to that number. Thread: any. */
int64_t listener_files_max(void);
int64_t listener_count_files(void);

#endif
