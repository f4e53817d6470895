/* See metrics.h. Thread: any. */
#include "metrics.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/histogram.h"
#include "common/list.h"
#include "feed/streams.h"
#include "health.h"
#include "http/route.h"
#include "net/heap.h"
#include "net/https.h"
#include "net/listener.h"
#include "tools/monitor.h"
#include "traces/exporter.h"
#include "watch/watch.h"

#define PREFIX "quorder_gate_"

enum { STATUS_FIRST = 100, STATUS_END = 600, LABELS_SIZE = 128 };

/* Labels need no escapes: routes are constants, and a consumer's name has only letters, digits and
 * punctuation other than quotes and backslashes. */
struct route_counts {
    char labels[LABELS_SIZE];
    unsigned success; /* The route's usual status. */
    uint64_t statuses[STATUS_END - STATUS_FIRST];
    struct histogram durations;
};

struct webhook_counts {
    struct list_link link;
    char labels[LABELS_SIZE];
    uint64_t running, delivered, failed;
    struct histogram durations;
};

static const struct route *first_route;
static size_t routes_count;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* Protects all counters. */
static struct route_counts *requests; /* One for each route, and a last one for other requests. */
static struct list consumers;

/* -- Counting -------------------------------------------------------------------------------- */

void
metrics_start(const struct route *routes)
{
    first_route = routes;
    while (routes[routes_count].path != NULL) {
        routes_count++;
    }
    requests = mem_zalloc((routes_count + 1) * sizeof *requests);
    for (size_t i = 0; i <= routes_count; i++) {
        bool is_route = i < routes_count;
        (void)snprintf(requests[i].labels, LABELS_SIZE, "method=\"%s\",route=\"%s\"",
                       is_route ? routes[i].method : "other", is_route ? routes[i].path : "other");
        requests[i].success = is_route ? route_status(&routes[i]) : MHD_HTTP_NOT_FOUND;
    }
}

void
metrics_stop(void)
{
    mem_free(requests);
    requests = NULL;
}

void
metrics_count_request(const struct route *route, unsigned status, int64_t took_us)
{
    size_t index = route != NULL ? (size_t)(route - first_route) : routes_count;
    /* Not an assertion: a missing count does less harm than the end of the process. */
    if (requests == NULL || index > routes_count || status < STATUS_FIRST || status >= STATUS_END) {
        return;
    }
    pthread_mutex_lock(&mutex);
    requests[index].statuses[status - STATUS_FIRST]++;
    histogram_add(&requests[index].durations, &histogram_us, took_us);
    pthread_mutex_unlock(&mutex);
}

struct webhook_counts *
metrics_add_consumer(const char *name)
{
    struct webhook_counts *counts = mem_zalloc(sizeof *counts);
    (void)snprintf(counts->labels, LABELS_SIZE, "consumer=\"%s\"", name);
    pthread_mutex_lock(&mutex);
    list_append(&consumers, &counts->link);
    pthread_mutex_unlock(&mutex);
    return counts;
}

void
metrics_remove_consumer(struct webhook_counts *counts)
{
    pthread_mutex_lock(&mutex);
    list_remove(&consumers, &counts->link);
    pthread_mutex_unlock(&mutex);
    mem_free(counts);
}

void
metrics_begin_webhook(struct webhook_counts *counts)
{
    pthread_mutex_lock(&mutex);
    counts->running++;
    pthread_mutex_unlock(&mutex);
}

void
metrics_end_webhook(struct webhook_counts *counts, bool delivered, int64_t took_us)
{
    pthread_mutex_lock(&mutex);
    counts->running--;
    counts->delivered += delivered;
    counts->failed += !delivered;
    histogram_add(&counts->durations, &histogram_us, took_us);
    pthread_mutex_unlock(&mutex);
}

/* -- Writing --------------------------------------------------------------------------------- */

/* Writes nothing for an empty histogram, because most routes are never used. */
static void
write_durations(struct buf *out, const char *name, const char *labels,
                const struct histogram *durations)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i <= histogram_us.count; i++) {
        count += durations->counts[i];
    }
    if (count > 0) {
        histogram_put(out, PREFIX, name, labels, durations, &histogram_us);
    }
}

/* Prometheus does not see an increase if a counter first appears with the value 1. So the statuses
 * that alerts use are written even while they are 0. */
static void
write_statuses(struct buf *out, const struct route_counts *counts)
{
    for (unsigned status = STATUS_FIRST; status < STATUS_END; status++) {
        uint64_t count = counts->statuses[status - STATUS_FIRST];
        if (count > 0 || status == counts->success || status == MHD_HTTP_SERVICE_UNAVAILABLE ||
            status == MHD_HTTP_GATEWAY_TIMEOUT) {
            buf_format(out, PREFIX "requests_total{%s,status=\"%u\"} %" PRIu64 "\n", counts->labels,
                       status, count);
        }
    }
}

static void
write_requests(struct buf *out)
{
    monitor_describe(out, PREFIX, "requests_total", "counter",
                     "Responses, by method, route and status.");
    for (size_t i = 0; i <= routes_count; i++) {
        write_statuses(out, &requests[i]);
    }
    monitor_describe(out, PREFIX, "request_duration_seconds", "histogram",
                     "Time from the head of a request to the start of its response.");
    for (size_t i = 0; i <= routes_count; i++) {
        write_durations(out, "request_duration_seconds", requests[i].labels,
                        &requests[i].durations);
    }
}

static void
write_webhooks(struct buf *out)
{
    monitor_describe(out, PREFIX, "webhooks_total", "counter",
                     "Attempts to deliver a webhook, by consumer and result.");
    LIST_EACH (struct webhook_counts, counts, &consumers, link) {
        buf_format(out, PREFIX "webhooks_total{%s,result=\"delivered\"} %" PRIu64 "\n",
                   counts->labels, counts->delivered);
        buf_format(out, PREFIX "webhooks_total{%s,result=\"failed\"} %" PRIu64 "\n", counts->labels,
                   counts->failed);
    }
    monitor_describe(out, PREFIX, "webhook_duration_seconds", "histogram",
                     "Duration of an attempt to deliver a webhook.");
    LIST_EACH (struct webhook_counts, counts, &consumers, link) {
        write_durations(out, "webhook_duration_seconds", counts->labels, &counts->durations);
    }
    monitor_describe(out, PREFIX, "webhooks_in_progress", "gauge",
                     "Webhooks that wait for the receiver's response.");
    LIST_EACH (struct webhook_counts, counts, &consumers, link) {
        buf_format(out, PREFIX "webhooks_in_progress{%s} %" PRIu64 "\n", counts->labels,
                   counts->running);
    }
}

static void
write_gauges(struct gate *gate, struct buf *out)
{
    uint32_t watches = 0;
    uint32_t articles = 0;
    watches_count(gate->watches, &watches, &articles);
    monitor_describe(out, PREFIX, "requests_in_progress", "gauge",
                     "Requests without a complete response, except streams and long polls.");
    buf_format(out, PREFIX "requests_in_progress %u\n", atomic_load(&gate->requests));
    monitor_describe(out, PREFIX, "streams", "gauge", "Open streams.");
    buf_format(out, PREFIX "streams{type=\"feed\"} %u\n", streams_count(gate->streams));
    buf_format(out, PREFIX "streams{type=\"watch\"} %u\n", watches);
    monitor_describe(out, PREFIX, "watched_resources", "gauge", "Resources that streams watch.");
    buf_format(out, PREFIX "watched_resources %u\n", articles);
}

static void
write_gauge(struct buf *out, const char *name, const char *help, int64_t value)
{
    monitor_describe(out, PREFIX, name, "gauge", help);
    buf_format(out, PREFIX "%s %" PRId64 "\n", name, value);
}

static void
write_capacity(struct buf *out)
{
    write_gauge(out, "connections", "Connections of HTTP clients.", heap_connections());
    write_gauge(out, "connections_max", "Limit of these connections.", GATE_CONNECTIONS_MAX);
    write_gauge(out, "files", "Open files of the process.", listener_count_files());
    write_gauge(out, "files_max", "Number of open files at which new connections are rejected.",
                listener_files_max());
    const struct connection_closures closures = connections_count_closures();
    monitor_describe(out, PREFIX, "connections_shed_total", "counter",
                     "Connections that were closed because of --idle-connections.");
    buf_format(out, PREFIX "connections_shed_total{way=\"response\"} %" PRIu64 "\n",
               closures.responses);
    buf_format(out, PREFIX "connections_shed_total{way=\"eviction\"} %" PRIu64 "\n",
               closures.evictions);
}

void
metrics_write_expiry(const struct gate *gate, struct buf *out)
{
    static const char name[] = "quorder_tls_certificate_expiry_seconds";
    if (gate->cert_file != NULL) {
        monitor_describe(out, "", name, "gauge",
                         "Earliest expiry in the gateway's certificate chain, in Unix time.");
        buf_format(out, "%s %lld\n", name, (long long)https_expiry_s());
    }
}

void
metrics_write(void *gate, struct buf *out)
{
    char reason[MONITOR_REASON_SIZE];
    write_gauge(out, "ready", "1 while /readyz succeeds.", health_is_ready(gate, reason));
    pthread_mutex_lock(&mutex);
    write_requests(out);
    write_webhooks(out);
    pthread_mutex_unlock(&mutex);
    write_gauges(gate, out);
    write_capacity(out);
    monitor_describe(out, PREFIX, "spans_dropped_total", "counter",
                     "Spans that did not reach the collector.");
    buf_format(out, PREFIX "spans_dropped_total %llu\n",
               (unsigned long long)exporter_count_dropped());
    metrics_write_expiry(gate, out);
}
