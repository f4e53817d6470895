/* See exchange.h. Thread: that of the HTTP request; receive_result(): libquorder's. */
#include "exchange.h"

#include <stdio.h>
#include <stdlib.h>

#include "allowance.h"
#include "callers.h"
#include "common/assert.h"
#include "common/clock.h"
#include "feed/outlet.h"
#include "feed/sse.h"
#include "feed/streams.h"
#include "feed/websocket.h"
#include "gate.h"
#include "headers.h"
#include "login.h"
#include "metrics.h"
#include "net/connections.h"
#include "net/listener.h"
#include "owners/errors.h"
#include "params.h"
#include "problems.h"
#include "route.h"
#include "tools/json.h"
#include "tools/print.h"
#include "tools/results.h"
#include "traces/spans.h"
#include "waiting.h"
#include "watch/watch.h"

enum qo_code
gate_call(struct gate *gate, struct qo_client *client, const struct qo_request *request,
          qo_result_fn callback, void *context)
{
    pthread_rwlock_rdlock(&gate->open_lock);
    enum qo_code code =
        gate->open ? qo_call_async(client, request, callback, context) : QO_CODE_CLOSED;
    pthread_rwlock_unlock(&gate->open_lock);
    return code;
}

/* -- Calls ----------------------------------------------------------------------------------- */

void
exchange_suspend(struct exchange *exchange, exchange_fn then)
{
    QO_PRE(exchange->then == NULL);
    exchange->then = then;
    MHD_suspend_connection(exchange->connection);
}

static void
resume_on_loop(void *context)
{
    struct exchange *exchange = context;
    watcher_free(exchange->hangup);
    exchange->hangup = NULL;
    if (exchange->websocket != NULL) {
        websocket_resume(exchange->websocket);
    } else if (exchange->sse != NULL) {
        sse_resume(exchange->sse);
    } else {
        MHD_resume_connection(exchange->connection);
    }
}

void
exchange_resume(struct exchange *exchange)
{
    exchange->resumption = (struct loop_task){.run = resume_on_loop, .context = exchange};
    loop_post(exchange->loop, &exchange->resumption);
}

void
exchange_count(struct exchange *exchange, bool counted)
{
    if (exchange->counted != counted) {
        exchange->counted = counted;
        (void)atomic_fetch_add(&exchange->gate->requests, counted ? 1 : UINT32_MAX);
    }
}

static struct waiting *
waiting_of(const struct exchange *exchange)
{
    return exchange->caller != NULL ? caller_waiting(exchange->caller) : exchange->gate->waiting;
}

/* Called when a call has ended. A long poll (a call with `wait_ms`) may use a client from the pool
 * (waiting.h), which this function releases. A shutdown does not wait for long polls, but must now
 * wait for the response, so the request is counted in `gate->requests` again. */
static void
end_waiting(struct exchange *exchange)
{
    if (exchange->waits_with != NULL) {
        waiting_release(waiting_of(exchange), exchange->waits_with);
        exchange->waits_with = NULL;
    }
    exchange_count(exchange, true);
}

/* A write has already been applied, so its response must be sent. An owner's stream is exempt too,
 * because a browser does not reopen it after an error status. */
static bool
may_withhold_response(const struct exchange *exchange)
{
    return strcmp(exchange->route->method, "GET") == 0 &&
           (!exchange->gate->for_owners || route_answers_json(exchange->route));
}

static void
free_result(struct exchange *exchange)
{
    qo_result_free(exchange->result);
    exchange->result = NULL;
    unsent_remove(&exchange->unsent_result);
}

/* If the bytes do not fit, turns the call into a failed one and returns false. */
static bool
admit_unsent(struct exchange *exchange, struct unsent *unsent, size_t bytes, size_t limit)
{
    unsent->owner = exchange->gate->for_owners ? login_hash(exchange) : 0;
    enum unsent_verdict verdict =
        may_withhold_response(exchange) ? unsent_add(unsent, bytes, limit) : UNSENT_ADMITTED;
    exchange->is_over_share = verdict == UNSENT_OVER_SHARE;
    if (verdict != UNSENT_ADMITTED) {
        free_result(exchange);
        exchange->refused = QO_CODE_LOCAL_OVERLOADED;
    }
    return verdict == UNSENT_ADMITTED;
}

/* Results can arrive faster than the loop prints them. */
static void
receive_result(struct qo_result *result, void *context)
{
    struct exchange *exchange = context;
    exchange->result = result;
    (void)admit_unsent(exchange, &exchange->unsent_result, bytes_of_result(result).size,
                       GATE_RESULTS_BYTES_MAX);
    end_waiting(exchange);
    exchange_resume(exchange);
}

/* libmicrohttpd does not read a suspended connection, so it cannot notice that a worker has left.
 */
static void
cancel_wait(void *context, int events)
{
    struct exchange *exchange = context;
    if (events == WATCHER_TICK) {
        return;
    }
    watcher_set(exchange->hangup, 0);
    pthread_rwlock_rdlock(&exchange->gate->open_lock);
    if (exchange->gate->open) {
        qo_cancel_wait(exchange->client, exchange);
    }
    pthread_rwlock_unlock(&exchange->gate->open_lock);
}

static void
flush_calls(void *context)
{
    struct exchange *exchange = context;
    pthread_rwlock_rdlock(&exchange->gate->open_lock);
    if (exchange->gate->open) {
        qo_flush(exchange->client);
    }
    pthread_rwlock_unlock(&exchange->gate->open_lock);
}

/* The calls of one turn of the loop start together. No exchange resumes before that. */
static enum qo_code
queue_call(struct exchange *exchange, struct qo_client *client, const struct qo_request *request)
{
    struct gate *gate = exchange->gate;
    exchange->client = client;
    if (exchange->waits_with !=
        NULL) { /* Its result releases the client, possibly before a flush. */
        return gate_call(gate, client, request, receive_result, exchange);
    }
    exchange->flush = (struct loop_task){.run = flush_calls, .context = exchange};
    loop_defer(&exchange->flush);
    pthread_rwlock_rdlock(&gate->open_lock);
    enum qo_code code =
        gate->open ? qo_call_queued(client, request, receive_result, exchange) : QO_CODE_CLOSED;
    pthread_rwlock_unlock(&gate->open_lock);
    return code;
}

enum MHD_Result
exchange_try(struct exchange *exchange, struct qo_request *request, exchange_fn then)
{
    struct gate *gate = exchange->gate;
    free_result(exchange);
    exchange->refused = QO_CODE_OK;
    /* The deadline of the whole call is `timeout_ms` plus `wait_ms`. A `timeout_ms` in the HTTP
     * request overrides the one in `request`. If neither is set, the deadline is GATE_DEADLINE_MS.
     * Retries by libquorder share this deadline, so a retry may get less time. */
    const json_t *timeout_ms = json_object_get(exchange->given, "timeout_ms");
    json_int_t wait_ms = json_integer_value(json_object_get(exchange->given, "wait_ms"));
    if (timeout_ms != NULL) {
        request->timeout_ms = (uint32_t)json_integer_value(timeout_ms);
    }
    request->trace = param_text(exchange, "trace");
    request->deadline_ms = request->timeout_ms != 0 ? request->timeout_ms + (uint32_t)wait_ms : 0;
    exchange_suspend(exchange, then); /* Before the call, as the result may arrive at once. */
    struct qo_client *client =
        exchange->caller != NULL ? caller_client(exchange->caller) : gate->client;
    if (wait_ms > 0) {
        exchange->waits_with = waiting_acquire(waiting_of(exchange), &client);
        exchange_count(exchange, exchange->waits_with == NULL);
    }
    enum qo_code code =
        client != NULL ? queue_call(exchange, client, request) : QO_CODE_LOCAL_OVERLOADED;
    if (code != QO_CODE_OK) {
        exchange->refused = code;
        end_waiting(exchange);
        exchange_resume(exchange);
    } else if (wait_ms > 0) {
        exchange->hangup =
            watcher_new(socket_of(exchange->connection), cancel_wait, exchange, WATCHER_HANGUP);
    }
    return MHD_YES;
}

bool
exchange_succeeded(const struct exchange *exchange)
{
    return exchange->result != NULL && qo_result_outcome(exchange->result) == QO_OUTCOME_OK;
}

static enum MHD_Result
continue_call(struct exchange *exchange)
{
    return exchange_succeeded(exchange) ? exchange->answer(exchange) : exchange_failed(exchange);
}

enum MHD_Result
exchange_call(struct exchange *exchange, struct qo_request *request, exchange_fn answer)
{
    exchange->answer = answer;
    return exchange_try(exchange, request, continue_call);
}

/* -- Responses ------------------------------------------------------------------------------- */

static void
release_body(struct exchange *exchange)
{
    if (exchange->received == 0 && exchange->body.size == 0) {
        return;
    }
    for (size_t i = 0; i < exchange->operations_count; i++) {
        qo_attributes_free((struct qo_attributes *)(uintptr_t)exchange->operations[i].attributes);
    }
    mem_free(exchange->operations);
    if (exchange->body.size > 0) {
        (void)json_object_clear(exchange->given);
    }
    buf_free(&exchange->body);
    budget_release(&exchange->charge);
    exchange->operations = NULL;
    exchange->operations_count = 0;
    exchange->received = 0;
}

static bool
must_close(const struct exchange *exchange)
{
    return exchange->must_close || atomic_load(&exchange->gate->leaving) ||
           listener_sheds(exchange->gate, connection_of(exchange->connection));
}

enum MHD_Result
exchange_respond(struct exchange *exchange, unsigned status, struct MHD_Response *response)
{
    (void)MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
    if (exchange->gate->origins_count > 0) {
        (void)MHD_add_response_header(response, "Vary", "Origin");
    }
    if (exchange->origin != NULL) {
        (void)MHD_add_response_header(response, "Access-Control-Allow-Origin", exchange->origin);
        (void)MHD_add_response_header(response, "Access-Control-Expose-Headers",
                                      "ETag, Link, Location, Retry-After");
    }
    (void)connections_set_state(connection_of(exchange->connection), CONNECTION_TRANSFERRING);
    if (status != MHD_HTTP_SWITCHING_PROTOCOLS && must_close(exchange)) {
        (void)MHD_add_response_header(response, "Connection", "close");
    }
    if (exchange->allow != NULL) {
        (void)MHD_add_response_header(response, "Allow", exchange->allow);
    }
    span_record_request(exchange, status);
    metrics_count_request(exchange->route, status, clock_monotonic_us() - exchange->began_us);
    enum MHD_Result queued = MHD_queue_response(exchange->connection, status, response);
    MHD_destroy_response(response);
    free_result(exchange);
    release_body(exchange);
    return queued;
}

static char *
print_answer(const struct exchange *exchange, struct bytes answer)
{
    const struct time_key *times = exchange->iso ? time_keys_of(exchange->route->type) : NULL;
    return print_to_string(answer, (struct print_options){.times = times});
}

/* Takes ownership of `answer`. */
static char *
print_tree(const struct exchange *exchange, json_t *answer)
{
    struct buf packed = {0};
    bool fits = json_to_messagepack(answer, &packed);
    QO_ASSERT(fits);
    char *text = print_answer(exchange, buf_bytes(&packed));
    buf_free(&packed);
    json_decref(answer);
    return text;
}

/* Takes ownership of `text`. */
static struct MHD_Response *
make_response(char *text, const char *type)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(strlen(text), text, MHD_RESPMEM_MUST_FREE);
    QO_ASSERT(response != NULL);
    (void)MHD_add_response_header(response, "Content-Type", type);
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    return response;
}

/* Makes a response without a body, for a client that already has this version of an order. Takes
 * ownership of `text`. */
static struct MHD_Response *
make_empty_response(char *text)
{
    free(text);
    struct MHD_Response *response =
        MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT);
    QO_ASSERT(response != NULL);
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    return response;
}

/* Reports whether the client already has this version of an order. The header If-None-Match of a
 * GET lists the versions that the client has. */
static bool
has_version(const struct exchange *exchange, uint64_t version)
{
    struct etags etags;
    if (strcmp(exchange->route->method, "GET") != 0) {
        return false;
    }
    char *text = headers_join(exchange->connection, "If-None-Match");
    bool has = text != NULL && etags_read(text, &etags) && etags_have(&etags, version);
    mem_free(text);
    return has;
}

static bool
admit_response(struct exchange *exchange, size_t size)
{
    unsent_remove(&exchange->unsent_result);
    return admit_unsent(exchange, &exchange->unsent_response, size, GATE_RESPONSES_BYTES_MAX);
}

/* Takes ownership of `text`. */
static enum MHD_Result
respond_printed(struct exchange *exchange, unsigned status, char *text, uint64_t version,
                const char *header, const char *value)
{
    if (version > 0 && status == MHD_HTTP_OK && has_version(exchange, version)) {
        status = MHD_HTTP_NOT_MODIFIED;
    } else if (!admit_response(exchange, strlen(text))) {
        free(text);
        return exchange_failed(exchange);
    }
    struct MHD_Response *response = status == MHD_HTTP_NOT_MODIFIED
                                        ? make_empty_response(text)
                                        : make_response(text, "application/json");
    if (version > 0) {
        char tag[32];
        (void)snprintf(tag, sizeof tag, "\"%llu\"", (unsigned long long)version);
        (void)MHD_add_response_header(response, "ETag", tag);
    }
    if (header != NULL) {
        (void)MHD_add_response_header(response, header, value);
    }
    return exchange_respond(exchange, status, response);
}

enum MHD_Result
exchange_json(struct exchange *exchange, unsigned status, json_t *answer)
{
    return respond_printed(exchange, status, print_tree(exchange, answer), 0, NULL, NULL);
}

enum MHD_Result
exchange_versioned(struct exchange *exchange, unsigned status, struct bytes answer,
                   uint64_t version, const char *header, const char *value)
{
    return respond_printed(exchange, status, print_answer(exchange, answer), version, header,
                           value);
}

enum MHD_Result
exchange_text(struct exchange *exchange, const char *type, const char *policy, struct bytes text,
              enum MHD_ResponseMemoryMode mode)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(text.size, (void *)(uintptr_t)text.data, mode);
    QO_ASSERT(response != NULL);
    (void)MHD_add_response_header(response, "Content-Type", type);
    (void)MHD_add_response_header(response, "Cache-Control", "no-cache");
    (void)MHD_add_response_header(response, "Referrer-Policy", "no-referrer");
    (void)MHD_add_response_header(response, "Content-Security-Policy",
                                  policy != NULL ? policy : "default-src 'none'");
    return exchange_respond(exchange, MHD_HTTP_OK, response);
}

enum MHD_Result
exchange_respond_problem(struct exchange *exchange, unsigned status, json_t *problem,
                         unsigned retry_after_s)
{
    struct problem shown = {status, retry_after_s, problem};
    if (exchange->gate->for_owners) {
        owner_limit_problem(exchange, &shown);
    }
    exchange->error_code = json_incref(json_object_get(shown.json, "code"));
    struct MHD_Response *response =
        make_response(print_tree(exchange, shown.json), "application/problem+json");
    if (shown.status == MHD_HTTP_UNAUTHORIZED) {
        (void)MHD_add_response_header(
            response, "WWW-Authenticate",
            exchange->invalid_jwt != NULL ? "Bearer error=\"invalid_token\"" : "Bearer");
    }
    if (shown.retry_after_s > 0) {
        char seconds[16];
        (void)snprintf(seconds, sizeof seconds, "%u", shown.retry_after_s);
        (void)MHD_add_response_header(response, "Retry-After", seconds);
    }
    return exchange_respond(exchange, shown.status, response);
}

enum MHD_Result
exchange_problem(struct exchange *exchange, unsigned status, const char *code, const char *why,
                 unsigned retry_after_s)
{
    return exchange_respond_problem(exchange, status, problem_make(status, code, why),
                                    retry_after_s);
}

enum MHD_Result
exchange_reject(struct exchange *exchange, const char *field, const char *why)
{
    json_t *problem = problem_make(MHD_HTTP_BAD_REQUEST, "bad_request", why);
    if (field != NULL && field[0] != '\0') {
        json_set(problem, "field", problem_text(field));
    }
    return exchange_respond_problem(exchange, MHD_HTTP_BAD_REQUEST, problem, 0);
}

enum MHD_Result
exchange_failed(struct exchange *exchange)
{
    if (exchange->is_over_share) {
        return exchange_problem(exchange, MHD_HTTP_TOO_MANY_REQUESTS, "overloaded", NULL, 1);
    }
    struct problem problem = {0};
    if (exchange->result == NULL) {
        problem_of_code(exchange->refused, &problem);
    } else {
        problem_of_result(exchange->result, exchange->if_match, &problem);
    }
    return exchange_respond_problem(exchange, problem.status, problem.json, problem.retry_after_s);
}

void
exchange_free(struct exchange *exchange)
{
    exchange_count(exchange, false);
    websocket_free(exchange->websocket);
    sse_free(exchange->sse);
    stream_free(exchange->stream);
    watch_free(exchange->watch);
    outlet_release(exchange);
    allowance_release(exchange);
    caller_release(exchange->caller);
    mem_free(exchange->user);
    buf_free(&exchange->session);
    for (uint32_t i = 0; i < PATH_WORDS_MAX; i++) {
        mem_free(exchange->words[i]);
    }
    release_body(exchange);
    json_decref(exchange->given);
    json_decref(exchange->error_code);
    json_decref(exchange->kept);
    free_result(exchange);
    unsent_remove(&exchange->unsent_response);
    mem_free(exchange);
}
