/* Listens on the node's port and accepts connections, up to their limit. See session.h.
 * Thread: loop. */
#include <netdb.h>
#include <stdio.h>
#include <sys/resource.h>

#include "common/assert.h"
#include "process/address.h"
#include "session_state.h"

/* The kernel may have chosen the node's port as the local port of some program's outgoing
 * connection. The port then stays in use for a minute after that connection is closed. So the node
 * tries to listen for a little more than a minute. */
enum { LISTEN_RETRY_MS = 100, LISTEN_GIVE_UP_MS = 65000 };

static struct session *
find_free_slot(struct sessions *sessions)
{
    for (uint32_t i = 0; i < sessions->slots_used; i++) {
        if (sessions->slots[i]->state == SESSION_FREE) {
            return sessions->slots[i];
        }
    }
    if (sessions->slots_used == SLOTS_MAX) {
        return NULL;
    }
    struct session *session = mem_zalloc(sizeof *session);
    session->node = sessions->node;
    session->slot = sessions->slots_used;
    sessions->slots[sessions->slots_used++] = session;
    return session;
}

static void
on_refused_closed(uv_handle_t *handle)
{
    mem_free(handle);
}

/* Closes the oldest spare connection (one that was accepted above the limit, see session.h). This
 * makes room for a new connection, which may come from another member. */
static void
close_oldest_spare(struct sessions *sessions)
{
    struct session *oldest = NULL;
    for (uint32_t i = 0; i < sessions->slots_used; i++) {
        struct session *session = sessions->slots[i];
        if (session->spare && (oldest == NULL || session->accepted_us < oldest->accepted_us)) {
            oldest = session;
        }
    }
    /* The session may already be ending, after an HTTP response or a failed TLS handshake. */
    QO_ASSERT(oldest != NULL && oldest->state != SESSION_CLOSING);
    session_close_now(oldest);
}

/* Handles a connection for which no slot is free: accepts it and closes it at once, so that the
 * client does not wait. */
static void
accept_and_close(struct sessions *sessions, uv_stream_t *listener)
{
    uv_tcp_t *socket = mem_zalloc(sizeof *socket);
    uv_tcp_init(&sessions->node->loop, socket);
    (void)uv_accept(listener, (uv_stream_t *)socket);
    uv_close((uv_handle_t *)socket, on_refused_closed);
    sessions_log_full(sessions);
}

static void
store_address(struct session *session)
{
    struct sockaddr_storage other;
    int size = sizeof other;
    char host[64], port[8];
    if (uv_tcp_getpeername(&session->socket, (struct sockaddr *)&other, &size) != 0 ||
        getnameinfo((const struct sockaddr *)&other, (socklen_t)size, host, sizeof host, port,
                    sizeof port, NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
        (void)snprintf(session->address, sizeof session->address, "unknown"); /* After a reset. */
    } else {
        (void)snprintf(session->address, sizeof session->address,
                       other.ss_family == AF_INET6 ? "[%s]:%s" : "%s:%s", host, port);
    }
}

static void
accept_connection(struct sessions *sessions)
{
    uv_stream_t *listener = (uv_stream_t *)&sessions->listener;
    bool spare = sessions_are_full(sessions);
    if (spare && sessions->spare_count == QO_CONNECTIONS_SPARE) {
        close_oldest_spare(sessions);
    }
    struct session *session = find_free_slot(sessions);
    if (session == NULL) {
        accept_and_close(sessions, listener);
        return;
    }
    QO_ASSERT(session->state == SESSION_FREE && sessions->count < SLOTS_MAX);
    uint32_t slot = session->slot, generation = session->generation;
    /* The previous session in this slot may still be in the list of sessions to flush, so the
     * fields of that list must be preserved. */
    bool flush_queued = session->flush_queued;
    struct session *next_to_flush = session->next_to_flush;
    *session = (struct session){.node = sessions->node,
                                .slot = slot,
                                .generation = generation,
                                .state = SESSION_OPEN,
                                .accepted_us = node_now_us(sessions->node),
                                .spare = spare,
                                .flush_queued = flush_queued,
                                .next_to_flush = next_to_flush};
    sessions->count++;
    sessions->spare_count += spare ? 1 : 0;
    session_update_account(session);
    uv_tcp_init(&sessions->node->loop, &session->socket);
    session->socket.data = session;
    if (uv_accept(listener, (uv_stream_t *)&session->socket) != 0) {
        session_close_now(session);
        return;
    }
    store_address(session);
    uv_tcp_nodelay(&session->socket, 1);
    uv_tcp_keepalive(&session->socket, 1, 60);
    session_resume_reading(session);
}

static void
resume_accepting(uv_idle_t *idle)
{
    struct sessions *sessions = idle->data;
    (void)uv_idle_stop(idle);
    sessions->listening.accepted = 0;
    accept_connection(sessions);
}

/* Before 1.45, libuv accepts until the kernel's queue is empty, which would delay heartbeats. It
 * pauses as long as a connection is not taken with uv_accept(). */
static void
on_connection(uv_stream_t *listener, int status)
{
    struct sessions *sessions = listener->data;
    if (status != 0) {
        log_limited(&sessions->refused_log, LOG_WARN, "accept_failed", "why=\"%s\"",
                    uv_strerror(status));
    } else if (++sessions->listening.accepted < QO_ACCEPTS_MAX) {
        accept_connection(sessions);
    } else {
        (void)uv_idle_start(&sessions->listening.pause, resume_accepting);
    }
}

/* Raises the soft limit of open files to the hard one, and returns how many connections this limit
 * allows. Even when all connections are in use, enough file descriptors must remain for the store,
 * the log and the links to other members. Otherwise the node could fail to open a file for writing,
 * and would have to stop. */
static uint32_t
count_connections_max(void)
{
    const rlim_t wanted = QO_CONNECTIONS_MAX + 2 * QO_CONNECTIONS_SPARE + QO_FILES_MAX;
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) != 0) {
        return QO_CONNECTIONS_MAX;
    }
    const struct rlimit raised = {.rlim_cur = files.rlim_max, .rlim_max = files.rlim_max};
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0) {
        files = raised;
    }
    if (files.rlim_cur >= wanted) {
        return QO_CONNECTIONS_MAX;
    }
    uint32_t max = (uint32_t)files.rlim_cur / QO_CONNECTIONS_SHARE;
    max = max < QO_CONNECTIONS_MAX ? max : QO_CONNECTIONS_MAX;
    log_line(LOG_WARN, "files_few", "limit=%llu wanted=%llu connections_max=%u",
             (unsigned long long)files.rlim_cur, (unsigned long long)wanted, max);
    return max;
}

struct sessions *
sessions_open(struct node *node, const struct session_handler *handler)
{
    struct sessions *sessions = mem_zalloc(sizeof *sessions);
    QO_PRE(handler->handle != NULL);
    QO_PRE(handler->page != NULL && handler->ended != NULL);
    sessions->node = node;
    sessions->handler = handler;
    sessions->max = count_connections_max();
    sessions->slots = mem_zalloc(sizeof *sessions->slots * SLOTS_MAX);
    return sessions;
}

/* Returns whether the node should try again to listen. It should if only an outgoing connection
 * uses the port, since that connection will release it. The node gives up after
 * LISTEN_GIVE_UP_MS. */
static bool
port_may_get_free(struct sessions *sessions, int failed)
{
    struct listening *listening = &sessions->listening;
    int64_t now_us = node_now_us(sessions->node);
    if (failed != UV_EADDRINUSE || address_served(&listening->where)) {
        return false;
    }
    if (listening->until_us == 0) {
        listening->until_us = now_us + (int64_t)LISTEN_GIVE_UP_MS * 1000;
        log_line(LOG_WARN, "port_taken", "address=%s seconds=%d", listening->address,
                 LISTEN_GIVE_UP_MS / 1000);
    }
    return now_us < listening->until_us;
}

static void
try_to_listen(uv_timer_t *timer)
{
    struct sessions *sessions = timer->data;
    struct listening *listening = &sessions->listening;
    int fd = address_listen(&listening->where);
    if (fd < 0 && port_may_get_free(sessions, fd)) {
        uv_timer_start(timer, try_to_listen, LISTEN_RETRY_MS, 0);
        return;
    }
    int failed = fd < 0 ? fd : uv_tcp_open(&sessions->listener, fd);
    if (failed == 0) {
        failed = uv_listen((uv_stream_t *)&sessions->listener, ADDRESS_BACKLOG, on_connection);
    }
    if (failed != 0) {
        qo_fatal(FATAL_NETWORK, "cannot listen on %s: %s", listening->address, uv_strerror(failed));
    }
    sessions->node->is_on_network = !address_is_loopback(&listening->where);
    listening->done(listening->address);
}

void
sessions_listen(struct node *node, const char *address, void (*done)(const char *address))
{
    struct sessions *sessions = node->sessions;
    struct listening *listening = &sessions->listening;
    char why[ADDRESS_WHY_MAX];
    QO_PRE(done != NULL && listening->address == NULL); /* A node listens once. */
    if (!address_resolve(address, &listening->where, why)) {
        qo_fatal(FATAL_NETWORK, "cannot listen on %s: %s", address, why);
    }
    listening->address = address;
    listening->done = done;
    int failed = uv_tcp_init(&node->loop, &sessions->listener);
    QO_ASSERT(failed == 0);
    sessions->listener.data = sessions;
    uv_timer_init(&node->loop, &listening->retry);
    listening->retry.data = sessions;
    uv_idle_init(&node->loop, &listening->pause);
    listening->pause.data = sessions;
    try_to_listen(&listening->retry);
}
