/* See tools/endpoints.h. Thread: any. */
#include "tools/endpoints.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/dial.h"
#include "common/host_port.h"
#include "tools/text.h"

/* Returns why `endpoint` is not a valid host:port, or NULL if it is. An IPv6 address is in
 * brackets. */
static const char *
find_problem(struct bytes endpoint)
{
    const char *text = (const char *)endpoint.data;
    size_t colon = endpoint.size;
    if (endpoint.size >= ENDPOINT_SIZE) {
        return "the address is too long";
    }
    for (size_t at = 0; at < endpoint.size;) {
        bool hidden = false;
        uint32_t character = text_next(endpoint, &at, &hidden);
        if (hidden) {
            return "it contains an invisible character";
        }
        if (character == '/') {
            return "omit http:// and slashes, nodes have their own protocol";
        }
        if (character == '"' || character == '\'') {
            return "omit the quotes";
        }
    }
    while (colon > 0 && text[colon - 1] != ':') {
        colon--;
    }
    if (colon == 0 || colon == endpoint.size) {
        return "the port is missing; add it, such as :7401";
    }
    if (colon == 1 || strncmp(text, "[]:", 3) == 0) {
        return "the host is missing";
    }
    struct host_port parts;
    return host_port_split(endpoint, &parts) ? NULL : "the port must be a number from 1 to 65535";
}

void
endpoints_add(struct endpoints *endpoints, struct bytes endpoint)
{
    if (endpoint.data == NULL || find_problem(endpoint) != NULL ||
        endpoints->count == ENDPOINTS_MAX) {
        return;
    }
    for (uint32_t i = 0; i < endpoints->count; i++) {
        if (bytes_equal(bytes_text(endpoints->items[i]), endpoint)) {
            return;
        }
    }
    char *item = endpoints->items[endpoints->count++];
    memcpy(item, endpoint.data, endpoint.size);
    item[endpoint.size] = '\0';
}

/* A list from a configuration file can end with a line break. */
static const char separators[] = ", \t\r\n";

static bool
parse_list(const char *from, const char *text, struct endpoints *endpoints_out)
{
    *endpoints_out = (struct endpoints){.count = 0};
    for (const char *at = text + strspn(text, separators); *at != '\0';
         at += strspn(at, separators)) {
        struct bytes item = bytes_make(at, strcspn(at, separators));
        const char *why = find_problem(item);
        if (why != NULL) {
            fprintf(stderr, "%s must be a comma-separated list of host:port, not '%.*s': %s.\n",
                    from, BYTES_FORMAT(item), why);
            return false;
        }
        if (endpoints_out->count == ENDPOINTS_MAX) {
            fprintf(stderr, "%s can have at most %d addresses.\n", from, (int)ENDPOINTS_MAX);
            return false;
        }
        endpoints_add(endpoints_out, item);
        at += item.size;
    }
    if (endpoints_out->count == 0) { /* The default may be another cluster. */
        fprintf(stderr, "%s is empty; give it the HOST:PORT of a node.\n", from);
    }
    return endpoints_out->count > 0;
}

bool
endpoints_parse(const char *text, struct endpoints *endpoints_out)
{
    return parse_list("--endpoints", text, endpoints_out);
}

bool
endpoints_complete(struct endpoints *endpoints)
{
    const char *variable = getenv("QUORDER_ENDPOINTS");
    return endpoints->count > 0 ||
           parse_list("QUORDER_ENDPOINTS", variable != NULL ? variable : ENDPOINTS_DEFAULT,
                      endpoints);
}

void
endpoints_text(const struct endpoints *endpoints, const char *between, char *out, size_t size)
{
    size_t used = 0;
    out[0] = '\0';
    for (uint32_t i = 0; i < endpoints->count && used < size; i++) {
        int written =
            snprintf(out + used, size - used, "%s%s", i == 0 ? "" : between, endpoints->items[i]);
        used += written > 0 ? (size_t)written : 0;
    }
}

static int
probe_address(const struct addrinfo *address, int timeout_ms)
{
    int error = 0;
    socklen_t size = sizeof error;
    int fd = dial_socket(address->ai_family);
    if (fd < 0) {
        return errno;
    }
    if (connect(fd, address->ai_addr, address->ai_addrlen) != 0) {
        struct pollfd wait = {.fd = fd, .events = POLLOUT};
        error = errno;
        if (error == EINPROGRESS) {
            int ready = poll(&wait, 1, timeout_ms);
            error = ready == 0 ? ETIMEDOUT : ready < 0 ? errno : 0;
        }
        if (error == 0 && getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0) {
            error = errno;
        }
    }
    if (error == 0 && dial_met_itself(fd)) {
        error = ECONNREFUSED;
    }
    close(fd);
    return error;
}

int
endpoints_probe(const char *endpoint, int timeout_ms)
{
    struct addrinfo *addresses = NULL;
    int unresolved = host_port_look_up(endpoint, &addresses);
    if (unresolved != 0) {
        return unresolved;
    }
    int error = EHOSTUNREACH;
    for (const struct addrinfo *at = addresses; at != NULL && error != 0; at = at->ai_next) {
        error = probe_address(at, timeout_ms);
    }
    freeaddrinfo(addresses);
    return error;
}

const char *
endpoints_why(int error)
{
    /* Errors of the resolver are negative, unlike errno. */
    return error < 0 ? gai_strerror(error) : strerror(error);
}

int
endpoints_probe_all(const struct endpoints *endpoints, int timeout_ms)
{
    int first = 0;
    for (uint32_t i = 0; i < endpoints->count; i++) {
        int error = endpoints_probe(endpoints->items[i], timeout_ms);
        if (error == 0) {
            return 0;
        }
        first = first != 0 ? first : error;
    }
    return first;
}
