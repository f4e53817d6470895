/*
 * A TCP proxy on 127.0.0.1 that delays all bytes, for tests/bench/distance. Unlike netem, it needs
 * no privileges and no kernel module.
 *
 *   delay PORT:TARGET...
 *
 * Forwards the connections of each PORT to the port TARGET. Each line of the input sets the round
 * trip in microseconds, also for open connections, and is answered with an empty line. The program
 * ends with its input.
 *
 * Threads: one for each port, and one for each direction of a connection.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"

enum {
    CHUNK_BYTES = 1 << 16,
    CHUNKS_MAX = 4096, /* In one direction. When all are in use, the sender has to wait. */
    PORTS_MAX = 8,
};

struct chunk {
    int64_t due_us;
    struct buf bytes;
};

struct direction {
    int from, to;
    struct chunk chunks[CHUNKS_MAX]; /* A ring. */
    uint64_t received, sent;         /* Numbers of chunks. */
};

struct route {
    int listener;
    uint16_t target;
};

static _Atomic int64_t one_way_us;

static void
start_thread(void *(*run)(void *), void *argument)
{
    pthread_t thread;
    int failed = pthread_create(&thread, NULL, run, argument);
    QO_ASSERT(failed == 0);
    pthread_detach(thread);
}

/* Waits for input, but only until the next chunk is due. Returns false when the input has ended. */
static bool
receive_chunk(struct direction *direction, bool is_open)
{
    uint64_t count = direction->received - direction->sent;
    int64_t left_us = direction->chunks[direction->sent % CHUNKS_MAX].due_us - clock_monotonic_us();
    left_us = left_us > 0 ? left_us : 0;
    const struct timespec left = {left_us / 1000000, left_us % 1000000 * 1000};
    struct pollfd input = {is_open && count < CHUNKS_MAX ? direction->from : -1, POLLIN, 0};
    if (ppoll(&input, 1, count > 0 ? &left : NULL, NULL) <= 0) {
        return is_open;
    }
    uint8_t data[CHUNK_BYTES];
    ssize_t size = read(direction->from, data, sizeof data);
    if (size > 0) {
        struct chunk *chunk = &direction->chunks[direction->received++ % CHUNKS_MAX];
        chunk->due_us = clock_monotonic_us() + one_way_us;
        buf_append(&chunk->bytes, data, (size_t)size);
    }
    return size > 0;
}

static void *
carry_bytes(void *argument)
{
    struct direction *direction = argument;
    bool is_open = true;
    while (is_open || direction->sent < direction->received) {
        struct chunk *next = &direction->chunks[direction->sent % CHUNKS_MAX];
        if (direction->sent == direction->received || clock_monotonic_us() < next->due_us) {
            is_open = receive_chunk(direction, is_open);
            continue;
        }
        /* If the receiver has gone, the thread of the other direction notifies the sender. */
        (void)send(direction->to, next->bytes.data, next->bytes.size, MSG_NOSIGNAL);
        buf_free(&next->bytes);
        direction->sent++;
    }
    shutdown(direction->to, SHUT_WR);
    close(direction->from);
    close(direction->to);
    mem_free(direction);
    return NULL;
}

static void
start_direction(int from, int to)
{
    struct direction *direction = mem_zalloc(sizeof *direction);
    direction->from = dup(from);
    direction->to = dup(to);
    int failed = setsockopt(to, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    QO_ASSERT(direction->from >= 0 && direction->to >= 0 && failed == 0);
    start_thread(carry_bytes, direction);
}

static struct sockaddr_in
loopback(uint16_t port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

static void *
accept_connections(void *argument)
{
    const struct route *route = argument;
    const struct sockaddr_in target = loopback(route->target);
    for (;;) {
        int client = accept(route->listener, NULL, NULL), server = socket(AF_INET, SOCK_STREAM, 0);
        QO_ASSERT(client >= 0 && server >= 0);
        if (connect(server, (const struct sockaddr *)&target, sizeof target) == 0) {
            start_direction(client, server);
            start_direction(server, client);
        }
        close(client);
        close(server);
    }
    return NULL;
}

static bool
open_route(struct route *route, const char *ports)
{
    char *end;
    const struct sockaddr_in address = loopback((uint16_t)strtoul(ports, &end, 10));
    route->target = *end == ':' ? (uint16_t)strtoul(end + 1, NULL, 10) : 0;
    route->listener = socket(AF_INET, SOCK_STREAM, 0);
    return route->target != 0 && route->listener >= 0 &&
           setsockopt(route->listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) == 0 &&
           bind(route->listener, (const struct sockaddr *)&address, sizeof address) == 0 &&
           listen(route->listener, SOMAXCONN) == 0;
}

int
main(int argc, char **argv)
{
    static struct route routes[PORTS_MAX];
    char line[32];
    (void)prctl(PR_SET_TIMERSLACK, 1UL); /* By default, each wait may be 50 microseconds longer. */
    for (int i = 1; i < argc; i++) {
        if (i > PORTS_MAX || !open_route(&routes[i - 1], argv[i])) {
            (void)fprintf(stderr, "delay: cannot forward '%s'\n", argv[i]);
            return 1;
        }
        start_thread(accept_connections, &routes[i - 1]);
    }
    while (fgets(line, sizeof line, stdin) != NULL) {
        one_way_us = strtol(line, NULL, 10) / 2;
        (void)puts("");
        (void)fflush(stdout);
    }
    return 0;
}
