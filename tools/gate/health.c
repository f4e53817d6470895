/* See health.h. Thread: that of the HTTP request. */
#include "health.h"

#include <stdio.h>

#include "common/bytes.h"
#include "gate.h"
#include "http/https.h"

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

/* Returns whether this error still shows that the cluster is ready. The readiness check reads an
 * order with a made-up id and without a token, so `not_found` and `unauthorized` are the expected
 * answers. */
static bool
is_expected_failure(const struct qo_failure *failure)
{
    return failure != NULL &&
           (failure->code == QO_CODE_NOT_FOUND || failure->code == QO_CODE_UNAUTHORIZED);
}

static enum MHD_Result
answer_ready_read(struct exchange *exchange)
{
    const struct qo_failure *failure =
        exchange->result != NULL ? qo_result_failure(exchange->result) : NULL;
    if (exchange_succeeded(exchange) || is_expected_failure(failure)) {
        return answer_line(exchange, MHD_HTTP_OK, "ok");
    }
    return answer_line(exchange, MHD_HTTP_SERVICE_UNAVAILABLE,
                       failure != NULL ? failure->message
                                       : "this gateway accepts no more requests");
}

enum MHD_Result
health_answer_ready(struct exchange *exchange)
{
    struct qo_request request = {
        .method = QO_METHOD_GET, .id = "readyz", .timeout_ms = GATE_READY_MS};
    return exchange_try(exchange, &request, answer_ready_read);
}

#define EXPIRY "quorder_tls_certificate_expiry_seconds"

enum MHD_Result
health_answer_metrics(struct exchange *exchange)
{
    char text[512] = "";
    if (exchange->gate->cert_file != NULL) {
        (void)snprintf(text, sizeof text,
                       "# HELP " EXPIRY
                       " Earliest expiry in the gateway's certificate chain, in Unix time.\n"
                       "# TYPE " EXPIRY " gauge\n" EXPIRY " %lld\n",
                       (long long)https_expiry_s());
    }
    struct MHD_Response *response =
        MHD_create_response_from_buffer(strlen(text), text, MHD_RESPMEM_MUST_COPY);
    (void)MHD_add_response_header(response, "Content-Type", "text/plain; version=0.0.4");
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    return exchange_respond(exchange, MHD_HTTP_OK, response);
}
