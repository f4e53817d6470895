/* Checks the address of the database, and chooses its default for TLS. Thread: main. */
#include <arpa/inet.h>
#include <libpq-fe.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "postgres/postgres.h"

/* Returns the value from the URI, or else from the environment. "" if it has none. */
static const char *
find_option(const PQconninfoOption *given, const PQconninfoOption *defaults, const char *name)
{
    const PQconninfoOption *const sources[] = {given, defaults};
    for (size_t i = 0; i < 2; i++) {
        for (const PQconninfoOption *at = sources[i]; at != NULL && at->keyword != NULL; at++) {
            if (strcmp(at->keyword, name) == 0 && at->val != NULL) {
                return at->val;
            }
        }
    }
    return "";
}

/* `hosts` is comma-separated. libpq never uses TLS on a Unix socket. */
static bool
are_local(const char *hosts)
{
    bool is_local = hosts[0] != '\0';
    for (const char *at = hosts; is_local && *at != '\0'; at += strspn(at, ",")) {
        char host[INET6_ADDRSTRLEN];
        uint8_t address[4];
        int size = (int)strcspn(at, ",");
        (void)snprintf(host, sizeof host, "%.*s", size, at);
        is_local = host[0] == '/' || host[0] == '@' || strcmp(host, "localhost") == 0 ||
                   strcmp(host, "::1") == 0 ||
                   (inet_pton(AF_INET, host, address) == 1 && address[0] == IN_LOOPBACKNET);
        at += size;
    }
    return is_local;
}

const char *
postgres_prepare(const char *uri)
{
    PQconninfoOption *given = PQconninfoParse(uri, NULL); /* Its error would quote the URI. */
    if (given == NULL) {
        return "--to has an unknown parameter, or an invalid host or %XX: "
               "postgres://USER@HOST:PORT/DATABASE?NAME=VALUE";
    }
    /* A service that the URI names overrides the environment, and its hosts are unknown here. */
    PQconninfoOption *defaults =
        find_option(given, NULL, "service")[0] == '\0' ? PQconndefaults() : NULL;
    const char *addresses = find_option(given, defaults, "hostaddr");
    if (!are_local(addresses[0] != '\0' ? addresses : find_option(given, defaults, "host"))) {
        /* The variable has the lowest priority, so the user's `sslmode` wins wherever it is set. */
        (void)setenv("PGSSLMODE", "verify-full", 0);
    }
    PQconninfoFree(given);
    PQconninfoFree(defaults);
    return NULL;
}
