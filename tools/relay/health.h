/*
 * health: serves /metrics, /livez and /readyz with libmicrohttpd, as the gateway does.
 *
 * Limit: RELAY_HTTP_CONNECTIONS_MAX connections; further ones wait. Thread: main; the library's
 * thread answers the requests.
 */
#ifndef RELAY_HEALTH_H
#define RELAY_HEALTH_H

#include "relay.h"

struct MHD_Daemon;

/* `address` is HOST:PORT. Returns NULL after logging the reason. */
struct MHD_Daemon *health_start(struct relay *relay, const char *address);
/* `server` may be NULL. */
void health_stop(struct MHD_Daemon *server);

#endif
