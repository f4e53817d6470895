/* See link_state.h: looks up the address of a member. Thread: the loop. */
#include <netdb.h>
#include <netinet/in.h>
#include <stdlib.h>

#include "common/assert.h"
#include "common/host_port.h"
#include "link_state.h"

static bool
split_address(const char *address, struct host_port *out)
{
    return host_port_split(bytes_text(address), out) && out->port[0] != '0' &&
           (address[0] == '[' || strchr(out->host, ':') == NULL);
}

bool
links_address_valid(const char *address)
{
    struct host_port parts;
    struct sockaddr_in6 ipv6;
    return split_address(address, &parts) &&
           (address[0] != '[' || uv_ip6_addr(parts.host, 0, &ipv6) == 0);
}

static void
lookup_done(uv_getaddrinfo_t *lookup, int status, struct addrinfo *found)
{
    struct conn *conn = lookup->data;
    struct link_addresses *addresses = &conn->addresses;
    bool open = conn->state == CONN_LOOKUP;
    for (const struct addrinfo *info = found;
         info != NULL && open && addresses->count < QO_LINK_ADDRESSES_MAX; info = info->ai_next) {
        QO_ASSERT(info->ai_addrlen <= sizeof addresses->list[0]);
        memcpy(&addresses->list[addresses->count++], info->ai_addr, info->ai_addrlen);
    }
    uv_freeaddrinfo(found);
    if (open && !conn_dial_next(conn)) {
        links_ended(conn, status != 0 ? status : UV_EADDRNOTAVAIL);
    }
    conn_unref(conn);
}

int
link_look_up(struct conn *conn)
{
    struct host_port parts;
    struct sockaddr_storage *first = &conn->addresses.list[0];
    struct sockaddr_in ipv4;
    struct sockaddr_in6 ipv6;
    if (!split_address(conn->peer->address, &parts)) {
        return UV_EINVAL;
    }
    int port = (int)strtoul(parts.port, NULL, 10);
    if (uv_ip4_addr(parts.host, port, &ipv4) == 0) {
        memcpy(first, &ipv4, sizeof ipv4);
        conn->addresses.count = 1;
        return 1;
    }
    if (uv_ip6_addr(parts.host, port, &ipv6) == 0) {
        memcpy(first, &ipv6, sizeof ipv6);
        conn->addresses.count = 1;
        return 1;
    }
    /* Names are looked up for each dial, because their addresses may change. */
    static const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    conn->lookup.data = conn;
    int status = uv_getaddrinfo(conn->links->loop, &conn->lookup, lookup_done, parts.host,
                                parts.port, &hints);
    conn->references += status == 0;
    return status;
}
