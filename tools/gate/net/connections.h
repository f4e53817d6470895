/*
 * connections: limits the connections that wait for their clients, and closes the idle ones of a
 * gateway that stops (src/decisions/0030-public-gateway.md).
 *
 * Above the soft limit, responses end their connections, so no request is lost. Connections that
 * have been kept before stay until halfway to the hard limit, so newcomers rarely displace a busy
 * pool. The hard limit is a quarter above the soft one, unless the process has too few files.
 *
 * At the hard limit, a new client waits in the listen backlog. If slow connections take a sixteenth
 * of the soft limit, it *evicts* the oldest one in the most common state, or an even older new or
 * idle one. The request of that connection may be on its way.
 *
 * A connection is evicted by shutting its socket down, which any thread can do. Its own loop then
 * sees the end of the socket, and frees it.
 *
 * Thread: the loop of the connection, except where noted.
 */
#ifndef GATE_NET_CONNECTIONS_H
#define GATE_NET_CONNECTIONS_H

#include <microhttpd.h>
#include <stdbool.h>
#include <stdint.h>

struct connection;

enum connection_state {
    CONNECTION_NEW,          /* Until the head of the first request is complete. */
    CONNECTION_IDLE,         /* From a response until the next head is complete. */
    CONNECTION_TRANSFERRING, /* Receives a body, or sends a response. */
    /* The following states do not count for the limit. */
    CONNECTION_SERVING,  /* The client waits for the gateway, as in a long poll. */
    CONNECTION_DETACHED, /* A stream has taken the socket. */
    CONNECTION_EVICTED,
    CONNECTION_STATES
};

struct connection_limits {
    uint32_t soft, hard;
};

struct connection_closures {
    uint64_t responses, evictions;
};

/* `fd` must stay open until connections_remove(). */
struct connection *connections_add(int fd, enum connection_state state);
/* Returns the last state. */
enum connection_state connections_remove(struct connection *connection);

/* Returns false, and changes nothing, if the connection has been evicted. */
bool connections_set_state(struct connection *connection, enum connection_state state);

/* Reports whether the response that the connection is about to send must end it, and counts that.
 * The state must be CONNECTION_TRANSFERRING, unless it has been evicted. */
bool connections_shed(struct connection *connection, struct connection_limits limits);

/* Reports whether another connection fits below the hard limit, or can replace one. Thread: any. */
bool connections_can_accept(struct connection_limits limits, int64_t now_us);
/* Makes room for another connection. Returns true if it has evicted any. Thread: any. */
bool connections_evict(struct connection_limits limits, int64_t now_us);
/* Returns how many connections the limits have ended. Thread: any. */
struct connection_closures connections_count_closures(void);

/* Closes the idle connections, and those that become idle later. A proxy could otherwise send a
 * request there when the clients of the cluster are already closed. Thread: main. */
void connections_close_idle(void);

static inline struct connection *
connection_of(struct MHD_Connection *handle)
{
    return MHD_get_connection_info(handle, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

#endif
