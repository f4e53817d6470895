/*
 * keepalive: sends HTTP requests to a gateway on 127.0.0.1, one at a time on each connection.
 *
 * Any error ends the process with a message. Thread: main.
 */
#ifndef TESTS_GATE_KEEPALIVE_H
#define TESTS_GATE_KEEPALIVE_H

#include <stdint.h>

enum { KEEPALIVE_CONNECTIONS_MAX = 1024, KEEPALIVE_REQUEST_SIZE = 2048 };

struct keepalive;

/* Writes request `number` of a run for a connection. Returns its size, like snprintf(). */
typedef int (*keepalive_fn)(void *context, uint32_t connection, uint64_t number,
                            char out[KEEPALIVE_REQUEST_SIZE]);

struct keepalive *keepalive_open(const char *port, uint32_t count);
/* Sends requests for `seconds`, and returns their number. Each response must have `status`. */
uint64_t keepalive_run(struct keepalive *load, int64_t seconds, const char *status,
                       keepalive_fn format, void *context);
void keepalive_close(struct keepalive *load);

#endif
