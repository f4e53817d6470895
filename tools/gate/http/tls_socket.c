/* See tls_socket.h. Thread: the loop of the connection. */
#include "tls_socket.h"

#include <errno.h>
#include <gnutls/gnutls.h>

#include "common/clock.h"
#include "loop.h"

struct tls_socket {
    const struct gate *gate;
    struct MHD_Connection *connection;
    gnutls_session_t session;
    int fd;
    int64_t handshake_ends_us;
    struct watcher *watcher; /* Only while the handshake waits for the client. */
    bool is_established;
};

static bool
is_established(struct tls_socket *tls)
{
    if (!tls->is_established) {
        char *description = gnutls_session_get_desc(tls->session); /* NULL in the handshake. */
        tls->is_established = description != NULL;
        gnutls_free(description);
    }
    return tls->is_established;
}

static void
continue_handshake(void *context, int events)
{
    struct tls_socket *tls = context;
    if (clock_monotonic_us() > tls->handshake_ends_us || atomic_load(&tls->gate->stopping)) {
        (void)shutdown(tls->fd, SHUT_RDWR);
    } else if (events == WATCHER_TICK) {
        return;
    }
    watcher_free(tls->watcher);
    tls->watcher = NULL;
    MHD_resume_connection(tls->connection);
}

static ssize_t
read_socket(gnutls_transport_ptr_t context, void *data, size_t size)
{
    struct tls_socket *tls = context;
    ssize_t received = recv(tls->fd, data, size, 0);
    int error = errno;
    if (received < 0 && error == EAGAIN && tls->watcher == NULL && !is_established(tls)) {
        MHD_suspend_connection(tls->connection);
        tls->watcher = watcher_new(tls->fd, continue_handshake, tls, WATCHER_READABLE);
    }
    errno = error;
    return received;
}

struct tls_socket *
tls_socket_new(const struct gate *gate, struct MHD_Connection *connection)
{
    struct tls_socket *tls = mem_alloc(sizeof *tls);
    *tls = (struct tls_socket){
        .gate = gate,
        .connection = connection,
        .session =
            MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session,
        .fd = socket_of(connection),
        .handshake_ends_us = clock_monotonic_us() + GATE_SILENCE_S * INT64_C(1000000)};
    gnutls_transport_set_ptr2(tls->session, tls, gnutls_transport_get_ptr(tls->session));
    gnutls_transport_set_pull_function(tls->session, read_socket);
    return tls;
}
