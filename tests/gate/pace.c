/*
 * Compares how fast orders are created through a gateway and through libquorder. The two
 * measurements alternate.
 *
 *   pace ENDPOINTS GATE_PORT SECONDS ROUNDS CLIENTS
 *
 * CLIENTS requests are always pending. Through libquorder, they are calls of one client; through
 * the gateway, each has its own keep-alive connection. Every response is checked. Prints one line
 * per round, `through libquorder N, through the gate N`, in orders per second. Threads: main, and
 * libquorder's thread.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"
#include "quorder.h"

enum { CLIENTS_MAX = 1024, ANSWER_SIZE = 4096 };

static _Noreturn void
exit_with_error(const char *what, const char *detail)
{
    fprintf(stderr, "pace: %s: %s\n", what, detail);
    exit(1);
}

/* -- Through libquorder ---------------------------------------------------------------------- */

struct calls {
    struct qo_client *client;
    pthread_mutex_t mutex;
    pthread_cond_t ended;
    int64_t until_us;
    uint64_t begun, done, under_way;
    char prefix[32];
};

static void answered(struct qo_result *result, void *context);

static void
create(struct calls *calls)
{
    char id[64];
    (void)snprintf(id, sizeof id, "%s-%llu", calls->prefix, (unsigned long long)calls->begun++);
    struct qo_request request = {.method = QO_METHOD_CREATE, .id = id, .machine = "bench"};
    if (qo_call_async(calls->client, &request, answered, calls) != QO_CODE_OK) {
        exit_with_error("libquorder", "does not accept the call");
    }
}

static void
answered(struct qo_result *result, void *context)
{
    struct calls *calls = context;
    if (qo_result_outcome(result) != QO_OUTCOME_OK) {
        exit_with_error("libquorder", qo_result_failure(result)->message);
    }
    qo_result_free(result);
    pthread_mutex_lock(&calls->mutex);
    calls->done++;
    if (clock_monotonic_us() < calls->until_us) {
        create(calls);
    } else if (--calls->under_way == 0) {
        pthread_cond_signal(&calls->ended);
    }
    pthread_mutex_unlock(&calls->mutex);
}

static double
through_library(const char *endpoints, int64_t seconds, int round, uint64_t clients)
{
    struct qo_options options = {.endpoints = endpoints};
    struct calls calls = {.client = qo_client_open(&options), .under_way = clients};
    int64_t begin_us = clock_monotonic_us();
    pthread_mutex_init(&calls.mutex, NULL);
    pthread_cond_init(&calls.ended, NULL);
    (void)snprintf(calls.prefix, sizeof calls.prefix, "library-%d-%d", (int)getpid(), round);
    calls.until_us = begin_us + seconds * 1000000;
    pthread_mutex_lock(&calls.mutex);
    for (uint64_t i = 0; i < clients; i++) {
        create(&calls);
    }
    while (calls.under_way > 0) {
        pthread_cond_wait(&calls.ended, &calls.mutex);
    }
    pthread_mutex_unlock(&calls.mutex);
    double took_s = (double)(clock_monotonic_us() - begin_us) / 1e6;
    qo_client_close(calls.client);
    return (double)calls.done / took_s;
}

/* -- Through the gate ------------------------------------------------------------------------ */

struct connection {
    int fd;
    char answer[ANSWER_SIZE + 1];
    size_t size;
};

static void
post(const struct connection *connection, int round, uint64_t number)
{
    char body[96];
    char request[256];
    int size = snprintf(body, sizeof body, "{\"id\":\"gate-%d-%d-%llu\",\"machine\":\"bench\"}",
                        (int)getpid(), round, (unsigned long long)number);
    size =
        snprintf(request, sizeof request,
                 "POST /orders HTTP/1.1\r\nHost: gate\r\nContent-Length: %d\r\n\r\n%s", size, body);
    if (send(connection->fd, request, (size_t)size, MSG_NOSIGNAL) != size) {
        exit_with_error("gate", strerror(errno));
    }
}

static int
dial(const char *port)
{
    const int yes = 1;
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)strtoul(port, NULL, 10)),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof address) != 0) {
        exit_with_error("gate", strerror(errno));
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    return fd;
}

/* Reads available bytes. Returns true once the response is complete. */
static bool
read_response(struct connection *connection)
{
    ssize_t got = recv(connection->fd, connection->answer + connection->size,
                       ANSWER_SIZE - connection->size, 0);
    if (got <= 0) {
        exit_with_error("gate", got == 0 ? "closed a connection" : strerror(errno));
    }
    connection->size += (size_t)got;
    connection->answer[connection->size] = '\0';
    const char *length = strstr(connection->answer, "Content-Length: ");
    const char *body = strstr(connection->answer, "\r\n\r\n");
    if (body == NULL || length == NULL ||
        (size_t)(body + 4 - connection->answer) + strtoul(length + 16, NULL, 10) !=
            connection->size) {
        return false;
    }
    if (strncmp(connection->answer, "HTTP/1.1 201", 12) != 0) {
        exit_with_error("gate", connection->answer);
    }
    connection->size = 0;
    return true;
}

/* Opens the connections for all rounds and returns an epoll descriptor for them. */
static int
dial_all(const char *port, struct connection *connections, uint64_t clients)
{
    int epoll = epoll_create1(EPOLL_CLOEXEC);
    for (uint64_t i = 0; i < clients; i++) {
        struct epoll_event event = {.events = EPOLLIN, .data.ptr = &connections[i]};
        connections[i].fd = dial(port);
        (void)epoll_ctl(epoll, EPOLL_CTL_ADD, connections[i].fd, &event);
    }
    return epoll;
}

static double
through_gate(int epoll, const struct connection *connections, int64_t seconds, int round,
             uint64_t clients)
{
    struct epoll_event events[CLIENTS_MAX];
    int64_t begin_us = clock_monotonic_us();
    int64_t until_us = begin_us + seconds * 1000000;
    uint64_t begun = 0;
    uint64_t done = 0;
    uint64_t under_way = clients;
    for (uint64_t i = 0; i < clients; i++) {
        post(&connections[i], round, begun++);
    }
    while (under_way > 0) {
        int count = epoll_wait(epoll, events, CLIENTS_MAX, 60000);
        if (count <= 0) {
            exit_with_error("gate", "no response for a minute");
        }
        for (int i = 0; i < count; i++) {
            if (!read_response(events[i].data.ptr)) {
                continue;
            }
            done++;
            if (clock_monotonic_us() < until_us) {
                post(events[i].data.ptr, round, begun++);
            } else {
                under_way--;
            }
        }
    }
    return (double)done / ((double)(clock_monotonic_us() - begin_us) / 1e6);
}

int
main(int argc, char **argv)
{
    if (argc != 6) {
        exit_with_error("usage", "pace ENDPOINTS GATE_PORT SECONDS ROUNDS CLIENTS");
    }
    int64_t seconds = strtoll(argv[3], NULL, 10);
    int rounds = (int)strtol(argv[4], NULL, 10);
    uint64_t clients = strtoull(argv[5], NULL, 10);
    if (seconds < 1 || rounds < 1 || clients < 1 || clients > CLIENTS_MAX) {
        exit_with_error("usage", "1 or more of each, and at most 1024 clients");
    }
    static struct connection connections[CLIENTS_MAX];
    int epoll = dial_all(argv[2], connections, clients);
    for (int round = 0; round < rounds; round++) {
        double library = through_library(argv[1], seconds, round, clients);
        printf("through libquorder %.0f, through the gate %.0f\n", library,
               through_gate(epoll, connections, seconds, round, clients));
        (void)fflush(stdout);
    }
    return 0;
}
