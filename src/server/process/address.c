/* See address.h. Thread: any. */
#include "process/address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/dial.h"
#include "common/host_port.h"

enum { CONNECT_TIMEOUT_MS = 1000 };

bool
address_valid(const char *address, char *why_out)
{
    struct host_port parts;
    char all[QO_ADDRESS_MAX + 1] = "";
    const char *colon = strrchr(address, ':');
    /* Rejects "*" and an empty host. The user means all local addresses, but the resolver
     * would return only the loopback address. `all` is the address to suggest instead. */
    if (colon == address || strncmp(address, "*:", 2) == 0) {
        (void)snprintf(all, sizeof all, "0.0.0.0%s", colon);
    }
    if (host_port_split(bytes_text(all), &parts)) {
        (void)snprintf(why_out, ADDRESS_WHY_MAX,
                       "\"%.64s\" is not host:port; use %.64s for all local addresses", address,
                       all);
        return false;
    }
    if (!host_port_split(bytes_text(address), &parts) || strpbrk(parts.host, "/ ") != NULL) {
        (void)snprintf(why_out, ADDRESS_WHY_MAX,
                       "\"%.64s\" is not host:port with a port from 1 to 65535", address);
        return false;
    }
    return true;
}

bool
address_resolve(const char *address, struct sockaddr_storage *out, char *why_out)
{
    struct addrinfo *found = NULL;
    int failed = host_port_look_up(address, &found);
    if (failed != 0) {
        (void)snprintf(why_out, ADDRESS_WHY_MAX, "%s", gai_strerror(failed));
        return false;
    }
    memset(out, 0, sizeof *out);
    memcpy(out, found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    return true;
}

static bool
is_loopback(const struct in6_addr *ip)
{
    return IN6_IS_ADDR_LOOPBACK(ip) ||
           (IN6_IS_ADDR_V4MAPPED(ip) && ip->s6_addr[12] == IN_LOOPBACKNET);
}

static bool
is_loopback_v4(const struct in_addr *ip)
{
    return ntohl(ip->s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

bool
address_is_loopback(const struct sockaddr_storage *where)
{
    return where->ss_family == AF_INET6
               ? is_loopback(&((const struct sockaddr_in6 *)where)->sin6_addr)
               : is_loopback_v4(&((const struct sockaddr_in *)where)->sin_addr);
}

bool
address_names_loopback(const char *address)
{
    struct host_port parts;
    struct in6_addr ip;
    struct in_addr ip_v4;
    return host_port_split(bytes_text(address), &parts) &&
           (strcasecmp(parts.host, "localhost") == 0 ||
            (inet_pton(AF_INET, parts.host, &ip_v4) == 1 && is_loopback_v4(&ip_v4)) ||
            (inet_pton(AF_INET6, parts.host, &ip) == 1 && is_loopback(&ip)));
}

static socklen_t
sockaddr_size(const struct sockaddr_storage *where)
{
    return where->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
}

/* Returns a bound socket, or a negative errno. */
static int
open_socket(const struct sockaddr_storage *where, bool listens)
{
    const int yes = 1;
    int fd = socket(where->ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
        bind(fd, (const struct sockaddr *)where, sockaddr_size(where)) != 0 ||
        (listens && listen(fd, ADDRESS_BACKLOG) != 0)) {
        int why = errno;
        if (fd >= 0) {
            (void)close(fd);
        }
        return -why;
    }
    return fd;
}

int
address_listen(const struct sockaddr_storage *where)
{
    return open_socket(where, true);
}

bool
address_served(const struct sockaddr_storage *where)
{
    int fd = dial_socket(where->ss_family), error = 0;
    socklen_t size = sizeof error;
    if (fd < 0) {
        return true;
    }
    if (connect(fd, (const struct sockaddr *)where, sockaddr_size(where)) != 0) {
        struct pollfd wait = {.fd = fd, .events = POLLOUT};
        error = errno;
        /* A connection to the same host succeeds or fails at once, unless a listener's queue is
         * full. So a timeout also means that a program listens. */
        if (error == EINPROGRESS && poll(&wait, 1, CONNECT_TIMEOUT_MS) == 1) {
            (void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
        }
    }
    bool served = error != ECONNREFUSED && !(error == 0 && dial_met_itself(fd));
    (void)close(fd);
    return served;
}

bool
address_can_listen(const char *address, char *why_out)
{
    struct sockaddr_storage where;
    if (!address_resolve(address, &where, why_out)) {
        return false;
    }
    /* If this socket listened, a waiting client could connect to it, and would then be reset. */
    int fd = open_socket(&where, false);
    if (fd >= 0) {
        (void)close(fd);
        return true;
    }
    (void)snprintf(why_out, ADDRESS_WHY_MAX, "%s", strerror(-fd));
    return fd == -EADDRINUSE && !address_served(&where);
}

static in_port_t *
sockaddr_port(struct sockaddr_storage *where)
{
    return where->ss_family == AF_INET6 ? &((struct sockaddr_in6 *)where)->sin6_port
                                        : &((struct sockaddr_in *)where)->sin_port;
}

static bool
sockaddr_covers(struct sockaddr_storage listener, struct sockaddr_storage target)
{
    const struct sockaddr_storage any = {.ss_family = listener.ss_family};
    if (*sockaddr_port(&listener) != *sockaddr_port(&target)) {
        return false;
    }
    *sockaddr_port(&listener) = *sockaddr_port(&target) = 0;
    if (memcmp(&listener, &any, sockaddr_size(&any)) != 0) {
        return memcmp(&listener, &target, sockaddr_size(&listener)) == 0;
    }
    int fd = open_socket(&target, false); /* Only an address of this host can be bound. */
    if (fd >= 0) {
        (void)close(fd);
    }
    return fd >= 0;
}

bool
address_covers(const char *listen, const char *address)
{
    char why[ADDRESS_WHY_MAX];
    struct sockaddr_storage listener;
    struct addrinfo *found = NULL;
    bool covers = strcmp(listen, address) == 0;
    if (covers || !address_resolve(listen, &listener, why) ||
        host_port_look_up(address, &found) != 0) {
        return covers;
    }
    for (const struct addrinfo *at = found; at != NULL && !covers; at = at->ai_next) {
        struct sockaddr_storage target = {0};
        memcpy(&target, at->ai_addr, at->ai_addrlen);
        covers = sockaddr_covers(listener, target);
    }
    freeaddrinfo(found);
    return covers;
}

bool
address_reserve_port(const char *address, char *out, char *why_out)
{
    const int host_size = (int)(strrchr(address, ':') - address);
    struct sockaddr_storage where;
    (void)snprintf(out, QO_ADDRESS_MAX + 1, "%.*s:65535", host_size, address);
    if (!address_valid(out, why_out)) {
        (void)snprintf(why_out, ADDRESS_WHY_MAX, "the host is invalid");
        return false;
    }
    if (!address_resolve(out, &where, why_out)) {
        return false;
    }
    in_port_t *port = sockaddr_port(&where);
    socklen_t size = sockaddr_size(&where);
    *port = 0;
    /* This socket stays open and never listens, so address_listen() can bind the port too. */
    int fd = open_socket(&where, false);
    if (fd < 0 || getsockname(fd, (struct sockaddr *)&where, &size) != 0) {
        (void)snprintf(why_out, ADDRESS_WHY_MAX, "%s", strerror(fd < 0 ? -fd : errno));
        if (fd >= 0) {
            (void)close(fd);
        }
        return false;
    }
    (void)snprintf(out, QO_ADDRESS_MAX + 1, "%.*s:%u", host_size, address, (unsigned)ntohs(*port));
    return true;
}
