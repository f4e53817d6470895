/* See environment.h. Thread: main. */
#include "environment.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "http/url.h"

/* An empty variable counts as a missing one. */
static const char *
read_variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

/* A variable for traces overrides the one for all kinds of telemetry. */
static const char *
choose_variable(const char *for_traces, const char *for_all)
{
    return read_variable(for_traces) != NULL ? for_traces : for_all;
}

/* -- The collector --------------------------------------------------------------------------- */

static bool
is_disabled(void)
{
    const char *value = read_variable("OTEL_SDK_DISABLED");
    bool is_true = value != NULL && strcasecmp(value, "true") == 0;
    if (value != NULL && !is_true && strcasecmp(value, "false") != 0) {
        (void)fprintf(stderr, "quorder-gate: warning: ignoring OTEL_SDK_DISABLED, which must be "
                              "true or false\n");
    }
    return is_true;
}

const char *
environment_endpoint_name(void)
{
    return choose_variable("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "OTEL_EXPORTER_OTLP_ENDPOINT");
}

char *
environment_url(void)
{
    const char *whole = read_variable("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT");
    const char *base = read_variable("OTEL_EXPORTER_OTLP_ENDPOINT");
    if (is_disabled() || (whole == NULL && base == NULL)) {
        return NULL;
    }
    struct buf url = {0};
    if (whole != NULL) {
        buf_format(&url, "%s", whole);
    } else {
        buf_format(&url, "%s%sv1/traces", base, base[strlen(base) - 1] == '/' ? "" : "/");
    }
    buf_put_u8(&url, 0);
    return (char *)url.data;
}

const char *
environment_ca_file(void)
{
    return read_variable(
        choose_variable("OTEL_EXPORTER_OTLP_TRACES_CERTIFICATE", "OTEL_EXPORTER_OTLP_CERTIFICATE"));
}

/* -- Lists of the form NAME=VALUE,NAME=VALUE ------------------------------------------------- */

/* Removes the blanks around the string from `begin` to `end`, then decodes %XX. */
static char *
decode_part(const char *begin, const char *end)
{
    begin += strspn(begin, " \t");
    while (end > begin && (end[-1] == ' ' || end[-1] == '\t')) {
        end--;
    }
    return url_decode(bytes_make(begin, (size_t)(end - begin)));
}

/* Returns false if it rejects the item. */
typedef bool (*item_fn)(void *context, const char *name, const char *value);

/* Passes each well-formed item of a variable to `add`. Returns false if any item is invalid. */
static bool
read_list(const char *variable, item_fn add, void *context)
{
    bool all_valid = true;
    const char *at = read_variable(variable);
    while (at != NULL && at[strspn(at, ", \t")] != '\0') {
        at += strspn(at, ", \t");
        const char *equals = at + strcspn(at, "=,"), *end = at + strcspn(at, ",");
        char *name = decode_part(at, equals);
        char *value = equals < end ? decode_part(equals + 1, end) : NULL;
        if (name == NULL || name[0] == '\0' || value == NULL || !add(context, name, value)) {
            all_valid = false;
        }
        mem_free(name);
        mem_free(value);
        at = end;
    }
    return all_valid;
}

static bool
add_header(void *context, const char *name, const char *value)
{
    struct curl_slist **headers = context;
    if (strpbrk(name, ":; \t\r\n") != NULL || strpbrk(value, "\r\n") != NULL) {
        return false;
    }
    struct buf line = {0};
    buf_format(&line, "%s: %s", name, value);
    buf_put_u8(&line, 0);
    *headers = curl_slist_append(*headers, (const char *)line.data);
    buf_free(&line);
    return true;
}

struct curl_slist *
environment_add_headers(struct curl_slist *headers)
{
    const char *variable =
        choose_variable("OTEL_EXPORTER_OTLP_TRACES_HEADERS", "OTEL_EXPORTER_OTLP_HEADERS");
    if (!read_list(variable, add_header, &headers)) {
        (void)fprintf(stderr,
                      "quorder-gate: warning: ignoring an item of %s that is not NAME=VALUE\n",
                      variable);
    }
    return headers;
}

/* Jansson rejects strings that are not UTF-8, as a collector would. */
static bool
set_attribute(void *attributes, const char *name, const char *value)
{
    return json_object_set_new(attributes, name, json_string(value)) == 0;
}

json_t *
environment_resource(void)
{
    json_t *resource =
        json_pack("{s:s,s:s}", "service.name", "quorder-gate", "service.version", QO_TOOLS_VERSION);
    json_t *given = json_object();
    if (read_list("OTEL_RESOURCE_ATTRIBUTES", set_attribute, given)) {
        (void)json_object_update(resource, given);
    } else {
        (void)fprintf(stderr, "quorder-gate: warning: ignoring OTEL_RESOURCE_ATTRIBUTES, which "
                              "must be a list of NAME=VALUE in percent-encoded UTF-8\n");
    }
    json_decref(given);
    const char *service = read_variable("OTEL_SERVICE_NAME");
    if (service != NULL && !set_attribute(resource, "service.name", service)) {
        (void)fprintf(stderr,
                      "quorder-gate: warning: ignoring OTEL_SERVICE_NAME, which must be UTF-8\n");
    }
    return resource;
}
