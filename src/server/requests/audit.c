/* See audit.h. Thread: loop. */
#include "requests/audit.h"

#include <stdio.h>

#include "common/assert.h"
#include "common/log.h"
#include "requests/handler.h"
#include "sessions/session.h"
#include "wire/reader.h"
#include "wire/response.h"

enum { RESULT_BYTES_MAX = 1024 };

static bool
is_administrative(const struct request *request)
{
    return request->handler != NULL && request->handler->logged;
}

static enum log_level
log_level_of(const struct request *request)
{
    return is_administrative(request) && !request->peer ? LOG_INFO : LOG_DEBUG;
}

static struct client_label
client_label_of(struct node *node, const struct request *request)
{
    struct client_label member;
    if (request->core.origin.member == 0) {
        return session_client_label(node, request->session);
    }
    (void)snprintf(member.text, sizeof member.text, "member=%u", request->core.origin.member);
    return member;
}

bool
audit_wants(const struct request *request)
{
    return log_shows(log_level_of(request));
}

void
audit_asked(struct node *node, struct request *request, const struct wire_request *wire)
{
    QO_PRE(request->method == wire->method && !request->core.answered);
    const struct wire_operation *first = wire->operations_count > 0 ? wire->operations : NULL;
    struct bytes id = first != NULL ? first->id : wire->id;
    buf_append(&request->label, id.data, id.size);
    buf_append(&request->label, wire->trace.data, wire->trace.size);
    request->id_size = (uint32_t)id.size;
    if (!audit_wants(request)) {
        return;
    }
    struct bytes request_id = first != NULL && !wire->atomic ? first->request_id : wire->request_id;
    log_line(log_level_of(request), "asked", "%s method=%.*s msgid=%u%s%s%s%s",
             client_label_of(node, request).text, BYTES_FORMAT(wire_method_name(wire->method)),
             wire->msgid, id.size > 0 ? " id=" : "", id.size > 0 ? log_quote(id).text : "",
             request_id.size > 0 ? " request_id=" : "",
             request_id.size > 0 ? log_quote(request_id).text : "");
}

/* Formats the strings, numbers and booleans of a result as ` key=value`. */
static void
format_result(struct bytes response, char out[RESULT_BYTES_MAX])
{
    struct wire_answer answer;
    struct wire_token value;
    size_t size = 0;
    out[0] = '\0';
    if (!wire_decode_answer(response, &answer) || answer.kind != WIRE_ANSWER_RESULT) {
        return;
    }
    struct wire_reader reader = wire_reader_of(answer.body);
    for (uint32_t pairs = wire_read_map(&reader); pairs > 0 && size < RESULT_BYTES_MAX; pairs--) {
        struct bytes key = wire_read_text(&reader);
        struct wire_reader rest = reader;
        if (!wire_skip(&reader, NULL) || !wire_next(&rest, &value)) {
            return;
        }
        size_t room = RESULT_BYTES_MAX - size;
        int more = 0;
        if (value.kind == WIRE_STR) {
            more = snprintf(out + size, room, " %.*s=%s", BYTES_FORMAT(key),
                            log_quote(value.bytes).text);
        } else if (value.kind == WIRE_INTEGER) {
            more = snprintf(out + size, room, " %.*s=%lld", BYTES_FORMAT(key),
                            (long long)value.integer);
        } else if (value.kind == WIRE_BOOLEAN) {
            more = snprintf(out + size, room, " %.*s=%s", BYTES_FORMAT(key),
                            value.boolean ? "true" : "false");
        }
        size += more > 0 ? (size_t)more : 0;
    }
}

void
audit_answered(struct node *node, const struct request *request, struct bytes response)
{
    char result[RESULT_BYTES_MAX] = "";
    if (is_administrative(request)) {
        format_result(response, result);
    }
    log_line(log_level_of(request), "answered", "%s method=%.*s msgid=%u outcome=%s took_us=%lld%s",
             client_label_of(node, request).text, BYTES_FORMAT(wire_method_name(request->method)),
             request->msgid, error_code(request->error),
             (long long)((int64_t)(uv_hrtime() / 1000) - request->started_us), result);
}

void
audit_duration(struct node *node, struct request *request, int64_t took_us, const char *outcome)
{
    static const char *const stages[STAGES] = {
        [STAGE_METHOD] = "method",     [STAGE_LEADER] = "leader",       [STAGE_QUEUE] = "queue",
        [STAGE_MAJORITY] = "majority", [STAGE_EXECUTION] = "execution", [STAGE_READER] = "reader"};
    static struct log_limit limit;
    bool is_exempt = request->was_timed || request->handler == NULL;
    request->was_timed = true;
    if (is_exempt || took_us / 1000 - request->wait_ms < node->options.slow_request_ms) {
        return;
    }
    engine_enter(node->engine, &request->core, request->core.stage);
    const uint32_t *stage_ms = request->core.stage_ms;
    if (took_us / 1000 - stage_ms[STAGE_LONG_POLL] < node->options.slow_request_ms) {
        return; /* A long poll ends only at the tick after its `wait_ms`. */
    }
    int longest = 0;
    for (int stage = 0; stage < STAGE_LONG_POLL; stage++) {
        longest = stage_ms[stage] > stage_ms[longest] ? stage : longest;
    }
    struct cursor label =
        cursor_of(request->label.size > 0 ? buf_bytes(&request->label) : bytes_text(""));
    struct bytes id = cursor_bytes(&label, request->id_size);
    struct bytes trace = cursor_bytes(&label, request->label.size - id.size);
    log_limited(&limit, LOG_INFO, "slow_request",
                "method=%.*s took_ms=%lld waited_for=%s waited_ms=%u outcome=%s id=%s trace=%s %s",
                BYTES_FORMAT(wire_method_name(request->method)), (long long)(took_us / 1000),
                stages[longest], stage_ms[longest], outcome, log_quote(id).text,
                log_quote(trace).text, client_label_of(node, request).text);
}
