/*
 * loop: a thread with a libuv loop, which runs one daemon of libmicrohttpd in its epoll mode.
 *
 * The library's own thread is not used, because it stalls if exactly 128 connections become
 * readable together (src/decisions/0030-public-gateway.md). A connection stays on its loop, and
 * only that thread calls the library.
 *
 * Thread: see each section.
 */
#ifndef GATE_NET_LOOP_H
#define GATE_NET_LOOP_H

#include <microhttpd.h>
#include <stdbool.h>

#include "common/list.h"

struct loop;

/* -- The main thread ------------------------------------------------------------------------- */

/* Takes ownership of `daemon`. Returns NULL if the process has no thread or descriptor left. */
struct loop *loop_start(struct MHD_Daemon *daemon);
/* Starts the ticks of all watchers, the first one at once, and waits until the watchers have been
 * freed. Then closes all connections and frees the loop. */
void loop_stop(struct loop *loop);

/* -- Any thread ------------------------------------------------------------------------------ */

struct loop_task {
    struct list_link link;
    void (*run)(void *context);
    void *context;
};

/* Runs the task on the loop's thread, never within this call. It must not be pending already. */
void loop_post(struct loop *loop, struct loop_task *task);

/* -- The thread of a loop -------------------------------------------------------------------- */

/* Returns NULL on other threads. */
struct loop *loop_current(void);
struct MHD_Daemon *loop_daemon(const struct loop *loop);
bool loop_is_stopping(void);

/* Runs the task once libmicrohttpd has served all connections that are ready. Only for the handler
 * of a request. */
void loop_defer(struct loop_task *task);

/* A watcher reports the events of a socket that libmicrohttpd does not watch. An error counts as
 * all three events. */
struct watcher;
enum { WATCHER_TICK = 0, WATCHER_READABLE = 1, WATCHER_WRITABLE = 2, WATCHER_HANGUP = 4 };
typedef void (*watcher_fn)(void *context, int events);

/* A socket can have only one watcher, which must be freed before the socket is closed. */
struct watcher *watcher_new(int fd, watcher_fn callback, void *context, int events);
void watcher_set(struct watcher *watcher, int events);
/* From now on, the callback also gets WATCHER_TICK once a second. */
void watcher_start_ticks(struct watcher *watcher);
/* `watcher` may be NULL. */
void watcher_free(struct watcher *watcher);

static inline int
socket_of(struct MHD_Connection *connection)
{
    return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

#endif
