/* See connections.h, which names the threads. */
#include "connections.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/socket.h>

#include "common/bytes.h"
#include "common/list.h"
#include "heap.h"
#include "loop.h"

struct connection {
    struct list_link link;
    int fd; /* libmicrohttpd closes it after connections_remove(). */
    _Atomic bool is_idle;
    bool is_detached;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* Protects `all`. */
static struct list all;
static _Atomic bool is_stopping;

struct connection *
connections_add(struct MHD_Connection *handle)
{
    struct connection *connection = mem_zalloc(sizeof *connection);
    connection->fd = socket_of(handle);
    pthread_mutex_lock(&mutex);
    list_append(&all, &connection->link);
    pthread_mutex_unlock(&mutex);
    heap_count_connection(1);
    return connection;
}

void
connections_remove(struct connection *connection)
{
    pthread_mutex_lock(&mutex);
    list_remove(&all, &connection->link);
    pthread_mutex_unlock(&mutex);
    if (!connection->is_detached) {
        /* If input is unread, close() sends a reset, which the end of the output must precede. */
        (void)shutdown(connection->fd, SHUT_WR);
    }
    mem_free(connection);
    heap_count_connection(-1);
}

/* libmicrohttpd then reads the end of the input, and closes the socket. It still answers a request
 * that has arrived before. */
static void
close_if_idle(const struct connection *connection)
{
    if (atomic_load(&connection->is_idle) && atomic_load(&is_stopping)) {
        (void)shutdown(connection->fd, SHUT_RD);
    }
}

static struct connection *
connection_of(struct MHD_Connection *handle)
{
    return MHD_get_connection_info(handle, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

void
connections_detach(struct MHD_Connection *handle)
{
    connection_of(handle)->is_detached = true;
}

void
connections_set_idle(struct MHD_Connection *handle, bool is_idle)
{
    struct connection *connection = connection_of(handle);
    atomic_store(&connection->is_idle, is_idle);
    close_if_idle(connection);
}

void
connections_close_idle(void)
{
    atomic_store(&is_stopping, true);
    pthread_mutex_lock(&mutex);
    LIST_EACH (struct connection, connection, &all, link) {
        close_if_idle(connection);
    }
    pthread_mutex_unlock(&mutex);
}
