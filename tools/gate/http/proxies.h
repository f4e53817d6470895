/*
 * proxies: reads the headers that the proxies of --trusted-proxy add to a request. Any client can
 * send these headers, so they are ignored on other connections.
 *
 * Thread: that of the HTTP request; proxies_add(): main.
 */
#ifndef GATE_HTTP_PROXIES_H
#define GATE_HTTP_PROXIES_H

#include <microhttpd.h>
#include <netinet/in.h>

#include "common/bytes.h"
#include "gate_limits.h"

struct proxies {
    struct network {
        struct in6_addr address; /* IPv4 addresses are mapped to IPv6. */
        uint32_t bits;
    } items[GATE_PROXIES_MAX];
    uint32_t count;
};

/* Adds ADDRESS or ADDRESS/BITS. Returns false after printing what is wrong. */
bool proxies_add(struct proxies *proxies, const char *text);
/* Returns a hash of the client's address: the last one in X-Forwarded-For that is not a proxy. */
uint64_t proxies_hash_client(const struct proxies *proxies, struct MHD_Connection *connection);
/* Appends the path in X-Forwarded-Prefix, which the proxy has removed from the request. */
void proxies_put_prefix(const struct proxies *proxies, struct MHD_Connection *connection,
                        struct buf *out);

#endif
