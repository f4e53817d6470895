/* See health.h. Thread: that of the HTTP request. */
#include "health.h"

#include <stdio.h>

#include "common/bytes.h"
#include "gate.h"
#include "metrics.h"
#include "oidc/oidc.h"
#include "tools/pending.h"

static enum MHD_Result
answer_line(struct exchange *exchange, unsigned status, const char *line)
{
    char text[QO_ERROR_MESSAGE_MAX + 2];
    int size = snprintf(text, sizeof text, "%.*s\n", QO_ERROR_MESSAGE_MAX, line);
    struct MHD_Response *response =
        MHD_create_response_from_buffer((size_t)size, text, MHD_RESPMEM_MUST_COPY);
    (void)MHD_add_response_header(response, "Content-Type", "text/plain");
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    return exchange_respond(exchange, status, response);
}

enum MHD_Result
health_answer_live(struct exchange *exchange)
{
    return answer_line(exchange, MHD_HTTP_OK, "ok");
}

/* Returns the reason why the gateway is not ready even if the cluster is, or NULL. Without
 * --owners, a gateway needs no keys to serve Quorder's tokens. */
static const char *
find_own_obstacle(const struct gate *gate)
{
    if (!atomic_load(&gate->has_listened)) {
        return "this gateway is starting";
    }
    if (atomic_load(&gate->leaving)) {
        return "this gateway is stopping";
    }
    if (gate->for_owners && !provider_has_keys(oidc_provider(gate->oidc))) {
        return "this gateway has no keys of the identity provider";
    }
    return NULL;
}

/* The readiness check reads an order with a made-up id and without a token. */
static const struct qo_request ready_read = {.method = QO_METHOD_GET,
                                             .id = "readyz",
                                             .timeout_ms = GATE_READY_MS,
                                             .deadline_ms = GATE_READY_MS};

/* Returns NULL if the result of `ready_read` shows that the cluster is ready, or else the reason.
 * `result` is NULL if the call could not start. */
static const char *
find_obstacle(const struct qo_result *result)
{
    if (result == NULL) {
        return "this gateway accepts no more requests";
    }
    const struct qo_failure *failure = qo_result_failure(result);
    bool is_expected = failure == NULL || failure->code == QO_CODE_NOT_FOUND ||
                       failure->code == QO_CODE_UNAUTHORIZED;
    return is_expected ? NULL : failure->message;
}

/* The reason can have the address of a node, so only --metrics-listen shows it. */
static enum MHD_Result
answer_ready_read(struct exchange *exchange)
{
    return find_obstacle(exchange->result) == NULL
               ? answer_line(exchange, MHD_HTTP_OK, "ok")
               : answer_line(exchange, MHD_HTTP_SERVICE_UNAVAILABLE,
                             "the cluster is not available");
}

enum MHD_Result
health_answer_ready(struct exchange *exchange)
{
    const char *obstacle = find_own_obstacle(exchange->gate);
    if (obstacle != NULL) {
        return answer_line(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, obstacle);
    }
    struct qo_request request = ready_read;
    return exchange_try(exchange, &request, answer_ready_read);
}

bool
health_is_ready(void *context, char reason[MONITOR_REASON_SIZE])
{
    struct gate *gate = context;
    const char *obstacle = find_own_obstacle(gate);
    if (obstacle != NULL) {
        (void)snprintf(reason, MONITOR_REASON_SIZE, "%s", obstacle);
        return false;
    }
    struct pending pending = {.result = NULL};
    bool is_sent =
        gate_call(gate, gate->client, &ready_read, pending_complete, &pending) == QO_CODE_OK;
    struct qo_result *result = is_sent ? pending_wait(&pending) : NULL;
    obstacle = find_obstacle(result);
    bool is_ready = obstacle == NULL;
    (void)snprintf(reason, MONITOR_REASON_SIZE, "%s", is_ready ? "" : obstacle);
    qo_result_free(result);
    return is_ready;
}

enum MHD_Result
health_answer_metrics(struct exchange *exchange)
{
    struct buf text = {0};
    metrics_write_expiry(exchange->gate, &text);
    struct MHD_Response *response =
        MHD_create_response_from_buffer(text.size, text.data, MHD_RESPMEM_MUST_COPY);
    buf_free(&text);
    (void)MHD_add_response_header(response, "Content-Type", "text/plain; version=0.0.4");
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    return exchange_respond(exchange, MHD_HTTP_OK, response);
}
