/* See address.h. Thread: main. */
#include "address.h"

#include <stdio.h>
#include <string.h>

#include "common/hash.h"

enum { TOPIC_MAX = 249 };

static bool
skip_prefix(const char **text, const char *prefix)
{
    bool matches = strncmp(*text, prefix, strlen(prefix)) == 0;
    *text += matches ? strlen(prefix) : 0;
    return matches;
}

/* Decodes %XX in the text from `at` to `end`. Returns false if an escape is invalid, or if the
 * result does not fit. */
static bool
decode_part(const char *at, const char *end, char *out, size_t size)
{
    size_t count = 0;
    for (; at < end; at++) {
        uint8_t byte = (uint8_t)*at;
        if (byte == '%') {
            if (end - at < 3 || !hash_from_hex(bytes_make(at + 1, 2), &byte, 1)) {
                return false;
            }
            at += 2;
        }
        if (byte == 0 || count + 1 == size) {
            return false;
        }
        out[count++] = (char)byte;
    }
    out[count] = '\0';
    return true;
}

bool
address_is_topic(const char *name)
{
    size_t size = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");
    return size > 0 && size <= TOPIC_MAX && name[size] == '\0';
}

static const char *
parse_kafka(const char *text, struct address *address)
{
    const char *slash = strchr(text, '/');
    if (slash == NULL || !address_is_topic(slash + 1)) {
        return "needs a topic of letters, digits, '.', '_' and '-': kafka://HOST:PORT/TOPIC";
    }
    for (const char *at = text; at <= slash; at += strcspn(at, ",/") + 1) {
        struct bytes broker = bytes_make(at, strcspn(at, ",/"));
        if (memchr(broker.data, '@', broker.size) != NULL) {
            return "cannot contain credentials; put them in --kafka-config";
        }
        if (!host_port_split(broker, &address->server)) {
            return "needs a host and a port: kafka://HOST:PORT/TOPIC";
        }
    }
    address->kind = ADDRESS_KAFKA;
    (void)snprintf(address->brokers, sizeof address->brokers, "%.*s", (int)(slash - text), text);
    (void)snprintf(address->name, sizeof address->name, "%s", slash + 1);
    return NULL;
}

/* Parses [USER[:PASSWORD]@]HOST[:PORT], with the defaults of the AMQP URI specification. */
static bool
parse_authority(const char *text, const char *end, struct address *address)
{
    const char *host = end;
    while (host > text && host[-1] != '@') {
        host--;
    }
    (void)snprintf(address->user, sizeof address->user, "guest");
    (void)snprintf(address->password, sizeof address->password, "guest");
    if (host > text) {
        const char *colon = memchr(text, ':', (size_t)(host - text));
        if (!decode_part(text, colon != NULL ? colon : host - 1, address->user,
                         sizeof address->user) ||
            (colon != NULL &&
             !decode_part(colon + 1, host - 1, address->password, sizeof address->password))) {
            return false;
        }
    }
    bool has_port = end > host && end[-1] != ']' && memchr(host, ':', (size_t)(end - host)) != NULL;
    const char *port = address->tls ? ":5671" : ":5672";
    (void)snprintf(address->brokers, sizeof address->brokers, "%.*s%s", (int)(end - host), host,
                   has_port ? "" : port);
    return host_port_split(bytes_text(address->brokers), &address->server);
}

static const char *
parse_amqp(const char *text, bool is_source, struct address *address)
{
    const char *path = text + strcspn(text, "/?"), *query = path + strcspn(path, "?");
    const char *name = query;
    address->kind = ADDRESS_AMQP;
    if (!parse_authority(text, path, address)) {
        return "has an invalid user, host or port: amqp://USER@HOST:PORT/VHOST";
    }
    if (query - path <= 1) {
        (void)snprintf(address->vhost, sizeof address->vhost, "/");
    } else if (memchr(path + 1, '/', (size_t)(query - path - 1)) != NULL ||
               !decode_part(path + 1, query, address->vhost, sizeof address->vhost)) {
        return "has an invalid virtual host; write '/' as %2F";
    }
    if (!skip_prefix(&name, is_source ? "?queue=" : "?exchange=") || name[0] == '\0' ||
        strchr(name, '&') != NULL ||
        !decode_part(name, name + strlen(name), address->name, sizeof address->name)) {
        return is_source ? "must end with ?queue=QUEUE" : "must end with ?exchange=EXCHANGE";
    }
    return NULL;
}

/* libpq parses the rest. It would take a part of a password with '@' or '/' for the host, the port
 * or the database, and quote it in its errors. */
static const char *
parse_postgres(const char *uri, const char *text, struct address *address)
{
    text += strcspn(text, "@/");
    (void)skip_prefix(&text, "@");
    if (text[strcspn(text, "@?")] == '@') {
        return "has an invalid user or password; write '@' as %40, and '/' as %2F";
    }
    address->kind = ADDRESS_POSTGRES;
    address->uri = uri;
    return NULL;
}

const char *
address_parse_option(const char *text, bool is_source, struct address *address_out)
{
    const char *whole = text;
    *address_out = (struct address){.kind = ADDRESS_DIRECTORY};
    if (strlen(text) >= ADDRESS_SIZE) {
        return "is too long";
    }
    if (skip_prefix(&text, "kafka://")) {
        return parse_kafka(text, address_out);
    }
    address_out->tls = skip_prefix(&text, "amqps://");
    if (address_out->tls || skip_prefix(&text, "amqp://")) {
        return parse_amqp(text, is_source, address_out);
    }
    if (!is_source && (skip_prefix(&text, "postgres://") || skip_prefix(&text, "postgresql://"))) {
        return parse_postgres(whole, text, address_out);
    }
    if (!is_source && skip_prefix(&text, "dir:")) {
        address_out->path = text;
        return text[0] != '\0' ? NULL : "needs a directory: dir:PATH";
    }
    return is_source ? "must begin with kafka://, amqp:// or amqps://"
                     : "must begin with kafka://, amqp://, amqps://, postgres:// or dir:";
}
