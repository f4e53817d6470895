/* See spans.h. Thread: that of the request or webhook. */
#include "spans.h"

#include <curl/curl.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "exporter.h"
#include "gate.h"
#include "http/route.h"
#include "parent.h"
#include "tools/notice.h"
#include "wire/reader.h"

/* Returns NULL unless `parent` is the traceparent of a sampled trace. */
static struct span *
begin_span(const char *parent, enum span_kind kind)
{
    uint64_t id = 0;
    if (!exporter_is_on() || parent == NULL || !notice_is_traceparent(parent) ||
        !parent_is_sampled(parent) || gnutls_rnd(GNUTLS_RND_NONCE, &id, sizeof id) != 0) {
        return NULL;
    }
    struct span *span = mem_alloc(sizeof *span);
    *span = (struct span){.kind = kind, .began_us = clock_monotonic_us()};
    (void)snprintf(span->parent, sizeof span->parent, "%.16s", parent + TRACEPARENT_SPAN);
    (void)snprintf(span->traceparent, sizeof span->traceparent, "00-%.32s-%016llx-%.2s",
                   parent + TRACEPARENT_TRACE, (unsigned long long)(id | 1),
                   parent + TRACEPARENT_FLAGS);
    return span;
}

static void
end_span(struct span *span, const char *name, unsigned status)
{
    if (status != 0) {
        char number[16];
        (void)snprintf(number, sizeof number, "%u", status);
        otlp_add_number(span, "http.response.status_code", status);
        otlp_add_text(span, "error.type", span->has_failed ? number : NULL);
    }
    exporter_add(span, name);
    buf_free(&span->attributes);
    mem_free(span);
}

/* Returns the name of a machine or event from the result, or else from the request; or NULL. */
static const char *
find_name(const struct exchange *exchange, const char *key)
{
    struct qo_value value;
    if (exchange_succeeded(exchange) && qo_result_value(exchange->result, key, &value) &&
        value.type == QO_TYPE_TEXT) {
        return value.text;
    }
    const json_t *given = json_object_get(exchange->given, key);
    const char *name =
        json_string_value(json_array_size(given) == 1 ? json_array_get(given, 0) : given);
    return name != NULL && wire_is_name(bytes_text(name)) ? name : NULL;
}

void
span_record_request(const struct exchange *exchange, unsigned status)
{
    char copy[TRACEPARENT_SIZE];
    struct span *span =
        begin_span(exporter_is_on() ? parent_find(exchange, copy) : NULL, SPAN_SERVER);
    if (span == NULL) {
        return;
    }
    bool is_known =
        route_is_word("GET HEAD POST PUT DELETE CONNECT OPTIONS TRACE PATCH", exchange->method);
    const char *route = exchange->route != NULL ? exchange->route->path : NULL;
    char name[128];
    (void)snprintf(name, sizeof name, "%s%s%s", is_known ? exchange->method : "HTTP",
                   route != NULL ? " " : "", route != NULL ? route : "");
    span->began_us = exchange->began_us;
    span->has_failed = status >= MHD_HTTP_INTERNAL_SERVER_ERROR;
    otlp_add_text(span, "http.request.method", is_known ? exchange->method : "_OTHER");
    otlp_add_text(span, "http.route", route);
    otlp_add_text(span, "url.path", route != NULL ? route : "REDACTED");
    otlp_add_text(span, "url.scheme", exchange->gate->cert_file != NULL ? "https" : "http");
    otlp_add_text(span, "quorder.machine", find_name(exchange, "machine"));
    otlp_add_text(span, "quorder.event", find_name(exchange, "event"));
    otlp_add_text(span, "quorder.error.code", json_string_value(exchange->error_code));
    end_span(span, name, status);
}

static void
add_origin(struct span *span, const char *url)
{
    char *scheme = NULL;
    char *host = NULL;
    char *port = NULL;
    CURLU *parts = curl_url();
    if (curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK &&
        curl_url_get(parts, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
        curl_url_get(parts, CURLUPART_HOST, &host, CURLU_URLENCODE) == CURLUE_OK &&
        curl_url_get(parts, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) == CURLUE_OK) {
        char full[QO_CONSUMER_URL_MAX];
        (void)snprintf(full, sizeof full, "%s://%s:%s/REDACTED", scheme, host, port);
        otlp_add_text(span, "url.full", full);
        otlp_add_text(span, "server.address", host);
        otlp_add_number(span, "server.port", strtoul(port, NULL, 10));
    }
    curl_free(scheme);
    curl_free(host);
    curl_free(port);
    curl_url_cleanup(parts);
}

struct span *
span_begin_webhook(const struct qo_event *event, const char *url)
{
    struct span *span = begin_span(event->trace, SPAN_CLIENT);
    struct qo_value attempt;
    if (span == NULL) {
        return NULL;
    }
    otlp_add_text(span, "http.request.method", "POST");
    add_origin(span, url);
    if (qo_event_value(event, "attempt", &attempt) && attempt.integer > 1) {
        otlp_add_number(span, "http.request.resend_count", (uint64_t)attempt.integer - 1);
    }
    otlp_add_text(span, "quorder.machine", event->machine);
    otlp_add_text(span, "quorder.event", event->event);
    return span;
}

void
span_end_webhook(struct span *span, unsigned status, const char *error)
{
    if (span != NULL) {
        span->has_failed = status / 100 != 2;
        otlp_add_text(span, "error.type", status == 0 ? error : NULL);
        end_span(span, "POST", status);
    }
}
