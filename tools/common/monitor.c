/* See tools/monitor.h, which names the threads. */
#include "tools/monitor.h"

#include <errno.h>
#include <microhttpd.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/host_port.h"
#include "tools/text.h"

static void
write_start_time(const struct monitor *monitor, struct buf *out)
{
    static const char name[] = "quorder_start_time_seconds";
    monitor_describe(out, "", name, "gauge", "Start of the process, in Unix time.");
    buf_format(out, "%s %.6f\n", name, (double)monitor->started_at_us / 1e6);
}

/* Appends the body, and returns the status. */
static unsigned
write_health_page(const struct monitor *monitor, const char *method, const char *path,
                  struct buf *body)
{
    char reason[MONITOR_REASON_SIZE];
    if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
        buf_format(body, "only GET and HEAD are allowed\n");
        return MHD_HTTP_METHOD_NOT_ALLOWED;
    }
    if (strcmp(path, "/metrics") == 0) {
        monitor->write_metrics(monitor->context, body);
        write_start_time(monitor, body);
        return MHD_HTTP_OK;
    }
    if (strcmp(path, "/livez") != 0 && strcmp(path, "/readyz") != 0) {
        buf_format(body, "the paths are /metrics, /livez and /readyz\n");
        return MHD_HTTP_NOT_FOUND;
    }
    bool is_healthy = strcmp(path, "/livez") == 0 || monitor->is_ready(monitor->context, reason);
    text_show(body, bytes_text(is_healthy ? "ok" : reason));
    buf_put_u8(body, '\n');
    return is_healthy ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE;
}

/* Answers at the first call, so the library reads no body and then closes the connection. The
 * library dictates the signature. */
/* NOLINTBEGIN(readability-function-size,readability-non-const-parameter) */
static enum MHD_Result
answer_health_request(void *monitor, struct MHD_Connection *connection, const char *path,
                      const char *method, const char *version, const char *data, size_t *size,
                      void **state)
{
    struct buf body = {0};
    (void)version;
    (void)data;
    (void)size;
    (void)state;
    unsigned status = write_health_page(monitor, method, path, &body);
    struct MHD_Response *response =
        MHD_create_response_from_buffer(body.size, body.data, MHD_RESPMEM_MUST_COPY);
    buf_free(&body);
    if (response == NULL) {
        return MHD_NO;
    }
    (void)MHD_add_response_header(response, "Content-Type",
                                  strcmp(path, "/metrics") == 0 ? "text/plain; version=0.0.4"
                                                                : "text/plain; charset=utf-8");
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    (void)MHD_add_response_header(response, "Allow", "GET, HEAD");
    enum MHD_Result result = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return result;
}
/* NOLINTEND(readability-function-size,readability-non-const-parameter) */

/* No page has parameters, and one without a value can crash libmicrohttpd 1.0.1. */
static void *
drop_query(void *context, const char *target, struct MHD_Connection *connection)
{
    char *query = target != NULL ? strchr(target, '?') : NULL;
    (void)context;
    (void)connection;
    if (query != NULL) {
        query[1] = '\0';
    }
    return NULL;
}

bool
monitor_start(struct monitor *monitor, const char *address, char reason[MONITOR_REASON_SIZE])
{
    struct addrinfo *found = NULL;
    monitor->is_port_taken = false;
    monitor->started_at_us = clock_wall_us();
    int unresolved = host_port_look_up(address, &found);
    if (unresolved != 0) {
        (void)snprintf(reason, MONITOR_REASON_SIZE, "cannot resolve %s: %s", address,
                       gai_strerror(unresolved));
        return false;
    }
    unsigned flags = MHD_USE_POLL_INTERNAL_THREAD;
    flags |= found->ai_family == AF_INET6 ? MHD_USE_DUAL_STACK : 0;
    flags |= monitor->blocks ? MHD_USE_THREAD_PER_CONNECTION : 0;
    monitor->daemon = MHD_start_daemon(
        flags, 0, NULL, NULL, answer_health_request, monitor, MHD_OPTION_SOCK_ADDR, found->ai_addr,
        MHD_OPTION_CONNECTION_LIMIT, MONITOR_CONNECTIONS_MAX, MHD_OPTION_CONNECTION_TIMEOUT,
        MONITOR_SILENCE_S, MHD_OPTION_URI_LOG_CALLBACK, drop_query, NULL, MHD_OPTION_END);
    if (monitor->daemon == NULL) {
        monitor->is_port_taken = errno == EADDRINUSE;
        (void)snprintf(reason, MONITOR_REASON_SIZE, "cannot listen on %s: %s", address,
                       strerror(errno));
    }
    freeaddrinfo(found);
    return monitor->daemon != NULL;
}

void
monitor_stop(struct monitor *monitor)
{
    if (monitor->daemon != NULL) {
        MHD_stop_daemon(monitor->daemon);
        monitor->daemon = NULL;
    }
}

void
monitor_describe(struct buf *out, const char *prefix, const char *name, const char *type,
                 const char *help)
{
    buf_format(out, "# HELP %s%s %s\n# TYPE %s%s %s\n", prefix, name, help, prefix, name, type);
}
