/* See keepalive.h. Thread: main. */
#include "keepalive.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/clock.h"

enum { ANSWER_SIZE = 4096, SILENCE_MS = 60000 };

struct connection {
    int fd;
    char answer[ANSWER_SIZE + 1];
    size_t size;
};

struct keepalive {
    int epoll;
    uint32_t count;
    struct connection connections[];
};

static _Noreturn void
exit_with_error(const char *detail)
{
    fprintf(stderr, "gate: %s\n", detail);
    exit(1);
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
        exit_with_error(strerror(errno));
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    return fd;
}

/* Reads available bytes. Returns true once the response is complete. */
static bool
read_response(struct connection *connection, const char *status)
{
    ssize_t got = recv(connection->fd, connection->answer + connection->size,
                       ANSWER_SIZE - connection->size, 0);
    if (got <= 0) {
        exit_with_error(got == 0 ? "closed a connection" : strerror(errno));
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
    if (strncmp(connection->answer + strlen("HTTP/1.1 "), status, strlen(status)) != 0) {
        exit_with_error(connection->answer);
    }
    connection->size = 0;
    return true;
}

struct keepalive *
keepalive_open(const char *port, uint32_t count)
{
    struct keepalive *load = mem_zalloc(sizeof *load + count * sizeof load->connections[0]);
    load->epoll = epoll_create1(EPOLL_CLOEXEC);
    load->count = count;
    for (uint32_t i = 0; i < count; i++) {
        struct epoll_event event = {.events = EPOLLIN, .data.u32 = i};
        load->connections[i].fd = dial(port);
        (void)epoll_ctl(load->epoll, EPOLL_CTL_ADD, load->connections[i].fd, &event);
    }
    return load;
}

static void
send_request(const struct connection *connection, const char *request, int size)
{
    if (size < 0 || size >= KEEPALIVE_REQUEST_SIZE) {
        exit_with_error("the request is too long");
    }
    if (send(connection->fd, request, (size_t)size, MSG_NOSIGNAL) != size) {
        exit_with_error(strerror(errno));
    }
}

uint64_t
keepalive_run(struct keepalive *load, int64_t seconds, const char *status, keepalive_fn format,
              void *context)
{
    struct epoll_event events[KEEPALIVE_CONNECTIONS_MAX];
    char request[KEEPALIVE_REQUEST_SIZE];
    int64_t until_us = clock_monotonic_us() + seconds * 1000000;
    uint64_t begun = 0;
    uint64_t done = 0;
    for (uint32_t i = 0; i < load->count; i++) {
        send_request(&load->connections[i], request, format(context, i, begun++, request));
    }
    while (done < begun) {
        int count = epoll_wait(load->epoll, events, KEEPALIVE_CONNECTIONS_MAX, SILENCE_MS);
        if (count <= 0) {
            exit_with_error("no response for a minute");
        }
        for (int i = 0; i < count; i++) {
            uint32_t index = events[i].data.u32;
            struct connection *connection = &load->connections[index];
            if (!read_response(connection, status)) {
                continue;
            }
            done++;
            if (clock_monotonic_us() < until_us) {
                send_request(connection, request, format(context, index, begun++, request));
            }
        }
    }
    return done;
}

void
keepalive_close(struct keepalive *load)
{
    for (uint32_t i = 0; i < load->count; i++) {
        close(load->connections[i].fd);
    }
    close(load->epoll);
    mem_free(load);
}
