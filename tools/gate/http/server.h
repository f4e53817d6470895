/* server: the HTTP server. It reads requests and calls the handler of each request's route. Thread:
 * main. */
#ifndef GATE_HTTP_SERVER_H
#define GATE_HTTP_SERVER_H

#include "gate.h"

struct MHD_Daemon;

/* Listens on gate->listen with `threads` threads. On failure, prints the reason and returns
 * NULL. */
struct MHD_Daemon *server_start(struct gate *gate, uint32_t threads);

/* Stops accepting connections; open ones continue. */
void server_stop_listening(struct MHD_Daemon *daemon);

/* Closes all connections. The caller must first resume every connection that was suspended with
 * MHD_suspend_connection(). */
void server_stop(struct MHD_Daemon *daemon);

#endif
