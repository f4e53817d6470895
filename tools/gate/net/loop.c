/* See loop.h, which names the threads. */
#include "loop.h"

#include <pthread.h>
#include <uv.h>

#include "common/bytes.h"

struct loop {
    struct MHD_Daemon *daemon;
    pthread_t thread;
    uv_loop_t uv;
    uv_prepare_t turn; /* Does the work. The next three handles only wake the loop. */
    uv_poll_t sockets;
    uv_timer_t timeout;
    uv_async_t posted;
    struct loop_task stop;
    bool is_stopping;
    struct list deferred, watchers;
    pthread_mutex_t mutex; /* Protects `tasks`. */
    struct list tasks;
};

struct watcher {
    struct list_link link;
    uv_poll_t poll;
    uv_timer_t timer;
    int events, open_handles;
    watcher_fn callback;
    void *context;
};

static _Thread_local struct loop *current;

struct loop *
loop_current(void)
{
    return current;
}

struct MHD_Daemon *
loop_daemon(const struct loop *loop)
{
    return loop->daemon;
}

bool
loop_is_stopping(void)
{
    return current->is_stopping;
}

/* -- Running --------------------------------------------------------------------------------- */

void
loop_post(struct loop *loop, struct loop_task *task)
{
    pthread_mutex_lock(&loop->mutex);
    list_append(&loop->tasks, &task->link);
    pthread_mutex_unlock(&loop->mutex);
    (void)uv_async_send(&loop->posted);
}

static void
drain_tasks(struct list *tasks)
{
    LIST_EACH (struct loop_task, task, tasks, link) {
        task->run(task->context);
    }
    *tasks = (struct list){0};
}

static void
run_tasks(struct loop *loop)
{
    struct list tasks = {0};
    pthread_mutex_lock(&loop->mutex);
    list_move(&tasks, &loop->tasks);
    pthread_mutex_unlock(&loop->mutex);
    drain_tasks(&tasks);
}

void
loop_defer(struct loop_task *task)
{
    list_append(&current->deferred, &task->link);
}

static void
wake_for_timeout(uv_timer_t *timer)
{
    (void)timer;
}

static void
wake_for_sockets(uv_poll_t *poll, int status, int events)
{
    (void)poll;
    QO_ASSERT(status == 0 && events == UV_READABLE);
}

static void
run_turn(uv_prepare_t *turn)
{
    struct loop *loop = turn->data;
    MHD_UNSIGNED_LONG_LONG wait_ms = 0;
    run_tasks(loop);
    (void)MHD_run(loop->daemon);
    drain_tasks(&loop->deferred);
    if (MHD_get_timeout(loop->daemon, &wait_ms) == MHD_YES) {
        (void)uv_timer_start(&loop->timeout, wake_for_timeout, wait_ms, 0);
    }
}

static void *
run_loop(void *context)
{
    current = context;
    (void)uv_run(&current->uv, UV_RUN_DEFAULT);
    run_tasks(current); /* The daemon cannot stop while a connection is suspended. */
    return NULL;
}

/* -- Start and stop -------------------------------------------------------------------------- */

static void
report_tick(uv_timer_t *timer)
{
    const struct watcher *watcher = timer->data;
    watcher->callback(watcher->context, WATCHER_TICK);
}

/* From now on, only watchers keep the loop running. */
static void
release_handles(void *context)
{
    struct loop *loop = context;
    loop->is_stopping = true;
    LIST_EACH (struct watcher, watcher, &loop->watchers, link) {
        (void)uv_timer_start(&watcher->timer, report_tick, 0, 1000);
    }
    uv_unref((uv_handle_t *)&loop->turn);
    uv_unref((uv_handle_t *)&loop->sockets);
    uv_unref((uv_handle_t *)&loop->timeout);
    uv_unref((uv_handle_t *)&loop->posted);
}

static void
close_handle(uv_handle_t *handle, void *context)
{
    (void)context;
    if (!uv_is_closing(handle)) {
        uv_close(handle, NULL);
    }
}

static void
free_loop(struct loop *loop)
{
    uv_walk(&loop->uv, close_handle, NULL);
    (void)uv_run(&loop->uv, UV_RUN_DEFAULT);
    (void)uv_loop_close(&loop->uv);
    MHD_stop_daemon(loop->daemon);
    pthread_mutex_destroy(&loop->mutex);
    mem_free(loop);
}

struct loop *
loop_start(struct MHD_Daemon *daemon)
{
    int epoll_fd = MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    struct loop *loop = mem_alloc(sizeof *loop);
    *loop = (struct loop){
        .daemon = daemon, .turn.data = loop, .stop = {.run = release_handles, .context = loop}};
    if (uv_loop_init(&loop->uv) != 0) {
        MHD_stop_daemon(daemon);
        mem_free(loop);
        return NULL;
    }
    pthread_mutex_init(&loop->mutex, NULL);
    if (uv_prepare_init(&loop->uv, &loop->turn) != 0 ||
        uv_prepare_start(&loop->turn, run_turn) != 0 ||
        uv_poll_init(&loop->uv, &loop->sockets, epoll_fd) != 0 ||
        uv_poll_start(&loop->sockets, UV_READABLE, wake_for_sockets) != 0 ||
        uv_timer_init(&loop->uv, &loop->timeout) != 0 ||
        uv_async_init(&loop->uv, &loop->posted, NULL) != 0 ||
        pthread_create(&loop->thread, NULL, run_loop, loop) != 0) {
        free_loop(loop);
        return NULL;
    }
    return loop;
}

void
loop_stop(struct loop *loop)
{
    loop_post(loop, &loop->stop);
    pthread_join(loop->thread, NULL);
    free_loop(loop);
}

/* -- Watchers -------------------------------------------------------------------------------- */

static_assert(WATCHER_READABLE == (int)UV_READABLE && WATCHER_WRITABLE == (int)UV_WRITABLE &&
                  WATCHER_HANGUP == (int)UV_DISCONNECT,
              "events are passed on unchanged");

static void
report_events(uv_poll_t *poll, int status, int events)
{
    const struct watcher *watcher = poll->data;
    watcher->callback(watcher->context,
                      status == 0 ? events : WATCHER_READABLE | WATCHER_WRITABLE | WATCHER_HANGUP);
}

struct watcher *
watcher_new(int fd, watcher_fn callback, void *context, int events)
{
    struct watcher *watcher = mem_alloc(sizeof *watcher);
    *watcher = (struct watcher){.poll.data = watcher,
                                .timer.data = watcher,
                                .open_handles = 2,
                                .callback = callback,
                                .context = context};
    int error = uv_poll_init(&current->uv, &watcher->poll, fd);
    QO_ASSERT(error == 0);
    (void)uv_timer_init(&current->uv, &watcher->timer);
    list_append(&current->watchers, &watcher->link);
    watcher_set(watcher, events);
    return watcher;
}

void
watcher_set(struct watcher *watcher, int events)
{
    if (watcher->events != events) {
        watcher->events = events;
        (void)uv_poll_start(&watcher->poll, events, report_events);
    }
}

void
watcher_start_ticks(struct watcher *watcher)
{
    if (!uv_is_active((uv_handle_t *)&watcher->timer)) {
        (void)uv_timer_start(&watcher->timer, report_tick, 1000, 1000);
    }
}

static void
release_watcher(uv_handle_t *handle)
{
    struct watcher *watcher = handle->data;
    if (--watcher->open_handles == 0) {
        mem_free(watcher);
    }
}

void
watcher_free(struct watcher *watcher)
{
    if (watcher != NULL) {
        list_remove(&current->watchers, &watcher->link);
        uv_close((uv_handle_t *)&watcher->poll, release_watcher);
        uv_close((uv_handle_t *)&watcher->timer, release_watcher);
    }
}
