/* See request.h. Thread: any. */
#include "requests/request.h"

#include <stdio.h>
#include <string.h>

#include "address.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/entropy.h"
#include "requests/attributes.h"
#include "requests/named.h"
#include "requests/params.h"
#include "requests/repeats.h"
#include "wire/writer.h"

/* The state of one request_prepare(). */
struct preparation {
    const struct request_defaults *defaults;
    const struct qo_request *from;
    struct prepared *to;
    struct arena *arena;         /* Points into `to`. */
    struct wire_request *wire;   /* Points into `to`. */
    const char *invalid;         /* NULL, or the name of the invalid field. */
    const char *explained, *why; /* An invalid attribute, and its attributes_why(). */
};

/* Copies a string that the protocol requires. A missing string is sent as "", so that the node's
 * error names the parameter. */
static struct bytes
required_text(struct preparation *preparation, const char *text)
{
    return params_text(preparation->arena, text == NULL ? "" : text);
}

static struct bytes
request_id_or_new(struct preparation *preparation, const char *given)
{
    char id[PARAMS_ID_SIZE];
    if (given != NULL) {
        return params_text(preparation->arena, given);
    }
    entropy_hex(id, sizeof id);
    return params_text(preparation->arena, id);
}

/* `has_id` is true if the operation has its own request id, and false if it shares the id of an
 * atomic batch. */
static void
prepare_operation(struct preparation *preparation, const struct qo_operation *from, bool has_id,
                  struct wire_operation *to)
{
    struct arena *arena = preparation->arena;
    *to = (struct wire_operation){
        .kind = from->method == QO_METHOD_CREATE ? WIRE_CREATE : WIRE_TRANSITION,
        .id = required_text(preparation, from->id),
        .actor = params_text(arena, from->actor),
        .reason = params_text(arena, from->reason),
    };
    if (has_id) {
        to->request_id = request_id_or_new(preparation, from->request_id);
    } else if (from->request_id != NULL) {
        preparation->invalid = "operations.request_id";
    }
    if (from->method == QO_METHOD_CREATE) {
        to->machine = required_text(preparation, from->machine);
        to->has_machine_version = from->machine_version != 0;
        to->machine_version = from->machine_version;
    } else {
        to->event = required_text(preparation, from->event);
        to->has_expect_version = from->expect_version != 0;
        to->expect_version = from->expect_version;
        to->expect_state = params_text(arena, from->expect_state);
    }
    const char *invalid = attributes_copy(from->attributes, arena, to);
    if (invalid != NULL) {
        preparation->invalid = preparation->explained = invalid;
        preparation->why = attributes_why(from->attributes);
    }
}

static void
prepare_single_operation(struct preparation *preparation)
{
    const struct qo_request *from = preparation->from;
    const struct qo_operation operation = {
        .method = from->method,
        .id = from->id,
        .machine = from->machine,
        .machine_version = from->machine_version,
        .event = from->event,
        .expect_version = from->expect_version,
        .expect_state = from->expect_state,
        .attributes = from->attributes,
        .actor = from->actor,
        .reason = from->reason,
        .request_id = from->request_id,
    };
    preparation->wire->operations = arena_alloc(preparation->arena, sizeof(struct wire_operation));
    preparation->wire->operations_count = 1;
    prepare_operation(preparation, &operation, true, preparation->wire->operations);
}

static void
prepare_batch(struct preparation *preparation)
{
    const struct qo_request *from = preparation->from;
    struct wire_request *wire = preparation->wire;
    if (from->operations == NULL || from->operations_count < 1 ||
        from->operations_count > QO_OPERATIONS_MAX) {
        preparation->invalid = "operations";
        return;
    }
    size_t bytes = 0;
    wire->atomic = from->atomic;
    wire->operations =
        arena_zalloc(preparation->arena, from->operations_count * sizeof(struct wire_operation));
    wire->operations_count = (uint32_t)from->operations_count;
    for (size_t i = 0; i < from->operations_count; i++) {
        if (from->operations[i].method != QO_METHOD_CREATE &&
            from->operations[i].method != QO_METHOD_TRANSITION) {
            preparation->invalid = "operations.op";
            return;
        }
        struct wire_operation *to = &wire->operations[i];
        prepare_operation(preparation, &from->operations[i], !from->atomic, to);
        bytes += to->id.size + to->machine.size + to->event.size + to->attributes.size +
                 to->first_of.size + to->actor.size + to->reason.size;
        if (bytes > 2 * (size_t)QO_MESSAGE_MAX) {
            break; /* Already too large: request_prepare() will reject it. */
        }
    }
    if (from->atomic) {
        wire->request_id = request_id_or_new(preparation, from->request_id);
    } else if (from->request_id != NULL) {
        preparation->invalid = "request_id";
    }
}

static void
prepare_match(struct preparation *preparation, const struct qo_attribute *match)
{
    struct buf value = {0};
    preparation->wire->attribute = required_text(preparation, match->name);
    switch (match->value.type) {
    case QO_TYPE_BOOLEAN:
        wire_put_boolean(&value, match->value.boolean);
        break;
    case QO_TYPE_INTEGER:
        wire_put_integer(&value, match->value.integer);
        break;
    case QO_TYPE_NUMBER:
        if (match->value.number - match->value.number != 0.0) { /* NaN or infinite. */
            preparation->invalid = "value";
            return;
        }
        wire_put_number(&value, match->value.number);
        break;
    case QO_TYPE_TEXT:
        wire_put_text(&value, bytes_text(match->value.text == NULL ? "" : match->value.text));
        break;
    case QO_TYPE_NIL:
    case QO_TYPE_LIST:
    case QO_TYPE_MAP:
        preparation->invalid = "value";
        return;
    }
    preparation->wire->value = arena_copy(preparation->arena, buf_bytes(&value));
    buf_free(&value);
}

static void
prepare_source(struct preparation *preparation)
{
    const struct qo_request *from = preparation->from;
    const char *source = from->source == NULL ? "" : from->source;
    size_t size = from->source == NULL || from->source_size == 0 ? strnlen(source, QO_MESSAGE_MAX)
                                                                 : from->source_size;
    if (size > QO_DEFINITION_SOURCE_MAX) {
        preparation->invalid = "source";
        return;
    }
    preparation->wire->source = arena_copy(preparation->arena, bytes_make(source, size));
}

/* Copies the numeric parameters of all methods. That is harmless, because the wire module encodes
 * only the parameters of the request's own method. `descending` needs a check: struct qo_request
 * defines it only for order.history, but the wire module would also encode it for order.list. */
static struct wire_request
copy_numeric_params(const struct qo_request *from)
{
    bool next = from->from_seq == QO_SEQ_NEXT;
    return (struct wire_request){
        .has_min_seq = from->min_seq != 0,
        .min_seq = from->min_seq,
        .has_as_of = from->as_of_us != 0,
        .as_of = from->as_of_us,
        .has_from_version = from->from_version != 0,
        .from_version = from->from_version,
        .descending = from->descending && from->method == QO_METHOD_HISTORY,
        .limit = from->limit,
        .has_entered_before = from->entered_before_us != 0,
        .entered_before = from->entered_before_us,
        .has_from_seq = !next,
        .from_seq = next ? 0 : from->from_seq,
        .has_epoch = from->epoch != 0,
        .epoch = from->epoch,
        .has_version = from->machine_version != 0,
        .version = from->machine_version,
        .has_protocol = true,
        .protocol = 1,
    };
}

static const enum wire_method methods[QO_METHOD_NAMED] = {
    [QO_METHOD_HELLO] = WIRE_HELLO,
    [QO_METHOD_PING] = WIRE_PING,
    [QO_METHOD_STATUS] = WIRE_CLUSTER_STATUS,
    [QO_METHOD_FEED_READ] = WIRE_FEED_READ,
    [QO_METHOD_CREATE] = WIRE_ORDER_CREATE,
    [QO_METHOD_TRANSITION] = WIRE_ORDER_TRANSITION,
    [QO_METHOD_BATCH] = WIRE_ORDER_BATCH,
    [QO_METHOD_MACHINE_PUT] = WIRE_MACHINE_PUT,
    [QO_METHOD_GET] = WIRE_ORDER_GET,
    [QO_METHOD_GET_MANY] = WIRE_ORDER_GET_MANY,
    [QO_METHOD_HISTORY] = WIRE_ORDER_HISTORY,
    [QO_METHOD_LIST] = WIRE_ORDER_LIST,
    [QO_METHOD_MACHINE_GET] = WIRE_MACHINE_GET,
    [QO_METHOD_MACHINE_LIST] = WIRE_MACHINE_LIST,
};

/* Copies the strings and lists that the method uses. Ignores all other pointers of the request. */
static void
prepare_pointers(struct preparation *preparation)
{
    const struct qo_request *from = preparation->from;
    struct wire_request *wire = preparation->wire;
    struct arena *arena = preparation->arena;
    switch (from->method) {
    case QO_METHOD_HELLO:
        wire->client = params_text(arena, preparation->defaults->client);
        break;
    case QO_METHOD_FEED_READ:
        wire->wait_ms = from->wait_ms;
        preparation->invalid =
            from->wait_ms > QO_WAIT_MS_MAX ? "wait_ms" : params_filter(arena, from->filter, wire);
        break;
    case QO_METHOD_CREATE:
    case QO_METHOD_TRANSITION:
        prepare_single_operation(preparation);
        break;
    case QO_METHOD_BATCH:
        prepare_batch(preparation);
        break;
    case QO_METHOD_MACHINE_PUT:
        prepare_source(preparation);
        break;
    case QO_METHOD_GET:
    case QO_METHOD_HISTORY:
        wire->id = required_text(preparation, from->id);
        break;
    case QO_METHOD_GET_MANY:
        if (from->ids == NULL || from->ids_count < 1 || from->ids_count > QO_IDS_MAX) {
            preparation->invalid = "ids";
        } else {
            wire->ids = params_names(arena, from->ids, from->ids_count).names;
        }
        break;
    case QO_METHOD_LIST:
        wire->machine = required_text(preparation, from->machine);
        wire->state = params_text(arena, from->state);
        wire->cursor = params_text(arena, from->cursor);
        if (from->match != NULL) {
            prepare_match(preparation, from->match);
        }
        break;
    case QO_METHOD_MACHINE_GET:
        wire->machine = required_text(preparation, from->machine);
        break;
    case QO_METHOD_PING:
    case QO_METHOD_STATUS:
    case QO_METHOD_MACHINE_LIST:
    case QO_METHOD_NAMED:
        break;
    }
}

static void
prepare_params(struct preparation *preparation)
{
    const struct qo_request *from = preparation->from;
    struct wire_request *wire = preparation->wire;
    if (from->method == QO_METHOD_NAMED) {
        preparation->invalid = named_prepare(from, preparation->to);
        return;
    }
    if (from->method > QO_METHOD_NAMED) {
        preparation->invalid = "method";
        return;
    }
    *wire = copy_numeric_params(from);
    wire->method = methods[from->method];
    if (from->method >= QO_METHOD_GET && from->method <= QO_METHOD_LIST) {
        wire->consistency = from->consistency == QO_LOCAL ? WIRE_LOCAL : WIRE_LINEARIZABLE;
    }
    prepare_pointers(preparation);
    enum wire_class class = wire_method_class(wire->method);
    preparation->to->is_write = class == WIRE_CLASS_WRITE;
    preparation->to->wants_leader =
        class != WIRE_CLASS_LOCAL && wire->consistency == WIRE_LINEARIZABLE;
}

/* Copies the fields that every request has: `timeout_ms`, `deadline_ms`, `trace` and `node`. */
static void
prepare_common(struct preparation *preparation)
{
    struct prepared *to = preparation->to;
    const struct qo_request *from = preparation->from;
    to->timeout_ms = request_or_default(from->timeout_ms, preparation->defaults->timeout_ms);
    if (to->timeout_ms > QO_TIMEOUT_MS_MAX) {
        preparation->invalid = "timeout_ms";
    }
    uint32_t deadline_ms =
        request_or_default(from->deadline_ms, preparation->defaults->deadline_ms);
    if (deadline_ms > QO_CLIENT_DEADLINE_MS_MAX) {
        preparation->invalid = "deadline_ms";
        deadline_ms = QO_CLIENT_DEADLINE_MS_MAX;
    }
    if (from->deadline_ms == 0) {
        deadline_ms += preparation->wire->wait_ms;
    }
    to->deadline_us = clock_monotonic_us() + (int64_t)deadline_ms * 1000;
    preparation->wire->trace = params_text(preparation->arena, from->trace);
    if (from->node != NULL) {
        struct host_port parts;
        if (!address_parse(bytes_text(from->node), &parts)) {
            preparation->invalid = "node";
            return;
        }
        (void)snprintf(to->node_address, sizeof to->node_address, "%s", from->node);
    }
}

/* Returns the size of the request with the longest possible `msgid` and `timeout_ms`. */
static size_t
encoded_size(const struct prepared *prepared)
{
    struct buf buf = {0};
    struct wire_request wire = prepared->wire;
    wire.msgid = UINT32_MAX;
    wire.timeout_ms = QO_TIMEOUT_MS_MAX - 1;
    prepared_encode(&buf, &wire, &prepared->named);
    size_t size = buf.size;
    buf_free(&buf);
    return size;
}

void
request_prepare(const struct qo_request *request, const struct request_defaults *defaults,
                struct prepared *prepared)
{
    struct preparation preparation = {
        .defaults = defaults,
        .from = request,
        .to = prepared,
        .arena = &prepared->arena,
        .wire = &prepared->wire,
    };
    prepare_params(&preparation);
    prepare_common(&preparation);
    prepared->limit = -1;
    if (preparation.invalid == NULL) {
        if (prepared->is_write) {
            repeats_find_keys(prepared);
        }
        size_t size = encoded_size(prepared);
        if (size <= QO_MESSAGE_MAX) {
            prepared->encoded_bytes = size;
        } else {
            preparation.invalid = "message";
            prepared->limit = QO_MESSAGE_MAX;
        }
    }
    /* The name of the invalid field is copied, because it may point into the caller's request. */
    if (preparation.invalid != NULL) {
        const char *field = preparation.invalid;
        prepared->invalid_why = field == preparation.explained ? preparation.why : NULL;
        prepared->invalid_field =
            (const char *)arena_copy(&prepared->arena, bytes_make(field, strlen(field) + 1)).data;
    }
    QO_POST((prepared->encoded_bytes == 0) == (prepared->invalid_field != NULL));
}
