/* See listener.h. Thread: the listener's loop, unless the header names another. */
#include "listener.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/host_port.h"
#include "connections.h"
#include "oidc/oidc.h"
#include "tunnel.h"

struct listener {
    const struct gate *gate;
    struct loop *loop;
    int fd;
    struct watcher *watcher;
    struct loop_task start, stop;
};

/* The spare files, and as many for those that the gateway has opened before its first client. */
enum { OTHER_FILES = 2 * GATE_FILES_SPARE };

/* The listener of this loop, while clients wait in the backlog for the hard limit. */
static _Thread_local const struct listener *paused;

/* -- The limit ------------------------------------------------------------------------------- */

static _Atomic int64_t next_rejection_log_us, next_shedding_log_us, next_eviction_log_us;

/* Reports whether it is time for the next line about a limit. */
static bool
may_log(_Atomic int64_t *next_us)
{
    int64_t now_us = clock_monotonic_us();
    int64_t due_us = atomic_load(next_us);
    return now_us >= due_us && atomic_compare_exchange_strong(
                                   next_us, &due_us, now_us + GATE_FULL_LOG_S * INT64_C(1000000));
}

static struct rlimit
read_files_limit(void)
{
    struct rlimit files = {0, 0};
    (void)getrlimit(RLIMIT_NOFILE, &files); /* `prlimit` can change it at any time. */
    return files;
}

int64_t
listener_files_max(void)
{
    rlim_t limit = read_files_limit().rlim_cur;
    return (int64_t)(limit - (limit / 2 < GATE_FILES_SPARE ? limit / 2 : GATE_FILES_SPARE));
}

int64_t
listener_count_files(void)
{
    DIR *files = opendir("/proc/self/fd");
    if (files == NULL) {
        return errno == EMFILE ? listener_files_max() : 0;
    }
    int64_t count = -3; /* Not `.`, `..` and the directory itself. */
    while (readdir(files) != NULL) {
        count++;
    }
    (void)closedir(files);
    return count;
}

static uint32_t
files_per_connection(const struct gate *gate)
{
    return gate->cert_file != NULL ? 3 : 1;
}

bool
listener_admits(const struct gate *gate, int fd)
{
    if (fd < 0 || fd >= listener_files_max()) {
        if (may_log(&next_rejection_log_us)) {
            fprintf(stderr,
                    "quorder-gate: rejecting connections at the limit of %llu open files; raise it "
                    "(LimitNOFILE, ulimit -Hn) or run more gateways\n",
                    (unsigned long long)read_files_limit().rlim_cur);
        }
        return false;
    }
    if ((uint32_t)fd >= GATE_CONNECTIONS_MAX * files_per_connection(gate) + GATE_FILES_SPARE) {
        if (may_log(&next_rejection_log_us)) {
            fprintf(stderr,
                    "quorder-gate: rejecting connections at the limit of %u; run more gateways\n",
                    GATE_CONNECTIONS_MAX);
        }
        return false;
    }
    return true;
}

bool
listener_sheds(const struct gate *gate, struct connection *connection)
{
    bool sheds = connections_shed(connection, gate->idle_limits);
    if (sheds && may_log(&next_shedding_log_us)) {
        fprintf(stderr,
                "quorder-gate: closing connections after their response, because more than %u are "
                "idle or slow; raise --idle-connections, or run more gateways\n",
                gate->idle_limits.soft);
    }
    return sheds;
}

static void
evict_connections(struct connection_limits limits)
{
    if (connections_evict(limits, clock_monotonic_us()) && may_log(&next_eviction_log_us)) {
        fprintf(stderr,
                "quorder-gate: closing the oldest idle or slow connections at the limit of %u; "
                "if clients need more, raise --idle-connections, or run more gateways\n",
                limits.hard);
    }
}

/* -- Accepting ------------------------------------------------------------------------------- */

/* Takes ownership of `client`. Returns the socket for the library, or -1 at the limit. */
static int
admit_client(const struct gate *gate, int client)
{
    int pair[2] = {-1, -1};
    bool is_admitted = listener_admits(gate, client);
    if (is_admitted && gate->cert_file == NULL) {
        return client;
    }
    if (is_admitted) {
        (void)socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair);
        is_admitted = listener_admits(gate, pair[1]);
    }
    if (is_admitted) {
        tunnel_open(client, pair);
        return pair[1];
    }
    (void)close(client);
    if (pair[1] >= 0) {
        (void)close(pair[0]);
        (void)close(pair[1]);
    }
    return -1;
}

/* Returns false if no further connection can be accepted now. */
static bool
accept_client(const struct listener *listener)
{
    const struct connection_limits limits = listener->gate->idle_limits;
    if (!connections_can_accept(limits, clock_monotonic_us())) {
        watcher_set(listener->watcher, 0); /* Until the next tick, or listener_resume(). */
        paused = listener;
        return false;
    }
    struct sockaddr_storage address;
    socklen_t size = sizeof address;
    int client =
        accept4(listener->fd, (struct sockaddr *)&address, &size, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (client < 0) {
        int error = errno;
        if (error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM) {
            /* The connection stays in the queue, so the socket would be reported again at once. */
            watcher_set(listener->watcher, 0);
            if (may_log(&next_rejection_log_us)) {
                fprintf(stderr,
                        "quorder-gate: cannot accept connections: %s; raise the limit "
                        "(for open files: LimitNOFILE, ulimit -Hn) or run more gateways\n",
                        strerror(error));
            }
        }
        return false;
    }
    evict_connections(limits);
    int fd = admit_client(listener->gate, client);
    if (fd >= 0) { /* After a failure, the library has closed the socket. */
        (void)MHD_add_connection(loop_daemon(listener->loop), fd, (struct sockaddr *)&address,
                                 size);
    }
    return true;
}

static void
accept_clients(void *context, int events)
{
    const struct listener *listener = context;
    if (events == WATCHER_TICK) {
        watcher_set(listener->watcher, WATCHER_READABLE);
        return;
    }
    for (uint32_t i = 0; i < GATE_ACCEPTS_MAX && accept_client(listener); i++) {
    }
}

void
listener_resume(void)
{
    if (paused != NULL) {
        watcher_set(paused->watcher, WATCHER_READABLE);
        paused = NULL;
    }
}

/* -- Start and stop -------------------------------------------------------------------------- */

/* Returns the hard limit for `soft`. Idle connections must not use up the files, or they would lock
 * new clients out. */
static uint32_t
fit_hard_limit(const struct gate *gate, uint32_t soft)
{
    uint64_t files = read_files_limit().rlim_cur;
    uint64_t most = files > OTHER_FILES ? (files - OTHER_FILES) / files_per_connection(gate) : 0;
    return most < soft ? soft : most < soft + soft / 4 ? (uint32_t)most : soft + soft / 4;
}

bool
listener_set_limits(struct gate *gate, uint32_t idle_connections)
{
    struct rlimit files = read_files_limit();
    if (files.rlim_cur < files.rlim_max) {
        files.rlim_cur = files.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &files);
    }
    uint32_t soft = idle_connections != 0
                        ? idle_connections
                        : GATE_IDLE_CONNECTIONS / (gate->cert_file != NULL ? 2 : 1) /
                              (oidc_has_login(gate->oidc) ? 2 : 1);
    gate->idle_limits = (struct connection_limits){soft, fit_hard_limit(gate, soft)};
    if (idle_connections != 0 && gate->idle_limits.hard < soft + soft / 16) {
        fprintf(stderr,
                "quorder-gate: --idle-connections %u needs about %u open files, but the limit is "
                "%llu; raise it (LimitNOFILE, ulimit -Hn)\n",
                soft, (soft + soft / 4) * files_per_connection(gate) + OTHER_FILES,
                (unsigned long long)read_files_limit().rlim_cur);
        return false;
    }
    return true;
}

int
listener_open_socket(const struct gate *gate)
{
    struct addrinfo *addresses = NULL;
    int unresolved = host_port_look_up(gate->listen, &addresses);
    if (unresolved != 0) {
        fprintf(stderr, "quorder-gate: cannot resolve %s: %s\n", gate->listen,
                gai_strerror(unresolved));
        return -1;
    }
    const int yes = 1;
    const int unsent = GATE_UNSENT_BYTES; /* Accepted sockets inherit this buffer size. */
    int fd = socket(addresses->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
        setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &unsent, sizeof unsent) != 0 ||
        bind(fd, addresses->ai_addr, addresses->ai_addrlen) != 0 || listen(fd, SOMAXCONN) != 0) {
        fprintf(stderr, "quorder-gate: cannot listen on %s: %s\n", gate->listen, strerror(errno));
        if (fd >= 0) {
            close(fd);
        }
        fd = -1;
    }
    freeaddrinfo(addresses);
    return fd;
}

static void
begin_accepting(void *context)
{
    struct listener *listener = context;
    listener->watcher = watcher_new(listener->fd, accept_clients, listener, WATCHER_READABLE);
    watcher_start_ticks(listener->watcher);
}

static void
free_listener(void *context)
{
    struct listener *listener = context;
    accept_clients(listener, WATCHER_READABLE); /* Closing resets the connections in the queue. */
    paused = NULL;
    watcher_free(listener->watcher);
    (void)close(listener->fd);
    mem_free(listener);
}

struct listener *
listener_start(const struct gate *gate, struct loop *loop, int fd)
{
    struct listener *listener = mem_alloc(sizeof *listener);
    *listener = (struct listener){.gate = gate,
                                  .loop = loop,
                                  .fd = fd,
                                  .start = {.run = begin_accepting, .context = listener},
                                  .stop = {.run = free_listener, .context = listener}};
    loop_post(loop, &listener->start);
    return listener;
}

void
listener_stop(struct listener *listener)
{
    loop_post(listener->loop, &listener->stop);
}
