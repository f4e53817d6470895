/* See records.h. Thread: loop.
 *
 * A follower sends an audit record to the leader as this message:
 *
 *   RECORD_MARK:u8 principal:bytes8 method:bytes8 target:bytes8
 *
 * bytes8 is a length of one byte, then that many bytes. An empty string is an absent value. */
#include "access/records.h"

#include <stdio.h>

#include "access/identity.h"
#include "apply/entry.h"
#include "common/assert.h"
#include "common/limits.h"
#include "wire/reader.h"
#include "wire/response.h"
#include "writes.h"

enum { RECORD_MARK = 0xc0 }; /* Nil in MessagePack. No client's message begins with it. */

struct pending_record {
    /* The `origin` of the client's request, which identifies the member that forwarded it, if any.
     * The request's own field is cleared while the record is written, and restored for the
     * response. */
    struct engine_origin origin;
    struct buf response, message;
    int64_t until_us;
    struct request *next; /* In `waiting`. */
};

/* Requests whose record could not be written yet. The next tick tries again. */
static struct request *waiting;

void
pending_record_free(struct pending_record *record)
{
    buf_free(&record->response);
    buf_free(&record->message);
    mem_free(record);
}

void
records_note_target(struct request *request, const struct wire_request *wire)
{
    struct buf *target = &request->target;
    char number[24];
    if (wire->method == WIRE_MEMBER_CHANGE) {
        (void)snprintf(number, sizeof number, "%llu", (unsigned long long)wire->member);
        buf_append(target, number, strlen(number));
    } else if (wire->method == WIRE_ACCESS_SET) {
        struct bytes state = bytes_text(wire->enabled ? "on" : "off");
        buf_append(target, state.data, state.size);
    } else if (wire->operations_count > 0 && wire->operations[0].id.data != NULL) {
        buf_append(target, wire->operations[0].id.data, wire->operations[0].id.size);
    } else if (wire->name.data != NULL) {
        if (wire->kind.data != NULL) {
            buf_append(target, wire->kind.data, wire->kind.size);
            buf_put_u8(target, '/');
        }
        buf_append(target, wire->name.data, wire->name.size);
    } else if (wire->machine.data != NULL) {
        buf_append(target, wire->machine.data, wire->machine.size);
    }
}

/* Appends the member id from the response to request->target. This is the id of the new member for
 * member.join, and of the new leader for leader.transfer. */
static void
note_returned_id(struct request *request, struct bytes response)
{
    struct wire_answer answer;
    char number[24];
    if (!wire_decode_answer(response, &answer) || answer.kind != WIRE_ANSWER_RESULT) {
        return;
    }
    struct wire_reader reader = wire_reader_of(answer.body);
    for (uint32_t pairs = wire_read_map(&reader); pairs > 0 && !reader.failed; pairs--) {
        if (bytes_equal(wire_read_text(&reader), bytes_text("id"))) {
            unsigned long long id = wire_read_natural(&reader);
            (void)snprintf(number, sizeof number, "%llu", id);
            buf_append(&request->target, number, strlen(number));
            return;
        }
        (void)wire_skip(&reader, NULL);
    }
}

static struct bytes
principal_of(const struct request *request)
{
    return request->method == WIRE_MEMBER_JOIN ? bytes_text(ACCESS_ROOT)
           : request->identity != NULL         ? bytes_text(request->identity->name)
                                               : BYTES_NONE;
}

bool
records_are_due(const struct node *node, const struct request *request)
{
    return !request->core.answered && request->error == QO_OK &&
           wire_method_recorded_at(request->method, node->view->level) && !request->recorded &&
           !request->core.forwarded;
}

/* -- Writing ----------------------------------------------------------------------------------- */

/* Sends the response that was held back, whether or not the record has been written. */
static void
finish(struct node *node, struct request *request)
{
    struct pending_record *record = request->record;
    request->core.origin = record->origin;
    request->recorded = true;
    request->record = NULL;
    request_answer(node, request, buf_bytes(&record->response));
    pending_record_free(record);
}

static struct bytes
text_or_none(struct bytes text)
{
    return text.size == 0 ? BYTES_NONE : text;
}

/* Proposes the audit record that the message contains. Returns false if the message is invalid. */
static bool
propose_record(struct node *node, struct request *request, struct bytes message)
{
    struct cursor cursor = cursor_of(message);
    bool marked = cursor_u8(&cursor) == RECORD_MARK;
    struct bytes principal = cursor_bytes8(&cursor), method = cursor_bytes8(&cursor),
                 target = cursor_bytes8(&cursor);
    if (!marked || !cursor_done(&cursor) || method.size == 0 || method.size > QO_NAME_MAX ||
        principal.size > QO_NAME_MAX) {
        return false;
    }
    const struct caller caller = {
        .principal = text_or_none(principal), .method = method, .target = text_or_none(target)};
    const struct access access = {.change = ACCESS_RECORD};
    const struct command command = {.kind = COMMAND_ACCESS, .caller = &caller, .access = &access};
    request->core.write = true;
    bool fits = engine_write(node->engine, &request->core, &command, 1);
    QO_ASSERT(fits);
    return true;
}

/* Keeps the request until the next tick. The engine must not expire it meanwhile, because that
 * would free its record while it is in `waiting`. write_record() enforces the time limit. */
static void
wait_for_tick(struct request *request)
{
    request->core.deadline_us = INT64_MAX;
    request->record->next = waiting;
    waiting = request;
}

/* Proposes the record if this node leads, and otherwise sends it to the leader. Takes ownership of
 * the request. */
static void
write_record(struct node *node, struct request *request)
{
    struct pending_record *record = request->record;
    request->core.write = true;
    request->core.deadline_us = record->until_us;
    if (engine_leads(node->engine, true)) {
        bool valid = propose_record(node, request, buf_bytes(&record->message));
        QO_ASSERT(valid);
    } else if (engine_can_forward(node->engine)) {
        engine_forward(node->engine, &request->core, buf_bytes(&record->message));
    } else if (node_now_us(node) < record->until_us && request->method != WIRE_BACKUP_BEGIN) {
        wait_for_tick(request);
    } else {
        finish(node, request);
        request_release(node, request);
    }
}

bool
records_take(struct node *node, struct request *request, struct bytes response)
{
    struct request *again = request_renew(node, request);
    if (again == NULL) {
        /* The node is overloaded. The request gets no audit record, only a line in this node's log
         * (status/audit.h). */
        return false;
    }
    struct pending_record *record = mem_zalloc(sizeof *record);
    again->record = record;
    buf_append(&record->response, response.data, response.size);
    if (request->method == WIRE_MEMBER_JOIN || request->method == WIRE_LEADER_TRANSFER) {
        note_returned_id(again, response);
    }
    size_t size = again->target.size < UINT8_MAX ? again->target.size : UINT8_MAX;
    buf_put_u8(&record->message, RECORD_MARK);
    buf_put_bytes8(&record->message, principal_of(again));
    buf_put_bytes8(&record->message, wire_method_name(again->method));
    buf_put_bytes8(&record->message, bytes_make(again->target.data, size));
    record->origin = again->core.origin;
    record->until_us = node_now_us(node) + QO_RECORD_MS * INT64_C(1000);
    again->core.origin = (struct engine_origin){0};
    write_record(node, again);
    return true;
}

void
records_written(struct node *node, struct request *request)
{
    QO_PRE(request->record != NULL);
    finish(node, request);
}

void
records_failed(struct node *node, struct request *request)
{
    QO_PRE(request->record != NULL);
    struct request *again =
        node_now_us(node) < request->record->until_us ? request_renew(node, request) : NULL;
    if (again == NULL) {
        finish(node, request);
        return;
    }
    wait_for_tick(again);
}

void
records_relayed(struct node *node, struct request *request, struct bytes answer)
{
    struct wire_answer decoded;
    if (wire_decode_answer(answer, &decoded) && decoded.kind == WIRE_ANSWER_RESULT) {
        records_written(node, request);
    } else {
        records_failed(node, request);
    }
}

bool
records_accept(struct node *node, struct request *request, struct bytes message)
{
    if (message.size == 0 || message.data[0] != RECORD_MARK) {
        return false;
    }
    request->method = WIRE_ACCESS_SET; /* The record is answered like access.set. */
    request->recorded = true;
    if (!propose_record(node, request, message)) {
        request_refuse_for_now(node, request, QO_UNAVAILABLE);
    }
    return true;
}

void
records_tick(struct node *node)
{
    struct request *request = waiting;
    waiting = NULL;
    while (request != NULL) {
        struct request *next = request->record->next;
        write_record(node, request);
        request = next;
    }
}
