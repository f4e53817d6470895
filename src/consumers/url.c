/* See consumers/url.h. Thread: any; pure. */
#include "consumers/url.h"

#include <ctype.h>
#include <strings.h>

static bool
is_one_of(uint8_t c, const char *set)
{
    return c != 0 && strchr(set, c) != NULL;
}

/* Returns the size of the scheme and its "://", or 0 if the scheme is not http or https. */
static size_t
scheme_size(struct bytes text)
{
    static const char *const schemes[] = {"http://", "https://"};
    for (size_t i = 0; i < sizeof schemes / sizeof schemes[0]; i++) {
        size_t size = strlen(schemes[i]);
        if (text.size >= size && strncasecmp((const char *)text.data, schemes[i], size) == 0) {
            return size;
        }
    }
    return 0;
}

/* Returns the size of the host at the start of `text`, or 0 if there is no valid host. */
static size_t
host_size(struct bytes text)
{
    size_t size = 0;
    if (text.size > 0 && text.data[0] == '[') {
        for (size = 1;
             size < text.size && (isalnum(text.data[size]) || is_one_of(text.data[size], ":.%"));) {
            size++;
        }
        return size > 2 && size < text.size && text.data[size] == ']' ? size + 1 : 0;
    }
    /* Bytes above 127 belong to an international name. */
    while (size < text.size && (text.data[size] > 127 || isalnum(text.data[size]) ||
                                is_one_of(text.data[size], "-._~"))) {
        size++;
    }
    return size;
}

/* Reports whether the text after a host is empty, or a colon with an optional port. */
static bool
is_port(struct bytes text)
{
    uint32_t port = 0;
    for (size_t i = 1; i < text.size; i++) {
        if (!isdigit(text.data[i]) || port > UINT16_MAX) {
            return false;
        }
        port = port * 10 + (uint32_t)(text.data[i] - '0');
    }
    return text.size == 0 ||
           (text.data[0] == ':' && port <= UINT16_MAX && (text.size == 1 || port > 0));
}

bool
consumer_url_parse(struct bytes text, struct consumer_url *url_out)
{
    const size_t scheme = scheme_size(text);
    size_t host = scheme, end = scheme;
    if (scheme == 0 || memchr(text.data, ' ', text.size) != NULL) {
        return false;
    }
    for (; end < text.size && !is_one_of(text.data[end], "/?#"); end++) {
        /* Parsers of URLs disagree about the host if there is a backslash or a second `@`. */
        if (text.data[end] == '\\' || (text.data[end] == '@' && host != scheme)) {
            return false;
        }
        host = text.data[end] == '@' ? end + 1 : host;
    }
    struct bytes host_port = bytes_make(text.data + host, end - host);
    size_t size = host_size(host_port);
    *url_out = (struct consumer_url){bytes_make(text.data, scheme),
                                     bytes_make(host_port.data, size), host_port};
    return size > 0 && is_port(bytes_make(host_port.data + size, host_port.size - size));
}
