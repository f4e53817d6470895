/*
 * targets: the addresses to which the gateway may send webhooks.
 *
 * With --webhook-allow, the operator allows single origins (scheme, host and port), or uses a
 * wildcard to allow HTTPS to every host with a public address. Whether an address is public is
 * checked for each connection, because a host name can resolve to another address at any time. A
 * proxy resolves names itself, so with a proxy, the gateway can only check the URL.
 *
 * Thread: any, after the last targets_add().
 */
#ifndef GATE_WEBHOOKS_TARGETS_H
#define GATE_WEBHOOKS_TARGETS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "gate_limits.h"

enum { ORIGIN_SIZE = 300 }; /* A scheme, a host name of 253 bytes, a port and a NUL. */

struct targets {
    char origins[GATE_WEBHOOK_ORIGINS_MAX][ORIGIN_SIZE]; /* Each as scheme://host:port. */
    uint32_t count;
    bool public_https;
    const char *proxy;   /* The URL of --webhook-proxy, or NULL. */
    const char *ca_file; /* --webhook-ca-file, or NULL. */
};

enum target {
    TARGET_REFUSED,
    TARGET_PUBLIC, /* Allowed if the host has a public address. */
    TARGET_ALLOWED,
};

/* Adds the value of --webhook-allow. Returns false if the value is neither an origin nor the
 * wildcard for HTTPS, or if `origins` is full. */
bool targets_add(struct targets *targets, const char *origin);
/* Sets `proxy`. Returns false if the value is not an http or https URL. */
bool targets_set_proxy(struct targets *targets, const char *url);
enum target targets_find(const struct targets *targets, const char *url);

/* Reports whether an address belongs to a host on the internet: not to the local host, a private
 * network, or a range with a special purpose (IANA's registries of special-purpose addresses). */
bool address_is_public(const struct sockaddr *address);

#endif
