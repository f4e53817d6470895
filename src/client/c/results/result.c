/* See result.h and quorder.h. Thread: any; a result is built by a single thread. */
#include "results/result.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/error.h"
#include "common/limits.h"
#include "results/decode.h"
#include "results/missing.h"

const char *
qo_code_name(enum qo_code code)
{
    switch (code) {
#define X(name, number, text) case number:
        QO_ERROR_MAP(X)
#undef X
    case QO_CODE_OK:
        return error_code((enum qo_error)code);
    case QO_CODE_UNREACHABLE:
        return "unreachable";
    case QO_CODE_CLOSED:
        return "closed";
    case QO_CODE_LOCAL_OVERLOADED:
        return "local_overloaded";
    case QO_CODE_WRONG_CLUSTER:
        return "wrong_cluster";
    case QO_CODE_PROTOCOL:
        return "protocol";
    }
    return "unknown_code";
}

static struct qo_result *
new_result(const struct prepared *request, const char *node)
{
    struct qo_result *result = mem_zalloc(sizeof *result);
    const struct wire_request *wire = &request->wire;
    struct bytes id = wire->request_id;
    if (wire->operations_count > 0 && wire->method != WIRE_ORDER_BATCH) {
        id = wire->operations[0].request_id;
    }
    result->request_id = decode_text(&result->arena, id);
    if (wire->method == WIRE_ORDER_BATCH && !wire->atomic && wire->operations_count > 0) {
        result->batch_ids_count = wire->operations_count;
        result->batch_ids =
            arena_alloc(&result->arena, wire->operations_count * sizeof *result->batch_ids);
    }
    for (size_t i = 0; i < result->batch_ids_count; i++) {
        result->batch_ids[i] = decode_text(&result->arena, wire->operations[i].request_id);
    }
    result->node = node == NULL ? NULL : decode_text(&result->arena, bytes_text(node));
    result->outcome = QO_OUTCOME_FAILED;
    return result;
}

struct qo_result *
result_of_failure(const struct prepared *request, const char *node, enum qo_code code,
                  const char *message)
{
    QO_PRE(code != QO_CODE_OK && message != NULL);
    struct qo_result *result = new_result(request, node);
    result->facts.code = code;
    result->failure = decode_own_failure(&result->arena, code, message);
    return result;
}

struct qo_result *
result_of_invalid_request(const struct prepared *request)
{
    char message[QO_ERROR_MESSAGE_MAX + 1];
    const char *field = request->invalid_field;
    QO_PRE(request->encoded_bytes == 0 && field != NULL);
    if (request->invalid_why != NULL) {
        (void)snprintf(message, sizeof message, "`%s` %s.", field, request->invalid_why);
    } else if (request->limit < 0) {
        (void)snprintf(message, sizeof message,
                       "`%s` is invalid or exceeds a limit of the protocol.", field);
    } else {
        (void)snprintf(message, sizeof message, "`%s` must be at most %lld bytes.", field,
                       (long long)request->limit);
    }
    struct qo_result *result = result_of_failure(request, NULL, QO_CODE_BAD_REQUEST, message);
    result->failure->field = decode_text(&result->arena, bytes_text(field));
    result->failure->has_limit = request->limit >= 0;
    result->failure->limit = request->limit < 0 ? 0 : request->limit;
    return result;
}

/* Reads the results of a batch, one for each operation. */
static bool
read_items(struct qo_result *result, const struct prepared *request, const struct wire_page *page)
{
    struct arena *arena = &result->arena;
    const struct wire_operation *operations = request->wire.operations;
    if (page->count != request->wire.operations_count) {
        return false;
    }
    result->items = arena_zalloc(arena, page->count * sizeof *result->items);
    result->items_facts = arena_zalloc(arena, page->count * sizeof *result->items_facts);
    struct wire_reader reader = wire_reader_of(page->elements);
    for (uint32_t i = 0; i < page->count; i++) {
        struct wire_page one;
        struct qo_item *item = &result->items[i];
        struct answer_facts *facts = &result->items_facts[i];
        if (!wire_read_page(&reader, &one)) {
            return false;
        }
        item->request_id = qo_result_batch_request_id(result, i);
        if (one.receipt.data != NULL) {
            struct wire_reader receipt = wire_reader_of(one.receipt);
            item->receipt = decode_receipt(arena, result->body, &receipt);
        } else {
            struct wire_reader error = wire_reader_of(one.error);
            struct qo_failure *failure = decode_failure(arena, &error, &facts->unknown_effect);
            if (failure != NULL) {
                missing_explain(arena, failure, request, &operations[i]);
            }
            item->failure = failure;
        }
        if (item->receipt == NULL && item->failure == NULL) {
            return false;
        }
        facts->code = item->failure == NULL ? QO_CODE_OK : item->failure->code;
    }
    result->items_count = page->count;
    return true;
}

/* Reads an answer that is one page of a list. Stores the items, still encoded, in `page_out`, and
 * the keys for paging, such as `cursor` and `next_seq`, in `result->page`. */
static bool
read_page(struct qo_result *result, struct wire_page *page_out)
{
    struct wire_reader reader = wire_reader_of(result->body->raw);
    if (!wire_read_page(&reader, page_out)) {
        return false;
    }
    result->page = arena_alloc(&result->arena, sizeof *result->page);
    *result->page = (struct qo_page){
        .more = page_out->more,
        .cursor = decode_text(&result->arena, page_out->cursor),
        .applied_seq = page_out->applied_seq,
        .next_seq = page_out->next_seq,
        .high_seq = page_out->high_seq,
        .epoch = page_out->epoch,
    };
    return true;
}

static bool
read_orders(struct qo_result *result, const struct wire_page *page)
{
    result->orders_count = page->count;
    return decode_orders(&result->arena, result->body, page, &result->orders);
}

static bool
read_order(struct qo_result *result)
{
    const struct wire_page alone = {.elements = result->body->raw, .count = 1};
    return read_orders(result, &alone) && result->orders->id != NULL;
}

static bool
read_events(struct qo_result *result, const struct wire_page *page)
{
    result->events_count = page->count;
    return decode_events(&result->arena, result->body, page, &result->events);
}

static bool
read_receipt(struct qo_result *result, struct wire_reader *reader)
{
    result->receipt = decode_receipt(&result->arena, result->body, reader);
    return result->receipt != NULL;
}

static bool
read_ping(struct qo_result *result, struct wire_reader *reader)
{
    struct wire_ping ping;
    if (!wire_read_ping(reader, &ping)) {
        return false;
    }
    result->ping = arena_alloc(&result->arena, sizeof *result->ping);
    *result->ping = (struct qo_ping){.at_us = ping.at, .clock_us = ping.clock};
    return true;
}

static bool
read_machine(struct qo_result *result, struct wire_reader *reader)
{
    struct wire_machine machine;
    if (!wire_read_machine(reader, &machine) || machine.machine.data == NULL) {
        return false;
    }
    result->machines_count = 1;
    result->machines = arena_alloc(&result->arena, sizeof *result->machines);
    *result->machines = (struct qo_machine){
        .machine = decode_text(&result->arena, machine.machine),
        .version = machine.version,
        .checksum = decode_text(&result->arena, machine.checksum),
        .changed = machine.changed,
        .source = decode_text(&result->arena, machine.source),
        .source_size = machine.source.size,
    };
    return true;
}

/* Checks only that the answer is a map. This is for answers that have no struct in the API; the
 * program reads their keys with qo_result_value(). */
static bool
check_is_map(struct wire_reader *reader)
{
    (void)wire_read_map(reader);
    return !reader->failed;
}

static bool /* NOLINT: a case for each method */
read_body(struct qo_result *result, const struct prepared *request)
{
    struct arena *arena = &result->arena;
    struct wire_reader reader = wire_reader_of(result->body->raw);
    struct wire_page page;
    if (request->named.method.data != NULL && !request->named.has_struct) {
        return check_is_map(&reader);
    }
    switch ((int)request->wire.method) { /* Without the cast, -Wswitch-enum wants all methods. */
    case WIRE_HELLO:
        result->hello = decode_hello(arena, &reader);
        return result->hello != NULL;
    case WIRE_PING:
        return read_ping(result, &reader);
    case WIRE_ORDER_CREATE:
    case WIRE_ORDER_TRANSITION:
        return read_receipt(result, &reader);
    case WIRE_ORDER_AMEND:
        return request->wire.dry_run ? read_order(result) : read_receipt(result, &reader);
    case WIRE_ORDER_GET: /* One map has both the order and the fields of struct qo_page. */
        return read_page(result, &page) && read_order(result);
    case WIRE_ORDER_GET_MANY:
    case WIRE_ORDER_LIST:
    case WIRE_ORDER_TAKE:
        return read_page(result, &page) && read_orders(result, &page);
    case WIRE_ORDER_HISTORY:
    case WIRE_FEED_READ:
    case WIRE_CONSUMER_TAKE:
        return read_page(result, &page) && read_events(result, &page);
    case WIRE_ORDER_BATCH:
        return read_page(result, &page) && read_items(result, request, &page);
    case WIRE_MACHINE_LIST:
        return read_page(result, &page) &&
               decode_machines(arena, &page, &result->machines, &result->machines_count);
    case WIRE_MACHINE_PUT:
    case WIRE_MACHINE_GET:
        return read_machine(result, &reader);
    case WIRE_CLUSTER_STATUS:
        result->status = decode_status(arena, &reader);
        return result->status != NULL;
    default:
        return check_is_map(&reader);
    }
}

/* Returns the details of an error, which is encoded as `[number, message, details]`. */
static struct bytes
details_of(struct wire_reader error)
{
    struct bytes details = BYTES_NONE;
    (void)wire_read_array(&error);
    (void)wire_skip(&error, NULL);
    (void)wire_skip(&error, NULL);
    return wire_skip(&error, &details) ? details : BYTES_NONE;
}

/* Returns the operation that an error concerns, or NULL. */
static const struct wire_operation *
failed_operation(const struct wire_request *wire, const struct qo_failure *failure)
{
    uint32_t index = failure->has_index ? failure->index : 0;
    return index < wire->operations_count ? &wire->operations[index] : NULL;
}

struct qo_result *
result_of_answer(const struct prepared *request, const char *node, const struct wire_answer *answer)
{
    struct qo_result *result = new_result(request, node);
    bool valid;
    result->body = body_copy(&result->arena, answer->body);
    result->keys = result->body->raw;
    if (answer->kind == WIRE_ANSWER_ERROR) {
        struct wire_reader reader = wire_reader_of(result->body->raw);
        result->keys = details_of(reader);
        result->failure = decode_failure(&result->arena, &reader, &result->facts.unknown_effect);
        valid = result->failure != NULL;
        if (valid) {
            result->facts.code = result->failure->code;
            result->facts.names_leader = result->failure->leader != NULL;
            missing_explain(&result->arena, result->failure, request,
                            failed_operation(&request->wire, result->failure));
        }
    } else {
        valid = read_body(result, request);
    }
    if (!valid) {
        qo_result_free(result);
        return NULL;
    }
    return result;
}

/* Returns the outcome of one operation of a batch. `facts` describes the last answer to the
 * operation. `doubt` is true if an earlier transmission of the request may have been executed. */
static enum qo_outcome
item_outcome(struct answer_facts facts, bool doubt)
{
    const struct call_facts call = {
        .is_write = true, .is_deduplicated = true, .doubt = doubt, .live = doubt};
    switch (judge_answer(facts, call)) {
    case VERDICT_DONE:
        return QO_OUTCOME_OK;
    case VERDICT_REFUSED:
        return QO_OUTCOME_REFUSED;
    case VERDICT_BROKEN:
        return QO_OUTCOME_FAILED;
    case VERDICT_REDIRECTED:
    case VERDICT_AGAIN:
    case VERDICT_AGAIN_LATE:
    case VERDICT_UNKNOWN:
        break;
    }
    return judge_end(true, doubt || judge_doubtful(facts));
}

/* Returns the error `last` with a new message, which says that the outcome is unknown. The node's
 * own message, such as "nothing was done", would mislead: it is about one copy (transmission) of
 * the request, but another copy may have been executed. */
static struct qo_failure *
reword_as_unknown(struct arena *arena, const struct qo_failure *last)
{
    char message[QO_ERROR_MESSAGE_MAX + 1];
    struct qo_failure *failure = arena_alloc(arena, sizeof *failure);
    (void)snprintf(message, sizeof message, "The outcome is unknown (last error: %s).",
                   qo_code_name(last->code));
    *failure = *last;
    failure->message = decode_text(arena, bytes_text(message));
    return failure;
}

void
result_fail_as_unknown(struct qo_result *result)
{
    QO_PRE(result->failure == NULL && result->items_count > 0);
    result->facts.code = QO_CODE_UNKNOWN_OUTCOME;
    result->failure = decode_own_failure(&result->arena, QO_CODE_UNKNOWN_OUTCOME,
                                         "The outcome of an operation is unknown.");
}

void
result_complete(struct qo_result *result, enum qo_outcome outcome, uint32_t copies, bool doubt)
{
    QO_PRE(result->copies == 0 && result->outcome == QO_OUTCOME_FAILED); /* Not completed yet. */
    /* If the call succeeded, it does not matter whether an earlier copy was executed. */
    bool open = doubt && outcome != QO_OUTCOME_OK;
    for (size_t i = 0; i < result->items_count; i++) {
        struct qo_item *item = &result->items[i];
        QO_ASSERT((item->receipt == NULL) != (item->failure == NULL));
        item->outcome = item_outcome(result->items_facts[i], open);
        if (item->outcome == QO_OUTCOME_UNKNOWN) {
            item->failure = reword_as_unknown(&result->arena, item->failure);
        }
    }
    if (outcome == QO_OUTCOME_UNKNOWN && result->failure != NULL) {
        result->failure = reword_as_unknown(&result->arena, result->failure);
    }
    if (outcome != QO_OUTCOME_OK && result->failure == NULL) {
        /* The call is a batch whose deadline passed while it was waiting to repeat some operations.
         * `result->items` has the outcome of each operation. */
        result->facts.code = QO_CODE_TIMEOUT;
        result->failure =
            decode_own_failure(&result->arena, QO_CODE_TIMEOUT,
                               "The call timed out before every operation had a final result.");
    }
    result->outcome = outcome;
    result->copies = copies;
    QO_POST((outcome == QO_OUTCOME_OK) == (result->failure == NULL));
}

enum qo_outcome
qo_result_outcome(const struct qo_result *result)
{
    return result->outcome;
}

enum qo_code
qo_result_code(const struct qo_result *result)
{
    return result->facts.code;
}

uint32_t
qo_result_copies(const struct qo_result *result)
{
    return result->copies;
}

const char *
qo_result_request_id(const struct qo_result *result)
{
    return result->request_id;
}

const char *
qo_result_batch_request_id(const struct qo_result *result, size_t index)
{
    return index < result->batch_ids_count ? result->batch_ids[index] : NULL;
}

const char *
qo_result_node(const struct qo_result *result)
{
    return result->node;
}

const struct qo_failure *
qo_result_failure(const struct qo_result *result)
{
    return result->failure;
}

bool
qo_result_value(const struct qo_result *result, const char *key, struct qo_value *value_out)
{
    QO_PRE(value_out != NULL);
    return result->body != NULL && body_value(result->body, result->keys, key, value_out);
}

const struct qo_receipt *
qo_result_receipt(const struct qo_result *result)
{
    return result->receipt;
}

const struct qo_order *
qo_result_orders(const struct qo_result *result, size_t *count_out)
{
    *count_out = result->orders_count;
    return result->orders;
}

const struct qo_event *
qo_result_events(const struct qo_result *result, size_t *count_out)
{
    *count_out = result->events_count;
    return result->events;
}

const struct qo_item *
qo_result_items(const struct qo_result *result, size_t *count_out)
{
    *count_out = result->items_count;
    return result->items;
}

const struct qo_page *
qo_result_page(const struct qo_result *result)
{
    return result->page;
}

const struct qo_hello *
qo_result_hello(const struct qo_result *result)
{
    return result->hello;
}

const struct qo_ping *
qo_result_ping(const struct qo_result *result)
{
    return result->ping;
}

const struct qo_machine *
qo_result_machines(const struct qo_result *result, size_t *count_out)
{
    *count_out = result->machines_count;
    return result->machines;
}

const struct qo_status *
qo_result_status(const struct qo_result *result)
{
    return result->status;
}

void
qo_result_free(struct qo_result *result)
{
    if (result == NULL) {
        return;
    }
    struct arena arena = result->arena;
    arena_free(&arena);
    mem_free(result);
}
