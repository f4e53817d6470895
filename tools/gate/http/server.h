/* server: the HTTP server. It reads requests and calls the handler of each request's route. Thread:
 * main. */
#ifndef GATE_HTTP_SERVER_H
#define GATE_HTTP_SERVER_H

#include "gate.h"

/* Listens on gate->listen with `threads` loops. On failure, prints the reason and returns false. */
bool server_start(struct gate *gate, uint32_t threads);

/* Stops accepting connections; open ones continue. */
void server_stop_listening(struct gate *gate);

/* Closes all connections. The caller must first resume every suspended exchange. */
void server_stop(struct gate *gate);

#endif
