/* See origins.h. Thread: any. */
#include "origins.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

void
origin_set_own(struct gate *gate)
{
    size_t size = strlen(gate->listen);
    /* Browsers omit the default port. */
    const char *port = gate->cert_file != NULL ? ":443" : ":80";
    if (size > strlen(port) && strcmp(gate->listen + size - strlen(port), port) == 0) {
        size -= strlen(port);
    }
    (void)snprintf(gate->own_origin, sizeof gate->own_origin, "%s://%.*s",
                   gate->cert_file != NULL ? "https" : "http", (int)size, gate->listen);
}

bool
origin_is_listed(const struct gate *gate, const char *origin)
{
    for (uint32_t i = 0; i < gate->origins_count; i++) {
        if (strcmp(origin, gate->origins[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool
header_equals(struct MHD_Connection *connection, const char *name, const char *expected)
{
    const char *value = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
    return value != NULL && strcasecmp(value, expected) == 0;
}

static bool
is_own_page(const struct gate *gate, struct MHD_Connection *connection, const char *origin)
{
    if (!origin_is_valid(origin) ||
        (strncmp(origin, "http:", 5) != 0 && strncmp(origin, "https:", 6) != 0)) {
        return false;
    }
    /* Browsers send this header only to https and localhost. It also works behind a proxy that
     * replaces `Host`. */
    if (header_equals(connection, "Sec-Fetch-Site", "same-origin")) {
        return true;
    }
    const char *host = strstr(origin, "://") + 3;
    if (!header_equals(connection, "Host", host)) {
        return false;
    }
    if (strncmp(origin, "https:", 6) == 0) {
        return gate->cert_file != NULL ||
               strcmp(host, gate->listen) != 0; /* Or a proxy ends TLS. */
    }
    return gate->cert_file == NULL;
}

bool
origin_allowed(const struct gate *gate, struct MHD_Connection *connection, const char *origin)
{
    return origin == NULL || strcmp(origin, gate->own_origin) == 0 ||
           origin_is_listed(gate, origin) || is_own_page(gate, connection, origin);
}

bool
origin_uses_https(const struct gate *gate, struct MHD_Connection *connection)
{
    const char *origin = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Origin");
    const char *proxied =
        MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "X-Forwarded-Proto");
    return gate->cert_file != NULL || (origin != NULL && strncmp(origin, "https:", 6) == 0) ||
           (proxied != NULL && strncasecmp(proxied, "https", 5) == 0);
}

bool
origin_is_valid(const char *text)
{
    /* Browsers send schemes and hosts in lower case. */
    size_t scheme = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789+-.");
    if (scheme == 0 || strncmp(text + scheme, "://", 3) != 0) {
        return false;
    }
    const char *host = text + scheme + 3;
    return host[0] != '\0' &&
           host[strspn(host, "abcdefghijklmnopqrstuvwxyz0123456789._-:[]")] == '\0';
}
