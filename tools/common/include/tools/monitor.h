/*
 * monitor: the HTTP server of the option --metrics-listen. It serves /metrics, /livez and /readyz.
 *
 * Limit: MONITOR_CONNECTIONS_MAX connections. Thread: main; threads of libmicrohttpd answer the
 * requests, and so run the callbacks.
 */
#ifndef TOOLS_MONITOR_H
#define TOOLS_MONITOR_H

#include <stdbool.h>

#include "common/bytes.h"

#define MONITOR_CONNECTIONS_MAX 64U
#define MONITOR_SILENCE_S 10U /* An idle connection is closed after this time. */
#define MONITOR_REASON_SIZE 1536

struct monitor {
    /* Appends the program's metrics in the text format of Prometheus. The monitor adds
     * quorder_start_time_seconds. */
    void (*write_metrics)(void *context, struct buf *out);
    /* Returns false, and fills `reason_out`, if the program cannot do its work. */
    bool (*is_ready)(void *context, char reason_out[MONITOR_REASON_SIZE]);
    void *context;
    /* is_ready() can block. Each connection then gets a thread, so that /livez does not wait. */
    bool blocks;
    bool is_port_taken;        /* The reason why monitor_start() has failed. */
    int64_t started_at_us;     /* Wall-clock time. */
    struct MHD_Daemon *daemon; /* NULL unless the server runs. */
};

/* `address` is HOST:PORT. On failure, fills `reason_out` and returns false. */
bool monitor_start(struct monitor *monitor, const char *address,
                   char reason_out[MONITOR_REASON_SIZE]);
/* Waits for the callbacks in progress. Does nothing if the server does not run. */
void monitor_stop(struct monitor *monitor);

/* Appends the lines HELP and TYPE of the metric whose name is `prefix` followed by `name`. */
void monitor_describe(struct buf *out, const char *prefix, const char *name, const char *type,
                      const char *help);

#endif
