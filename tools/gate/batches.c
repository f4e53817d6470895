/* See batches.h. Thread: that of the HTTP request. */
#include "batches.h"

#include <stdio.h>

#include "common/assert.h"
#include "gate.h"
#include "http/named.h"
#include "http/params.h"
#include "http/problems.h"
#include "tools/json.h"
#include "tools/results.h"

/* -- Operations ------------------------------------------------------------------------------ */

static const char *
text_of(json_t *given, const char *name)
{
    return json_string_value(json_object_get(given, name));
}

/* Returns the value of the parameter `name`, a version number, for a field of struct qo_operation.
 * In that struct, 0 means "not given". If the client explicitly gives version 0, the operation must
 * fail, because versions begin at 1. So this function turns an explicit 0 into UINT64_MAX, which
 * matches no version. */
static uint64_t
version_of(json_t *given, const char *name)
{
    json_t *value = json_object_get(given, name);
    bool is_zero = value != NULL && json_integer_value(value) == 0;
    return is_zero ? UINT64_MAX : (uint64_t)json_integer_value(value);
}

static struct qo_attributes *
make_attributes(json_t *given)
{
    const char *name = NULL;
    json_t *value = NULL;
    struct qo_attributes *attributes = qo_attributes_new();
    json_object_foreach(json_object_get(given, "attributes"), name, value)
    {
        (void)json_add_attribute(attributes, name, value); /* order.batch reports any error. */
    }
    (void)qo_attributes_set_since(attributes, json_integer_value(json_object_get(given, "since")));
    return attributes;
}

bool
batch_supports(const char *name)
{
    return strcmp(name, "state") != 0 && strcmp(name, "created_at") != 0 &&
           strcmp(name, "expect_capacity") != 0;
}

/* Validates the operation `object` and copies its members to `given`, with times converted to
 * microseconds. Sets `*creates_out` to whether its `op` is `create`. */
static bool
read_operation(json_t *object, json_t *given, bool *creates_out, struct param_error *error)
{
    const char *op = text_of(object, "op");
    if (!json_is_object(object)) {
        return param_fail(error, "", "An operation must be an object.");
    }
    if (op == NULL) {
        return param_fail(error, "op", "`op` is missing.");
    }
    if (strcmp(op, "amend") == 0) {
        return param_fail(error, "op",
                          "A batch does not support `amend`. Use POST /orders/{id}/amend.");
    }
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(object, name, value)
    {
        if (!batch_supports(name)) {
            return param_fail(error, name, "A batch does not support `%s`. Use POST /orders.",
                              name);
        }
    }
    *creates_out = strcmp(op, "create") == 0;
    /* /openapi.json has one schema for creations and transitions, so every operation may have the
     * keys of both. libquorder ignores the keys that do not apply to the operation. */
    return params_read_object(given, object, wire_operation_params(WIRE_CREATE),
                              wire_operation_params(WIRE_TRANSITION), error);
}

/* Converts `object` to an operation. The strings in `*operation_out` point into `object`, which
 * lives as long as the HTTP request. */
static bool
make_operation(json_t *object, struct qo_operation *operation_out, struct param_error *error)
{
    json_t *given = json_object();
    bool creates = false;
    bool valid = read_operation(object, given, &creates, error);
    struct qo_attributes *attributes = make_attributes(given);
    json_t *first_of = json_object_get(given, "first_of");
    if (valid && first_of != NULL && !json_add_first_of(attributes, first_of)) {
        valid = param_fail(error, "first_of",
                           "`first_of` must be an attribute with a list of 1 to 64 strings, "
                           "lists or counts, such as {\"driver_id\": [\"d-7\"]}.");
    }
    *operation_out = (struct qo_operation){
        .method = creates ? QO_METHOD_CREATE : QO_METHOD_TRANSITION,
        .id = text_of(given, "id"),
        .machine = text_of(given, "machine"),
        .machine_version = version_of(given, "machine_version"),
        .event = text_of(given, "event"),
        .expect_version = version_of(given, "expect_version"),
        .expect_state = text_of(given, "expect_state"),
        .attributes = attributes,
        .actor = text_of(given, "actor"),
        .reason = text_of(given, "reason"),
        .request_id = text_of(given, "request_id"),
    };
    json_decref(given);
    return valid;
}

static bool
make_operations(struct exchange *exchange, struct param_error *error)
{
    json_t *list = json_object_get(exchange->given, "operations");
    size_t count = json_array_size(list);
    if (count == 0 || count > QO_OPERATIONS_MAX) {
        return param_fail(error, "operations", "`operations` must have 1 to %u elements.",
                          QO_OPERATIONS_MAX);
    }
    QO_ASSERT(exchange->operations == NULL);
    exchange->operations = mem_zalloc(count * sizeof *exchange->operations);
    exchange->operations_count = count;
    for (size_t i = 0; i < count; i++) {
        struct param_error inner = {"", ""};
        if (!make_operation(json_array_get(list, i), &exchange->operations[i], &inner)) {
            char field[sizeof inner.field];
            (void)snprintf(field, sizeof field, "operations[%zu]%s%.120s", i,
                           inner.field[0] != '\0' ? "." : "", inner.field);
            return param_fail(error, field, "%s", inner.message);
        }
    }
    return true;
}

/* -- Calling --------------------------------------------------------------------------------- */

static enum MHD_Result
answer_batch(struct exchange *exchange)
{
    size_t count = 0;
    const struct qo_item *items = qo_result_items(exchange->result, &count);
    bool has_errors = false;
    for (size_t i = 0; i < count; i++) {
        has_errors = has_errors || items[i].receipt == NULL;
        if (items[i].receipt != NULL) {
            gate_note_event(exchange->gate, items[i].receipt->epoch, items[i].receipt->seq);
        }
    }
    if (!has_errors) {
        return named_answer(exchange);
    }
    json_t *answer = json_object(); /* libquorder has better messages than the node. */
    json_set(answer, "results", problems_results(items, count));
    return exchange_json(exchange, MHD_HTTP_OK, answer);
}

enum MHD_Result
order_batch(struct exchange *exchange)
{
    struct param_error error = {"", ""};
    bool atomic = json_is_true(json_object_get(exchange->given, "atomic"));
    if (!atomic && param_text(exchange, "request_id") != NULL) {
        return exchange_reject(
            exchange, "request_id",
            "Only an atomic batch has one Idempotency-Key. Give each operation its "
            "own `request_id`.");
    }
    if (!make_operations(exchange, &error)) {
        return exchange_reject(exchange, error.field, error.message);
    }
    struct qo_request request = {.method = QO_METHOD_BATCH,
                                 .atomic = atomic,
                                 .operations = exchange->operations,
                                 .operations_count = exchange->operations_count,
                                 .request_id = param_text(exchange, "request_id")};
    return exchange_call(exchange, &request, answer_batch);
}
