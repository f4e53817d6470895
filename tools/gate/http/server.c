/*
 * See server.h. Thread: requests are handled on the loops (net/loop.h).
 *
 * A request is validated in two stages before the cluster is called. When the request line and the
 * headers (the head) have arrived, read_head() checks the origin, route, length, path and query,
 * and can reject the request without reading the body. begin_route() then checks the body and the
 * parameters in headers.
 */
#include "server.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "allowance.h"
#include "callers.h"
#include "common/assert.h"
#include "common/clock.h"
#include "feed/sse.h"
#include "feed/websocket.h"
#include "footprint.h"
#include "framing.h"
#include "headers.h"
#include "hosts.h"
#include "login.h"
#include "named.h"
#include "net/connections.h"
#include "net/heap.h"
#include "net/https.h"
#include "net/listener.h"
#include "oidc/actor.h"
#include "oidc/oidc.h"
#include "origins.h"
#include "params.h"
#include "route.h"
#include "target.h"
#include "url.h"

/* -- The head -------------------------------------------------------------------------------- */

static enum MHD_Result
reject_address(struct exchange *exchange, const char *method, const char *methods)
{
    char why[160];
    if (methods[0] == '\0') {
        return exchange_problem(exchange, MHD_HTTP_NOT_FOUND, "unknown_method",
                                "Unknown path. /openapi.json lists all paths.", 0);
    }
    (void)snprintf(why, sizeof why, "This path supports %s, but not %.16s.", methods, method);
    exchange->allow = methods;
    enum MHD_Result queued =
        exchange_problem(exchange, MHD_HTTP_METHOD_NOT_ALLOWED, "unknown_method", why, 0);
    exchange->allow = NULL; /* The response has copied it. */
    return queued;
}

static enum MHD_Result
reject_host(struct exchange *exchange, enum host_verdict verdict)
{
    if (verdict == HOST_UNDECIDED) {
        return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "unavailable",
                                "The cluster has not served this gateway yet. Try again later.", 1);
    }
    return exchange_problem(exchange, MHD_HTTP_FORBIDDEN, "forbidden",
                            "This host name is not allowed, because the cluster has no access "
                            "control. Use an IP address, or start the gateway with --allow-host "
                            "and this name.",
                            0);
}

/* Browsers send OPTIONS before a request from a page of another origin. */
static enum MHD_Result
answer_options(struct exchange *exchange, const char *methods)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT);
    (void)MHD_add_response_header(response, "Allow", methods);
    if (exchange->origin != NULL) {
        (void)MHD_add_response_header(response, "Access-Control-Allow-Methods", methods);
        (void)MHD_add_response_header(
            response, "Access-Control-Allow-Headers",
            "Authorization, Content-Type, Idempotency-Key, If-Match, If-None-Match, "
            "Last-Event-ID, Prefer, Quorder-Actor, traceparent, tracestate, baggage, sentry-trace");
        (void)MHD_add_response_header(response, "Access-Control-Max-Age", "600");
    }
    return exchange_respond(exchange, MHD_HTTP_NO_CONTENT, response);
}

/* Returns the declared length of the body, or 0. */
static uint64_t
content_length(struct MHD_Connection *connection)
{
    const char *text =
        MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_CONTENT_LENGTH);
    errno = 0;
    uint64_t length = text != NULL ? strtoull(text, NULL, 10) : 0;
    return errno == ERANGE ? UINT64_MAX : length;
}

static bool
has_body(struct MHD_Connection *connection)
{
    return content_length(connection) > 0 ||
           MHD_lookup_connection_value(connection, MHD_HEADER_KIND,
                                       MHD_HTTP_HEADER_TRANSFER_ENCODING) != NULL;
}

static uint32_t
body_bytes_max(const struct exchange *exchange)
{
    return exchange->gate->for_owners ? GATE_OWNER_BODY_BYTES_MAX : GATE_BODY_BYTES_MAX;
}

static enum MHD_Result
reject_length(struct exchange *exchange)
{
    char why[80];
    (void)snprintf(why, sizeof why, "The body is too large (limit %u bytes).",
                   body_bytes_max(exchange));
    return exchange_problem(exchange, MHD_HTTP_CONTENT_TOO_LARGE, "bad_request", why, 0);
}

/* Decodes the parts of the path that are parameters, such as the id of an order. Returns false if
 * the encoding is invalid. */
static bool
decode_words(struct exchange *exchange, const struct bytes words[PATH_WORDS_MAX])
{
    for (uint32_t i = 0; i < PATH_WORDS_MAX && words[i].data != NULL; i++) {
        exchange->words[i] = url_decode(words[i]);
        if (exchange->words[i] == NULL) {
            return false;
        }
    }
    return true;
}

/* Returns the path of a target such as http://gate.example/orders, which clients send to proxies
 * (RFC 9112, 3.2.2); every other target is returned as it is. */
static const char *
path_of(const char *target)
{
    size_t scheme = strncasecmp(target, "http://", 7) == 0    ? 7
                    : strncasecmp(target, "https://", 8) == 0 ? 8
                                                              : 0;
    if (scheme == 0) {
        return target;
    }
    const char *path = strchr(target + scheme, '/');
    return path != NULL ? path : "/";
}

/* Checks the request line and the headers. If this function responds, the request ends and its body
 * is not read. */
static enum MHD_Result
read_head(struct exchange *exchange, const char *method, const char *path)
{
    struct gate *gate = exchange->gate;
    struct bytes words[PATH_WORDS_MAX] = {BYTES_NONE, BYTES_NONE};
    char methods[METHODS_SIZE];
    struct param_error error = {"", ""};
    const char *origin =
        MHD_lookup_connection_value(exchange->connection, MHD_HEADER_KIND, "Origin");
    if (headers_have_duplicate_host(exchange->connection)) {
        return exchange_reject(exchange, "Host",
                               "The request must have the header Host only once.");
    }
    enum host_verdict verdict = hosts_check(
        gate, MHD_lookup_connection_value(exchange->connection, MHD_HEADER_KIND, "Host"));
    if (verdict != HOST_ALLOWED) {
        return reject_host(exchange, verdict);
    }
    if (!origin_allowed(gate, exchange->connection, origin)) {
        return exchange_problem(exchange, MHD_HTTP_FORBIDDEN, "forbidden",
                                "This origin is not allowed (CORS). Add it with --allow-origin.",
                                0);
    }
    exchange->origin = origin != NULL && origin_is_listed(gate, origin) ? origin : NULL;
    exchange->route = route_find(gate->routes, method, path_of(path), words, methods);
    if (strcmp(path, "*") == 0 && strcmp(method, "OPTIONS") == 0) { /* About the whole server. */
        return answer_options(exchange, "GET, HEAD, POST, PUT, DELETE, OPTIONS");
    }
    if (strcmp(method, "OPTIONS") == 0 && methods[0] != '\0') {
        return answer_options(exchange, methods);
    }
    /* Preflights do not count: they have no token, so all users of a network would share a limit.
     */
    uint32_t retry_after_s = allowance_count_request(exchange);
    if (retry_after_s > 0) {
        return exchange_problem(exchange, MHD_HTTP_TOO_MANY_REQUESTS, "overloaded",
                                "Too many requests from this client.", retry_after_s);
    }
    if (exchange->route == NULL) {
        return reject_address(exchange, method, methods);
    }
    if (content_length(exchange->connection) > body_bytes_max(exchange)) {
        return reject_length(exchange);
    }
    if (login_is_refused(exchange)) {
        return login_refuse(exchange);
    }
    if (!decode_words(exchange, words)) {
        return exchange_reject(exchange, "path", "The path has an invalid percent-encoding.");
    }
    if (!params_read_head(exchange, &error)) {
        return exchange_reject(exchange, error.field, error.message);
    }
    exchange->reading = true;
    return MHD_YES;
}

/* -- The body -------------------------------------------------------------------------------- */

/* libmicrohttpd cannot respond in the middle of a body, so a rejected one is read and discarded. */
static enum MHD_Result
read_body(struct exchange *exchange, const char *data, size_t *size)
{
    int64_t now_us = clock_monotonic_us();
    exchange->received += *size;
    if (exchange->received > body_bytes_max(exchange)) {
        budget_release(&exchange->charge);
    } else if (strcmp(exchange->route->method, "GET") != 0) {
        budget_append(&exchange->charge, bytes_make(data, *size), now_us);
    }
    *size = 0;
    /* A client that was too slow would also read the response slowly, so its connection is closed
     * without a response. */
    bool is_too_slow = now_us - exchange->began_us > GATE_BODY_MS_MAX * INT64_C(1000);
    return is_too_slow || exchange->received > GATE_DISCARD_BYTES_MAX ? MHD_NO : MHD_YES;
}

static enum MHD_Result
reject_for_budget(struct exchange *exchange, enum budget_verdict verdict)
{
    if (verdict == BUDGET_TOO_LARGE) {
        return exchange_problem(exchange, MHD_HTTP_CONTENT_TOO_LARGE, "bad_request",
                                "The body has more values than fit into one message.", 0);
    }
    return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "overloaded",
                            "This gateway has reached its memory limit for request bodies.", 1);
}

static enum budget_verdict
reserve_parsed_body(struct exchange *exchange)
{
    struct bytes body = buf_bytes(&exchange->body);
    if (body.size == 0) {
        return BUDGET_GRANTED;
    }
    return budget_reserve(&exchange->charge, route_has_json_body(exchange->route)
                                                 ? footprint_of_json(body)
                                                 : footprint_of_string(body.size));
}

static enum MHD_Result
call_route(struct exchange *exchange)
{
    struct param_error error = {"", ""};
    enum budget_verdict verdict = reserve_parsed_body(exchange);
    if (verdict != BUDGET_GRANTED) {
        return reject_for_budget(exchange, verdict);
    }
    if (!params_read_rest(exchange, &error)) {
        return exchange_reject(exchange, error.field, error.message);
    }
    if (!actor_enforce(exchange)) {
        return exchange_problem(exchange, MHD_HTTP_FORBIDDEN, "forbidden",
                                "The actor of a request with a JWT is its user. Omit `actor`.", 0);
    }
    exchange_fn begin = exchange->route->begin;
    return begin != NULL ? begin(exchange) : named_call(exchange);
}

/* Handles a request whose body is complete. Its token gets a client only now, so that a slow upload
 * cannot hold one. */
static enum MHD_Result
begin_route(struct exchange *exchange)
{
    exchange->reading = false;
    if (!connections_set_state(connection_of(exchange->connection), CONNECTION_SERVING)) {
        return MHD_NO; /* The client would not learn the outcome. */
    }
    listener_resume();
    if (exchange->received > body_bytes_max(exchange)) {
        return reject_length(exchange);
    }
    if (exchange->received > 0 && !budget_finish_upload(&exchange->charge, &exchange->body)) {
        return reject_for_budget(exchange, BUDGET_EXHAUSTED);
    }
    return login_admit(exchange, call_route);
}

/* libmicrohttpd calls this function for the head, for each part of the body, for its end, and again
 * when a connection is resumed. */
static enum MHD_Result
handle_request(void *context, struct MHD_Connection *connection, const char *path,
               const char *method, const char *version, const char *data, size_t *size,
               void **exchange_out)
{
    struct exchange *exchange = *exchange_out;
    if (exchange == NULL) {
        exchange = mem_zalloc(sizeof *exchange);
        exchange->gate = context;
        exchange->connection = connection;
        exchange->loop = loop_current();
        exchange->began_us = clock_monotonic_us();
        exchange->is_head = strcmp(method, "HEAD") == 0;
        exchange->is_http_1_0 = strcmp(version, MHD_HTTP_VERSION_1_0) == 0;
        exchange->method = method;
        exchange_count(exchange, true);
        (void)connections_set_state(connection_of(connection), CONNECTION_TRANSFERRING);
        *exchange_out = exchange;
        const char *error = framing_check(exchange);
        if (error != NULL) {
            return exchange_reject(exchange, NULL, error);
        }
        /* If a response is queued during this first call, libmicrohttpd closes the connection
         * afterwards. That is useful for a rejected request with a body, which then need not be
         * read. A request without a body is handled in the next call, so that its connection stays
         * open. */
        return has_body(connection) ? read_head(exchange, method, path) : MHD_YES;
    }
    if (exchange->given == NULL) {
        enum MHD_Result result = read_head(exchange, method, path);
        return exchange->reading ? begin_route(exchange) : result;
    }
    if (*size > 0) {
        return read_body(exchange, data, size);
    }
    if (exchange->then != NULL) {
        exchange_fn then = exchange->then;
        exchange->then = NULL;
        if (exchange->caller != NULL && exchange->result != NULL &&
            qo_result_code(exchange->result) == QO_CODE_UNAUTHORIZED) {
            caller_note_rejection(exchange->caller);
        }
        return then(exchange);
    }
    return begin_route(exchange);
}

static void
end_request(void *context, struct MHD_Connection *connection, void **exchange_out,
            enum MHD_RequestTerminationCode why)
{
    struct exchange *exchange = *exchange_out;
    (void)context;
    *exchange_out = NULL;
    if (exchange != NULL) { /* Otherwise the head was not complete. */
        if (websocket_take_over(exchange->websocket) || sse_take_over(exchange->sse)) {
            return;
        }
        (void)connections_set_state(connection_of(connection), CONNECTION_IDLE);
        exchange_free(exchange);
    }
    if (why != MHD_REQUEST_TERMINATED_COMPLETED_OK) { /* The library may close it much later. */
        (void)shutdown(socket_of(connection), SHUT_WR);
    }
}

/* -- Start and stop -------------------------------------------------------------------------- */

static void
track_connection(void *context, struct MHD_Connection *connection, void **state,
                 enum MHD_ConnectionNotificationCode code)
{
    (void)context;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        *state = connections_add(socket_of(connection), CONNECTION_NEW);
        heap_count_connection(1);
        return;
    }
    if (connections_remove(*state) != CONNECTION_DETACHED) {
        /* If input is unread, close() sends a reset, which the end of the output must precede. */
        (void)shutdown(socket_of(connection), SHUT_WR);
    }
    heap_count_connection(-1);
    listener_resume();
}

/* Returns false if a resource of the process is exhausted. */
static bool
add_loop(int listener, struct gate *gate)
{
    size_t buffer_bytes =
        oidc_has_login(gate->oidc) ? GATE_LOGIN_CONNECTION_BYTES : GATE_CONNECTION_BYTES;
    int fd = fcntl(listener, F_DUPFD_CLOEXEC, 0); /* Each loop closes its own. */
    if (fd < 0) {
        return false;
    }
    /* The listener limits the connections. With MHD_USE_TURBO, the library closes a socket without
     * shutdown(), so a stream can continue on a duplicate. */
    struct MHD_Daemon *daemon = MHD_start_daemon(
        MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME | MHD_ALLOW_UPGRADE |
            MHD_USE_TURBO,
        0, NULL, NULL, handle_request, gate, MHD_OPTION_CONNECTION_LIMIT, UINT32_MAX,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, buffer_bytes, MHD_OPTION_CONNECTION_TIMEOUT,
        GATE_SILENCE_S, MHD_OPTION_UNESCAPE_CALLBACK, target_leave_encoded, NULL,
        MHD_OPTION_URI_LOG_CALLBACK, target_prepare, NULL, MHD_OPTION_NOTIFY_COMPLETED, end_request,
        NULL, MHD_OPTION_NOTIFY_CONNECTION, track_connection, NULL,
        MHD_OPTION_SIGPIPE_HANDLED_BY_APP, 1, MHD_OPTION_END);
    struct loop *loop = daemon != NULL ? loop_start(daemon) : NULL;
    if (loop == NULL) {
        close(fd);
        return false;
    }
    gate->listeners[gate->loops_count] = listener_start(gate, loop, fd);
    gate->loops[gate->loops_count++] = loop;
    return true;
}

bool
server_start(struct gate *gate, uint32_t threads)
{
    if (gate->cert_file != NULL && !https_open(gate->cert_file, gate->key_file)) {
        return false;
    }
    int listener = listener_open_socket(gate);
    if (listener < 0) {
        return false;
    }
    atomic_store(&gate->has_listened, true);
    /* Every request allocates blocks above 1 KiB, and malloc empties its fast bins for each of
     * them. So these bins cost more than they save. */
    (void)mallopt(M_MXFAST, 0);
    while (gate->loops_count < threads && add_loop(listener, gate)) {
    }
    close(listener);
    if (gate->loops_count < threads) {
        fprintf(stderr, "quorder-gate: cannot start the server on %s\n", gate->listen);
    }
    return gate->loops_count == threads;
}

void
server_stop_listening(struct gate *gate)
{
    for (uint32_t i = 0; i < gate->loops_count; i++) {
        listener_stop(gate->listeners[i]);
    }
}

void
server_stop(struct gate *gate)
{
    for (uint32_t i = 0; i < gate->loops_count; i++) {
        loop_stop(gate->loops[i]);
    }
    https_close();
}
