/* See exporter.h, which names the threads. */
#include "exporter.h"

#include <curl/curl.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/entropy.h"
#include "environment.h"
#include "gate_limits.h"
#include "http/outgoing.h"
#include "http/pool.h"

struct batch {
    struct buf spans;
    uint64_t count;
};

static struct {
    CURL *curl; /* NULL if traces are off. */
    struct pool *pool;
    struct curl_slist *headers;
    json_t *resource;
    pthread_t thread;
    bool is_failing;
    int64_t resumes_us;      /* Nothing is sent before this time. */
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

struct attempt {
    CURLcode code;
    long status; /* 0 without a response. */
    curl_off_t retry_after_s;
};

static struct attempt
post_body(void)
{
    struct pool *pool = pool_attach(&exporter.pool, exporter.curl);
    struct attempt attempt = {.code = curl_easy_perform(exporter.curl)};
    (void)curl_easy_getinfo(exporter.curl, CURLINFO_RESPONSE_CODE, &attempt.status);
    (void)curl_easy_getinfo(exporter.curl, CURLINFO_RETRY_AFTER, &attempt.retry_after_s);
    pool_detach(&exporter.pool, pool, exporter.curl, attempt.code);
    return attempt;
}

/* OTLP asks for a retry after these statuses, and if the connection fails or breaks. */
static bool
is_transient(const struct attempt *attempt)
{
    if (attempt->status != 0) {
        return attempt->status == 429 || (attempt->status >= 502 && attempt->status <= 504);
    }
    return attempt->code == CURLE_COULDNT_RESOLVE_HOST || attempt->code == CURLE_COULDNT_CONNECT ||
           attempt->code == CURLE_SEND_ERROR || attempt->code == CURLE_RECV_ERROR ||
           attempt->code == CURLE_GOT_NOTHING;
}

/* Returns the collector's Retry-After, or else an exponential backoff with jitter. */
static int64_t
retry_delay_ms(const struct attempt *attempt, uint32_t retries)
{
    if (attempt->retry_after_s > GATE_EXPORT_RETRY_AFTER_S) {
        return GATE_EXPORT_RETRY_AFTER_S * INT64_C(1000);
    }
    if (attempt->retry_after_s > 0) {
        return attempt->retry_after_s * 1000;
    }
    uint32_t half_ms = (uint32_t)GATE_EXPORT_RETRY_MS / 2 << retries, jitter = 0;
    entropy_fill(&jitter, sizeof jitter);
    return half_ms + jitter % half_ms;
}

/* Returns false if the gateway stops before the next attempt is due. */
static bool
await_retry(void)
{
    while (clock_monotonic_us() < exporter.resumes_us) {
        if (exporter.ends_us != 0 && exporter.ends_us < exporter.resumes_us) {
            return false;
        }
        (void)poll(NULL, 0, GATE_EXPORT_PAUSE_MS);
    }
    return true;
}

static void
warn_of_failure(const struct attempt *attempt)
{
    char answer[32];
    CURLcode code =
        attempt->code == CURLE_ABORTED_BY_CALLBACK ? CURLE_OPERATION_TIMEDOUT : attempt->code;
    (void)snprintf(answer, sizeof answer, "status %ld", attempt->status);
    (void)fprintf(
        stderr, "quorder-gate: warning: cannot export spans: %s; check the collector at %s\n",
        attempt->status != 0 ? answer : curl_easy_strerror(code), environment_endpoint_name());
}

static void
export_batch(const struct batch *batch)
{
    struct buf body = {0};
    otlp_put_request(&body, exporter.resource, buf_bytes(&batch->spans));
    (void)curl_easy_setopt(exporter.curl, CURLOPT_POSTFIELDSIZE, (long)body.size);
    (void)curl_easy_setopt(exporter.curl, CURLOPT_POSTFIELDS, body.data);
    struct attempt attempt = {.code = CURLE_OPERATION_TIMEDOUT};
    /* The delay after the last attempt applies to the next batch. */
    for (uint32_t retries = 0; retries < GATE_EXPORT_ATTEMPTS && await_retry(); retries++) {
        attempt = post_body();
        if (!is_transient(&attempt)) {
            break;
        }
        exporter.resumes_us = clock_monotonic_us() + retry_delay_ms(&attempt, retries) * 1000;
    }
    bool has_failed = attempt.status / 100 != 2;
    if (has_failed && !exporter.is_failing) {
        warn_of_failure(&attempt);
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
    pool_retire(&exporter.pool);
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

static void
set_options(CURL *curl)
{
    exporter.headers = curl_slist_append(NULL, "Content-Type: application/x-protobuf");
    exporter.headers = curl_slist_append(exporter.headers, "Expect:"); /* Removes that header. */
    exporter.headers = environment_add_headers(exporter.headers);
    bool valid =
        curl_easy_setopt(curl, CURLOPT_HTTPHEADER, exporter.headers) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, discard_response) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, abort_after_shutdown) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L) == CURLE_OK;
    QO_ASSERT(valid); /* Fails only if memory or a feature of libcurl is missing. */
}

bool
exporter_start(void)
{
    char *url = environment_url();
    if (url == NULL) {
        return true;
    }
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
    exporter.resource = environment_resource();
    exporter.curl = outgoing_new(url, GATE_EXPORT_MS,
                                 (struct outgoing_trust){.instead = environment_ca_file()});
    mem_free(url);
    set_options(exporter.curl);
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
        json_decref(exporter.resource);
        curl_global_cleanup();
    }
}
