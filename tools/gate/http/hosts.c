/* See hosts.h. Thread: any. */
#include "hosts.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/host_port.h"

bool
hosts_add(struct gate *gate, const char *name)
{
    static const char characters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    if (name[0] == '\0' || name[strspn(name, characters)] != '\0') {
        fprintf(stderr,
                "quorder-gate: --allow-host needs a name without a scheme or a port, such as "
                "orders.example, not '%s'\n",
                name);
        return false;
    }
    if (gate->hosts_count == GATE_ORIGINS_MAX) {
        fprintf(stderr, "quorder-gate: at most %u --allow-host options are allowed\n",
                GATE_ORIGINS_MAX);
        return false;
    }
    gate->hosts[gate->hosts_count++] = name;
    return true;
}

static bool
is_loopback_address(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET) {
        const struct sockaddr_in *v4 = (const void *)address;
        return ntohl(v4->sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    }
    const struct sockaddr_in6 *v6 = (const void *)address;
    return address->sa_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr);
}

/* Resolves the name, because a host's own name often is a loopback address. */
static bool
listens_on_loopback(const struct gate *gate)
{
    struct addrinfo *addresses = NULL;
    if (host_port_look_up(gate->listen, &addresses) != 0) {
        return true; /* The listener reports the failure. */
    }
    bool is_loopback = is_loopback_address(addresses->ai_addr);
    freeaddrinfo(addresses);
    return is_loopback;
}

void
hosts_prepare(struct gate *gate)
{
    /* A gateway for owners is never open: without access control, it serves no orders. */
    gate->checks_hosts = !gate->for_owners && (gate->hosts_count > 0 || listens_on_loopback(gate));
}

/* Compares two values of the form host[:port], without their ports. */
static bool
is_same_host(const char *one, const char *other)
{
    size_t size = strcspn(one, ":");
    return strcspn(other, ":") == size && strncasecmp(one, other, size) == 0;
}

static bool
is_known_host(const struct gate *gate, const char *host)
{
    bool is_address = host[0] == '[' || strspn(host, "0123456789.") == strcspn(host, ":");
    bool is_known =
        is_address || is_same_host(host, "localhost") || is_same_host(host, gate->listen);
    for (uint32_t i = 0; i < gate->hosts_count && !is_known; i++) {
        is_known = is_same_host(host, gate->hosts[i]);
    }
    for (uint32_t i = 0; i < gate->origins_count && !is_known; i++) {
        is_known = is_same_host(host, strstr(gate->origins[i], "://") + 3);
    }
    return is_known;
}

enum host_verdict
hosts_check(const struct gate *gate, const char *host)
{
    /* Browsers always send the header. */
    if (!gate->checks_hosts || host == NULL || is_known_host(gate, host)) {
        return HOST_ALLOWED;
    }
    bool has_answered = atomic_load(&gate->is_access_known); /* It is set after `access_on`. */
    if (atomic_load(&gate->access_on)) {
        return HOST_ALLOWED;
    }
    return has_answered ? HOST_FORBIDDEN : HOST_UNDECIDED;
}
