/* See tunnel.h. Thread: the loop of the connection. */
#include "tunnel.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <search.h>
#include <sys/socket.h>

#include "common/clock.h"
#include "connections.h"
#include "gate_limits.h"
#include "https.h"
#include "loop.h"

enum { RECORD_BYTES = 16384 }; /* The largest record of TLS (RFC 8446, 5.1). */

/* The client, or the gateway's end of the socket pair. */
struct side {
    struct channel channel;
    struct watcher *watcher;
    struct backlog backlog; /* To be written to this side. */
    bool has_ended;         /* Nothing more is read from this side. */
};

struct tunnel {
    int library_fd; /* The key in `tunnels`. */
    struct side client, library;
    bool is_established;
    bool is_draining;   /* The library has closed its end, in which output may remain. */
    int64_t written_us; /* When the library's output last advanced. */
    uint32_t stopping_s;
    /* Counts a draining tunnel, in place of the library's connection. */
    struct connection *lingering;
};

/* -- The tunnels of a loop ------------------------------------------------------------------- */

static _Thread_local void *tunnels; /* A tree of tsearch(). */

static int
compare_tunnels(const void *left, const void *right)
{
    return ((const struct tunnel *)left)->library_fd - ((const struct tunnel *)right)->library_fd;
}

/* Replaces a tunnel that is still draining, and whose descriptor the library has closed. */
static void
register_tunnel(struct tunnel *tunnel)
{
    struct tunnel **node = (struct tunnel **)tsearch(tunnel, &tunnels, compare_tunnels);
    QO_ASSERT(node != NULL);
    *node = tunnel;
}

static struct tunnel *
find_tunnel(int library_fd)
{
    const struct tunnel key = {.library_fd = library_fd};
    struct tunnel **node = (struct tunnel **)tfind(&key, &tunnels, compare_tunnels);
    return node != NULL ? *node : NULL;
}

static void
close_side(struct side *side)
{
    watcher_free(side->watcher);
    channel_close(&side->channel);
    buf_free(&side->backlog.bytes);
}

static void
free_tunnel(struct tunnel *tunnel)
{
    if (find_tunnel(tunnel->library_fd) == tunnel) {
        (void)tdelete(tunnel, &tunnels, compare_tunnels);
    }
    if (tunnel->lingering != NULL) {
        (void)connections_remove(tunnel->lingering);
    }
    close_side(&tunnel->client);
    close_side(&tunnel->library);
    mem_free(tunnel);
}

/* -- Forwarding ------------------------------------------------------------------------------ */

static bool
is_blocked(const struct side *side)
{
    return side->backlog.bytes.size > 0;
}

/* Appends up to one record to `out`. Returns false if there was nothing to read. */
static bool
read_side(struct side *side, struct backlog *out)
{
    uint8_t record[RECORD_BYTES];
    ssize_t size = side->has_ended ? -1 : channel_read(&side->channel, record, sizeof record);
    side->has_ended = size < 0;
    if (size > 0) {
        buf_append(&out->bytes, record, (size_t)size);
    }
    return size > 0;
}

/* If the library no longer reads, its response must still reach the client. */
static void
forward_input(struct tunnel *tunnel)
{
    struct side *client = &tunnel->client, *library = &tunnel->library;
    if (!is_blocked(library)) {
        (void)read_side(client, &library->backlog);
    }
    if (!channel_write(&library->channel, &library->backlog)) {
        buf_free(&library->backlog.bytes);
        library->backlog.sent = 0;
        client->has_ended = true;
    }
    if (client->has_ended) {
        (void)shutdown(library->channel.fd, SHUT_WR);
    }
}

/* Returns false if the client's connection has failed. */
static bool
forward_output(struct tunnel *tunnel)
{
    struct side *client = &tunnel->client;
    if (!is_blocked(client) && read_side(&tunnel->library, &client->backlog)) {
        tunnel->written_us = clock_monotonic_us();
    }
    return channel_write(&client->channel, &client->backlog);
}

/* Waits for the next events, or frees the tunnel if it has finished. */
static void
continue_tunnel(struct tunnel *tunnel)
{
    const struct side *client = &tunnel->client, *library = &tunnel->library;
    if (library->has_ended && !is_blocked(client)) {
        free_tunnel(tunnel);
        return;
    }
    if (tunnel->is_draining && tunnel->lingering == NULL) {
        tunnel->lingering = connections_add(client->channel.fd, CONNECTION_TRANSFERRING);
    }
    bool reads = !client->has_ended && !is_blocked(library) && !tunnel->is_draining;
    bool writes = is_blocked(client) || tunnel->is_draining;
    watcher_set(client->watcher, (reads ? WATCHER_READABLE : 0) | (writes ? WATCHER_WRITABLE : 0));
    int events = WATCHER_HANGUP | (is_blocked(client) ? 0 : WATCHER_READABLE) |
                 (is_blocked(library) ? WATCHER_WRITABLE : 0);
    watcher_set(library->watcher, tunnel->is_draining ? 0 : events);
    if (client->has_ended || tunnel->is_draining) {
        watcher_start_ticks(client->watcher);
    }
}

/* -- Events ---------------------------------------------------------------------------------- */

static void
continue_handshake(struct tunnel *tunnel)
{
    gnutls_session_t session = tunnel->client.channel.tls;
    int error = gnutls_handshake(session);
    if (error == 0) {
        tunnel->is_established = true;
        https_note_progress(session);
        continue_tunnel(tunnel);
    } else if (error == GNUTLS_E_AGAIN || error == GNUTLS_E_INTERRUPTED) {
        watcher_set(tunnel->client.watcher, gnutls_record_get_direction(session) == 0
                                                ? WATCHER_READABLE
                                                : WATCHER_WRITABLE);
    } else {
        (void)gnutls_alert_send_appropriate(session, error);
        free_tunnel(tunnel);
    }
}

/* Handles a tick. Returns true if the tunnel should stop waiting for its client. */
static bool
check_client_timeout(struct tunnel *tunnel)
{
    struct pollfd client = {.fd = tunnel->client.channel.fd}; /* Only asks for a reset. */
    if (!tunnel->is_established || poll(&client, 1, 0) > 0) {
        return true;
    }
    if (loop_is_stopping()) {
        /* The library closes its end only after the loop. Its earlier output stays readable. */
        (void)shutdown(tunnel->library.channel.fd, SHUT_RD);
        tunnel->is_draining = true;
        return tunnel->stopping_s++ == GATE_CLOSE_S;
    }
    return tunnel->is_draining &&
           clock_monotonic_us() - tunnel->written_us > GATE_SILENCE_S * INT64_C(1000000);
}

static void
handle_client_events(void *context, int events)
{
    struct tunnel *tunnel = context;
    if (!tunnel->is_established && events != WATCHER_TICK) {
        continue_handshake(tunnel);
        return;
    }
    if (events == WATCHER_TICK ? check_client_timeout(tunnel)
                               : (events & WATCHER_WRITABLE) != 0 && !forward_output(tunnel)) {
        free_tunnel(tunnel);
        return;
    }
    if ((events & WATCHER_READABLE) != 0) {
        forward_input(tunnel);
    }
    continue_tunnel(tunnel);
}

static void
handle_library_events(void *context, int events)
{
    struct tunnel *tunnel = context;
    if (events == WATCHER_TICK) {
        return;
    }
    tunnel->is_draining |= (events & WATCHER_HANGUP) != 0;
    if (!tunnel->is_established || ((events & WATCHER_READABLE) != 0 && !forward_output(tunnel))) {
        free_tunnel(tunnel);
        return;
    }
    if ((events & WATCHER_WRITABLE) != 0) {
        forward_input(tunnel);
    }
    continue_tunnel(tunnel);
}

/* -- Life ------------------------------------------------------------------------------------ */

void
tunnel_open(int client, const int pair[2])
{
    const int yes = 1;
    const int queued = GATE_TUNNEL_BYTES;
    (void)setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    (void)setsockopt(pair[0], SOL_SOCKET, SO_SNDBUF, &queued, sizeof queued);
    (void)setsockopt(pair[1], SOL_SOCKET, SO_SNDBUF, &queued, sizeof queued);
    struct tunnel *tunnel = mem_alloc(sizeof *tunnel);
    *tunnel = (struct tunnel){
        .library_fd = pair[1],
        .client = {.channel = {.fd = client, .tls = https_new_session(client)},
                   .watcher = watcher_new(client, handle_client_events, tunnel, WATCHER_READABLE)},
        .library = {.channel = {.fd = pair[0]},
                    .watcher = watcher_new(pair[0], handle_library_events, tunnel, WATCHER_HANGUP)},
        .written_us = clock_monotonic_us()};
    register_tunnel(tunnel);
}

struct channel
tunnel_detach(int library_fd, struct backlog *unsent_out)
{
    struct tunnel *tunnel = find_tunnel(library_fd);
    if (tunnel == NULL) {
        return CHANNEL_CLOSED;
    }
    struct channel channel = tunnel->client.channel;
    *unsent_out = tunnel->client.backlog;
    while (read_side(&tunnel->library, unsent_out)) {
    }
    tunnel->client.channel = CHANNEL_CLOSED;
    tunnel->client.backlog = (struct backlog){0};
    free_tunnel(tunnel);
    return channel;
}
