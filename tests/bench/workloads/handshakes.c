/*
 * The clients of tests/bench/tls-burst. Each connects with TLS and sends `ping`. Like the real
 * clients, it resets a connection that has not answered in time, and tries again. The first
 * messages of all handshakes are computed beforehand, so that they arrive together.
 *
 *   handshakes PORT CLIENTS SECONDS [CA CERT KEY]
 *
 * Prints the number of clients that got an answer within SECONDS, the attempts, and the time in ms.
 */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/limits.h"
#include "tls/stream.h"

enum { POLL_MS = 10 };

struct client {
    int fd;
    struct tls_stream *tls;
    struct buf out, answer;
    int64_t until_us; /* The end of this attempt. */
    bool has_asked;
};

static struct {
    struct tls_context *context;
    const char *host; /* NULL if the node's certificate is not verified. */
    struct sockaddr_in address;
    int epoll;
    uint32_t attempts, answered;
} burst;

static void
prepare_handshake(struct client *client)
{
    tls_free(client->tls);
    buf_clear(&client->out);
    client->tls = tls_dial(burst.context, burst.host, &client->out);
    client->has_asked = false;
}

static void
begin_attempt(struct client *client)
{
    const struct linger reset = {.l_onoff = 1};
    const int on = 1;
    struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLET, .data.ptr = client};
    client->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    bool is_dialling =
        client->fd >= 0 &&
        setsockopt(client->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset) == 0 &&
        setsockopt(client->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
        (connect(client->fd, (struct sockaddr *)&burst.address, sizeof burst.address) == 0 ||
         errno == EINPROGRESS) &&
        epoll_ctl(burst.epoll, EPOLL_CTL_ADD, client->fd, &event) == 0;
    QO_ASSERT(is_dialling);
    client->until_us = clock_monotonic_us() + QO_CLIENT_CONNECT_MS_DEFAULT * INT64_C(1000);
    burst.attempts++;
}

/* A failed attempt needs no handling: it times out. */
static void
continue_attempt(struct client *client)
{
    static const uint8_t ping[] = {0x94, 0x00, 0x01, 0xa4, 'p', 'i', 'n', 'g', 0x91, 0x80};
    uint8_t received[TLS_RECORD_BYTES];
    ssize_t got;
    while (client->answer.size == 0 && (got = recv(client->fd, received, sizeof received, 0)) > 0) {
        (void)tls_receive(client->tls, bytes_make(received, (size_t)got), &client->answer,
                          &client->out);
        burst.answered += client->answer.size > 0 ? 1 : 0;
    }
    if (tls_is_open(client->tls) && !client->has_asked) {
        client->has_asked = true;
        tls_send(client->tls, bytes_make(ping, sizeof ping), &client->out);
    }
    if (client->out.size > 0 &&
        send(client->fd, client->out.data, client->out.size, MSG_NOSIGNAL) > 0) {
        buf_clear(&client->out); /* It is far smaller than the socket's buffer. */
    }
}

/* Returns once no socket is ready, so that no attempt times out only because this program is busy.
 */
static void
handle_events(void)
{
    struct epoll_event event;
    for (int wait_ms = POLL_MS; epoll_wait(burst.epoll, &event, 1, wait_ms) == 1; wait_ms = 0) {
        continue_attempt(event.data.ptr);
    }
}

static void
repeat_overdue(struct client *clients, uint32_t count)
{
    int64_t now_us = clock_monotonic_us();
    for (struct client *client = clients; client < clients + count; client++) {
        if (client->answer.size == 0 && now_us >= client->until_us) {
            (void)close(client->fd);
            client->fd = -1;
        }
    }
    for (struct client *client = clients; client < clients + count; client++) {
        if (client->fd < 0) {
            prepare_handshake(client);
            begin_attempt(client);
        }
    }
}

int
main(int argc, char **argv)
{
    char why[TLS_WHY_MAX] = "usage: handshakes PORT CLIENTS SECONDS [CA CERT KEY]";
    if (argc == 7) {
        const struct tls_files files = {.ca = argv[4], .cert = argv[5], .key = argv[6]};
        burst.context = tls_context_for_client(&files, why);
        burst.host = "127.0.0.1";
    } else if (argc == 4) {
        burst.context = tls_context_unverified();
    }
    if (burst.context == NULL) {
        (void)fprintf(stderr, "%s\n", why);
        return 2;
    }
    burst.address = (struct sockaddr_in){.sin_family = AF_INET,
                                         .sin_port = htons((uint16_t)strtoul(argv[1], NULL, 10)),
                                         .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    burst.epoll = epoll_create1(EPOLL_CLOEXEC);
    uint32_t count = (uint32_t)strtoul(argv[2], NULL, 10);
    static struct client *clients; /* Lives until the process ends. */
    clients = mem_zalloc(count * sizeof *clients);
    for (uint32_t i = 0; i < count; i++) {
        prepare_handshake(&clients[i]);
    }
    int64_t begun_us = clock_monotonic_us();
    int64_t until_us = begun_us + strtol(argv[3], NULL, 10) * 1000000;
    for (uint32_t i = 0; i < count; i++) {
        begin_attempt(&clients[i]);
    }
    while (burst.answered < count && clock_monotonic_us() < until_us) {
        handle_events();
        repeat_overdue(clients, count);
    }
    (void)printf("%u %u %lld\n", burst.answered, burst.attempts,
                 (long long)(clock_monotonic_us() - begun_us) / 1000);
    return 0;
}
