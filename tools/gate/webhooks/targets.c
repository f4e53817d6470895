/* See targets.h. Thread: any. */
#include "webhooks/targets.h"

#include <ctype.h>
#include <curl/curl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/bytes.h"
#include "http/origins.h"

/* -- Origins --------------------------------------------------------------------------------- */

/* Writes the origin of a URL as scheme://host:port, in lower case. Uses libcurl's parser, because
 * libcurl also sends the webhook. This ensures that the checked host is the one that receives the
 * webhook. Returns false if `url` is not an http or https URL. */
static bool
read_origin(const char *url, char out[ORIGIN_SIZE])
{
    char *scheme = NULL, *host = NULL, *port = NULL;
    CURLU *parsed = curl_url();
    bool valid = parsed != NULL && curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK &&
                 curl_url_get(parsed, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
                 curl_url_get(parsed, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
                 curl_url_get(parsed, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) == CURLUE_OK &&
                 (strcmp(scheme, "http") == 0 || strcmp(scheme, "https") == 0);
    if (valid) {
        int size = snprintf(out, ORIGIN_SIZE, "%s://%s:%s", scheme, host, port);
        valid = size > 0 && size < ORIGIN_SIZE;
        for (char *at = out; *at != '\0'; at++) {
            *at = (char)tolower((unsigned char)*at);
        }
    }
    curl_free(scheme);
    curl_free(host);
    curl_free(port);
    curl_url_cleanup(parsed);
    return valid;
}

bool
targets_add(struct targets *targets, const char *origin)
{
    if (strcmp(origin, "https://*") == 0) {
        targets->public_https = true;
        return true;
    }
    if (targets->count == GATE_WEBHOOK_ORIGINS_MAX || !origin_is_valid(origin) ||
        !read_origin(origin, targets->origins[targets->count])) {
        return false;
    }
    targets->count++;
    return true;
}

bool
targets_set_proxy(struct targets *targets, const char *url)
{
    char origin[ORIGIN_SIZE];
    targets->proxy = url;
    return read_origin(url, origin);
}

/* `host` has no brackets and no final dot. */
static bool
host_may_be_public(const char *host)
{
    const struct addrinfo numeric = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    if (getaddrinfo(host, NULL, &numeric, &found) == 0) {
        bool is_public = address_is_public(found->ai_addr);
        freeaddrinfo(found);
        return is_public;
    }
    /* No top-level domain begins with a digit, so a proxy might read such a name as an address. */
    const char *dot = strrchr(host, '.');
    const char *last = dot != NULL ? dot + 1 : host;
    return isalpha((unsigned char)last[0]) != 0 && strcasecmp(last, "localhost") != 0 &&
           strchr(host, ':') == NULL;
}

/* Checks the host in the form in which libcurl passes it to a proxy. */
static bool
url_may_be_public(const char *url)
{
    char *host = NULL;
    CURLU *parsed = curl_url();
    bool may = curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK &&
               curl_url_get(parsed, CURLUPART_HOST, &host, CURLU_PUNYCODE) == CURLUE_OK &&
               host[0] != '\0';
    if (may) {
        char *last = host + strlen(host) - 1;
        if (*last == ']' || *last == '.') {
            *last = '\0';
        }
        may = host_may_be_public(host + (host[0] == '['));
    }
    curl_free(host);
    curl_url_cleanup(parsed);
    return may;
}

enum target
targets_find(const struct targets *targets, const char *url)
{
    char origin[ORIGIN_SIZE];
    if (!read_origin(url, origin)) {
        return TARGET_REFUSED;
    }
    for (uint32_t i = 0; i < targets->count; i++) {
        if (strcmp(origin, targets->origins[i]) == 0) {
            return TARGET_ALLOWED;
        }
    }
    bool encrypted = strncmp(origin, "https:", 6) == 0;
    return targets->public_https && encrypted && (targets->proxy == NULL || url_may_be_public(url))
               ? TARGET_PUBLIC
               : TARGET_REFUSED;
}

/* -- Addresses ------------------------------------------------------------------------------- */

struct range {
    uint8_t prefix[16];
    uint8_t bits;
};

static bool
is_in_range(const uint8_t *address, const struct range *range)
{
    size_t whole = range->bits / 8;
    uint8_t mask = (uint8_t)(0xff00 >> range->bits % 8);
    return memcmp(address, range->prefix, whole) == 0 &&
           (mask == 0 || (address[whole] & mask) == range->prefix[whole]);
}

static bool
is_in_ranges(const uint8_t *address, const struct range *ranges, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (is_in_range(address, &ranges[i])) {
            return true;
        }
    }
    return false;
}

static bool
is_public_v4(const uint8_t address[4])
{
    static const struct range special[] = {
        {{0}, 8},             /* This network. */
        {{10}, 8},            /* Private. */
        {{100, 64}, 10},      /* Carrier-grade NAT. */
        {{127}, 8},           /* Loopback. */
        {{169, 254}, 16},     /* Link-local, including the metadata services of clouds. */
        {{172, 16}, 12},      /* Private. */
        {{192, 0, 0}, 24},    /* Reserved for protocols. */
        {{192, 0, 2}, 24},    /* Documentation. */
        {{192, 88, 99}, 24},  /* Relays to IPv6. */
        {{192, 168}, 16},     /* Private. */
        {{198, 18}, 15},      /* Benchmarks. */
        {{198, 51, 100}, 24}, /* Documentation. */
        {{203, 0, 113}, 24},  /* Documentation. */
        {{224}, 3},           /* Multicast, reserved, broadcast. */
    };
    return !is_in_ranges(address, special, sizeof special / sizeof special[0]);
}

static bool
is_public_v6(const uint8_t address[16])
{
    static const struct range global = {{0x20}, 3},
                              special[] = {
                                  {{0x20, 0x01}, 23}, /* Reserved for protocols, such as Teredo. */
                                  {{0x20, 0x01, 0x0d, 0xb8}, 32}, /* Documentation. */
                                  {{0x20, 0x02}, 16}, /* 6to4, which contains an IPv4 address. */
                                  {{0x3f, 0xff}, 20}, /* Documentation. */
                              };
    /* An address in these ranges ends with an IPv4 address, which is the real destination. */
    static const struct range with_v4[] = {
        {{[10] = 0xff, [11] = 0xff}, 96}, /* ::ffff:0:0/96 */
        {{0x00, 0x64, 0xff, 0x9b}, 96},   /* NAT64 */
    };
    if (is_in_ranges(address, with_v4, sizeof with_v4 / sizeof with_v4[0])) {
        return is_public_v4(address + 12);
    }
    return is_in_range(address, &global) &&
           !is_in_ranges(address, special, sizeof special / sizeof special[0]);
}

bool
address_is_public(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET) {
        struct sockaddr_in v4;
        memcpy(&v4, address, sizeof v4);
        return is_public_v4((const uint8_t *)&v4.sin_addr);
    }
    if (address->sa_family == AF_INET6) {
        struct sockaddr_in6 v6;
        memcpy(&v6, address, sizeof v6);
        return is_public_v6(v6.sin6_addr.s6_addr);
    }
    return false;
}
