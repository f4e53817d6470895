/* See proxies.h, which names the threads. */
#include "proxies.h"

#include <arpa/inet.h>
#include <stdio.h>

#include "headers.h"
#include "rates.h"
#include "tools/options.h"

static struct in6_addr
map_to_ipv6(struct in_addr address)
{
    struct in6_addr mapped = {.s6_addr = {[10] = 0xff, [11] = 0xff}};
    memcpy(&mapped.s6_addr[12], &address, sizeof address);
    return mapped;
}

/* Returns the number of bits of the address, or 0 if it is invalid. */
static uint32_t
parse_address(const char *text, size_t size, struct in6_addr *out)
{
    char copy[INET6_ADDRSTRLEN + 1];
    struct in_addr ipv4;
    (void)snprintf(copy, sizeof copy, "%.*s", (int)size, text);
    if (inet_pton(AF_INET, copy, &ipv4) == 1) {
        *out = map_to_ipv6(ipv4);
        return 32;
    }
    return inet_pton(AF_INET6, copy, out) == 1 ? 128 : 0;
}

bool
proxies_add(struct proxies *proxies, const char *text)
{
    struct in6_addr address;
    size_t size = strcspn(text, "/");
    uint32_t width = parse_address(text, size, &address);
    uint64_t bits = width;
    if (width == 0 || proxies->count == GATE_PROXIES_MAX) {
        (void)fprintf(stderr,
                      "quorder-gate: --trusted-proxy needs an IP address or a network such as "
                      "10.0.0.0/8, at most %u times; not '%s'\n",
                      GATE_PROXIES_MAX, text);
        return false;
    }
    if (text[size] == '/' &&
        !parse_natural("the prefix of --trusted-proxy", text + size + 1, 1, width, &bits)) {
        return false;
    }
    proxies->items[proxies->count++] = (struct network){address, 128 - width + (uint32_t)bits};
    return true;
}

static bool
is_proxy(const struct proxies *proxies, struct in6_addr address)
{
    for (uint32_t i = 0; i < proxies->count; i++) {
        const uint8_t *network = proxies->items[i].address.s6_addr;
        uint32_t whole = proxies->items[i].bits / 8;
        uint32_t rest = proxies->items[i].bits % 8;
        if (memcmp(network, address.s6_addr, whole) == 0 &&
            (rest == 0 || (network[whole] ^ address.s6_addr[whole]) >> (8 - rest) == 0)) {
            return true;
        }
    }
    return false;
}

static struct in6_addr
peer_of(struct MHD_Connection *connection)
{
    const void *peer =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
    return ((const struct sockaddr *)peer)->sa_family == AF_INET6
               ? ((const struct sockaddr_in6 *)peer)->sin6_addr
               : map_to_ipv6(((const struct sockaddr_in *)peer)->sin_addr);
}

/* Some proxies add a port: 192.0.2.1:4711, [2001:db8::1]:4711. */
static bool
parse_forwarded(const char *item, struct in6_addr *out)
{
    item += strspn(item, " \t[");
    return parse_address(item, strcspn(item, " \t]"), out) > 0 ||
           parse_address(item, strcspn(item, ":"), out) > 0;
}

uint64_t
proxies_hash_client(const struct proxies *proxies, struct MHD_Connection *connection)
{
    struct sockaddr_in6 client = {.sin6_family = AF_INET6, .sin6_addr = peer_of(connection)};
    char *list = proxies->count > 0 ? headers_join(connection, "X-Forwarded-For") : NULL;
    while (list != NULL && is_proxy(proxies, client.sin6_addr)) {
        char *comma = strrchr(list, ',');
        if (!parse_forwarded(comma != NULL ? comma + 1 : list, &client.sin6_addr) ||
            comma == NULL) {
            break;
        }
        *comma = '\0';
    }
    mem_free(list);
    return rates_hash_address((const struct sockaddr *)&client);
}

void
proxies_put_prefix(const struct proxies *proxies, struct MHD_Connection *connection,
                   struct buf *out)
{
    const char *prefix =
        MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "X-Forwarded-Prefix");
    if (prefix == NULL || !is_proxy(proxies, peer_of(connection))) {
        return;
    }
    size_t size =
        strspn(prefix, "/-._~%0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ");
    /* Two slashes would begin the name of another host. */
    if (prefix[0] == '/' && prefix[1] != '/' && prefix[size] == '\0') {
        buf_append(out, prefix, prefix[size - 1] == '/' ? size - 1 : size);
    }
}
