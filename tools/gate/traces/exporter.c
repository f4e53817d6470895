/* See exporter.h, which names the threads. */
#include "exporter.h"

#include <curl/curl.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/assert.h"
#include "common/clock.h"
#include "gate_limits.h"
#include "http/url.h"
#include "tools/text.h"

struct batch {
    struct buf spans;
    uint64_t count;
};

static struct {
    CURL *curl; /* NULL if traces are off. */
    struct curl_slist *headers;
    const char *service;
    pthread_t thread;
    bool is_failing;
    _Atomic int64_t ends_us; /* 0 until the shutdown. */
    _Atomic uint64_t dropped;
    pthread_mutex_t mutex; /* Protects `queue`. */
    struct batch queue;
} exporter = {.mutex = PTHREAD_MUTEX_INITIALIZER};

bool
exporter_is_on(void)
{
    return exporter.curl != NULL;
}

uint64_t
exporter_count_dropped(void)
{
    return exporter.dropped;
}

void
exporter_add(const struct span *span, const char *name)
{
    pthread_mutex_lock(&exporter.mutex);
    if (exporter.queue.spans.size < GATE_SPANS_BYTES_MAX) {
        otlp_put_span(&exporter.queue.spans, span, name);
        exporter.queue.count++;
    } else {
        exporter.dropped++;
    }
    pthread_mutex_unlock(&exporter.mutex);
}

/* -- The thread ------------------------------------------------------------------------------ */

static void
export_batch(const struct batch *batch)
{
    struct buf body = {0};
    otlp_put_request(&body, exporter.service, buf_bytes(&batch->spans));
    (void)curl_easy_setopt(exporter.curl, CURLOPT_POSTFIELDSIZE, (long)body.size);
    (void)curl_easy_setopt(exporter.curl, CURLOPT_POSTFIELDS, body.data);
    long status = 0;
    CURLcode code = curl_easy_perform(exporter.curl);
    (void)curl_easy_getinfo(exporter.curl, CURLINFO_RESPONSE_CODE, &status);
    bool has_failed = status / 100 != 2;
    if (has_failed && !exporter.is_failing) {
        char answer[32];
        code = code == CURLE_ABORTED_BY_CALLBACK ? CURLE_OPERATION_TIMEDOUT : code;
        (void)snprintf(answer, sizeof answer, "status %ld", status);
        (void)fprintf(stderr,
                      "quorder-gate: warning: cannot export spans: %s; check the collector at "
                      "OTEL_EXPORTER_OTLP_ENDPOINT\n",
                      status != 0 ? answer : curl_easy_strerror(code));
    }
    exporter.is_failing = has_failed;
    exporter.dropped += has_failed ? batch->count : 0;
    buf_free(&body);
}

static void *
run_exports(void *context)
{
    for (bool is_last = false; !is_last;) {
        (void)poll(NULL, 0, GATE_EXPORT_PAUSE_MS);
        is_last = exporter.ends_us != 0;
        pthread_mutex_lock(&exporter.mutex);
        struct batch batch = exporter.queue;
        exporter.queue = (struct batch){0};
        pthread_mutex_unlock(&exporter.mutex);
        if (batch.count > 0) {
            export_batch(&batch);
        }
        buf_free(&batch.spans);
    }
    return context;
}

/* NOLINTBEGIN(bugprone-easily-swappable-parameters,readability-non-const-parameter): see curl.h. */
static int
abort_after_shutdown(void *context, curl_off_t to_receive, curl_off_t received, curl_off_t to_send,
                     curl_off_t sent)
{
    (void)context;
    (void)to_receive;
    (void)received;
    (void)to_send;
    (void)sent;
    return exporter.ends_us != 0 && clock_monotonic_us() > exporter.ends_us;
}

static size_t
discard_response(char *data, size_t size, size_t count, void *context)
{
    (void)data;
    (void)context;
    return size * count;
}
/* NOLINTEND(bugprone-easily-swappable-parameters,readability-non-const-parameter) */

/* -- Start and stop -------------------------------------------------------------------------- */

/* OpenTelemetry treats an empty variable like a missing one. */
static const char *
read_variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

/* `list` has the form NAME=VALUE,NAME=VALUE with percent-encoding, or is NULL. */
static void
add_headers(const char *list)
{
    while (list != NULL && *list != '\0') {
        size_t size = strcspn(list, ",");
        char *line = url_decode(bytes_make(list, size));
        char *equals = line != NULL && strpbrk(line, "\r\n") == NULL ? strchr(line, '=') : NULL;
        if (equals != NULL) {
            *equals = ':';
            exporter.headers = curl_slist_append(exporter.headers, line);
        } else {
            (void)fprintf(stderr, "quorder-gate: warning: ignoring an item of "
                                  "OTEL_EXPORTER_OTLP_HEADERS that is not NAME=VALUE\n");
        }
        mem_free(line);
        list += size + strspn(list + size, ", ");
    }
}

static void
set_options(CURL *curl, const char *endpoint)
{
    const char *ca_file = read_variable("OTEL_EXPORTER_OTLP_CERTIFICATE");
    struct buf url = {0};
    text_format(&url, "%s%sv1/traces", endpoint, endpoint[strlen(endpoint) - 1] == '/' ? "" : "/");
    buf_put_u8(&url, 0);
    add_headers("Content-Type=application/x-protobuf,Expect=");
    add_headers(read_variable("OTEL_EXPORTER_OTLP_HEADERS"));
    bool valid =
        curl_easy_setopt(curl, CURLOPT_URL, url.data) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_HTTPHEADER, exporter.headers) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, discard_response) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, abort_after_shutdown) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)GATE_EXPORT_MS) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L) == CURLE_OK && /* Awaits no lookup. */
        curl_easy_setopt(curl, CURLOPT_USERAGENT, "quorder-gate/" QO_TOOLS_VERSION) == CURLE_OK &&
        (ca_file == NULL || curl_easy_setopt(curl, CURLOPT_CAINFO, ca_file) == CURLE_OK);
    QO_ASSERT(valid); /* Fails only if memory or a feature of libcurl is missing. */
    buf_free(&url);
}

bool
exporter_start(void)
{
    const char *endpoint = read_variable("OTEL_EXPORTER_OTLP_ENDPOINT");
    const char *service = read_variable("OTEL_SERVICE_NAME");
    if (endpoint == NULL) {
        return true;
    }
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
    exporter.service = service != NULL ? service : "quorder-gate";
    exporter.curl = curl_easy_init();
    set_options(exporter.curl, endpoint);
    int error = pthread_create(&exporter.thread, NULL, run_exports, NULL);
    if (error != 0) {
        (void)fprintf(stderr, "quorder-gate: cannot export spans: %s\n", strerror(error));
    }
    return error == 0;
}

void
exporter_stop(void)
{
    if (exporter_is_on()) {
        exporter.ends_us = clock_monotonic_us() + GATE_EXPORT_LAST_MS * INT64_C(1000);
        pthread_join(exporter.thread, NULL);
        curl_easy_cleanup(exporter.curl);
        curl_slist_free_all(exporter.headers);
        curl_global_cleanup();
    }
}
