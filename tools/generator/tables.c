/*
 * Prints the tables of src/wire as JSON, for the generator: the methods with their
 * parameters, and the errors with the keys of their details.
 */
#include <jansson.h>
#include <stdio.h>

#include "common/error.h"
#include "common/limits.h"
#include "wire/methods.h"
#include "wire/response.h"

static const char *
type_name(enum wire_type type)
{
    switch (type) {
    case WIRE_TYPE_TEXT:
    case WIRE_TYPE_SOURCE:
        return "string";
    case WIRE_TYPE_NAME:
    case WIRE_TYPE_CONSISTENCY:
    case WIRE_TYPE_KIND:
        return "name";
    case WIRE_TYPE_NATURAL:
        return "unsigned integer";
    case WIRE_TYPE_INTEGER:
    case WIRE_TYPE_RANGE:
    case WIRE_TYPE_RANGE_64:
        return "integer";
    case WIRE_TYPE_TIME:
        return "time";
    case WIRE_TYPE_BOOLEAN:
        return "boolean";
    case WIRE_TYPE_ATTRIBUTES:
        return "map of attributes";
    case WIRE_TYPE_MATCH:
        return "map of attributes without nil";
    case WIRE_TYPE_HEADERS:
        return "map of strings";
    case WIRE_TYPE_FIRST_OF:
        return "map of one attribute to a list";
    case WIRE_TYPE_VALUE:
        return "value of an attribute";
    case WIRE_TYPE_TEXTS:
    case WIRE_TYPE_IDS:
        return "list of strings";
    case WIRE_TYPE_NAMES:
        return "list of names";
    case WIRE_TYPE_SHARDS:
    case WIRE_TYPE_SEQS:
    case WIRE_TYPE_DELAYS:
        return "list of integers";
    case WIRE_TYPE_FAILED:
    case WIRE_TYPE_OPERATIONS:
        return "list of maps";
    }
    return NULL;
}

static json_t *
describe_param(const struct wire_param *param)
{
    bool has_limits =
        param->max > 0 && param->max != QO_MESSAGE_MAX && param->type != WIRE_TYPE_TIME;
    json_t *limits =
        has_limits ? json_pack("[I, I]", (json_int_t)param->min, (json_int_t)param->max) : NULL;
    return json_pack("{s:s, s:s, s:b, s:i, s:o?, s:s?, s:s}", "name", param->name, "type",
                     type_name(param->type), "required", param->required, "level", param->level,
                     "limits", limits, "words", param->words, "about", param->about);
}

static json_t *
describe_method(enum wire_method method)
{
    static const char *const classes[] = {[WIRE_CLASS_LOCAL] = "local",
                                          [WIRE_CLASS_LINEARIZABLE] = "read",
                                          [WIRE_CLASS_WRITE] = "write"};
    static const char *const repeats[] = {[WIRE_REPEAT_NONE] = "none",
                                          [WIRE_REPEAT_ORDER_REQUEST] = "order_request",
                                          [WIRE_REPEAT_BATCH_REQUEST] = "batch_request",
                                          [WIRE_REPEAT_CONSUMER_REQUEST] = "consumer_request",
                                          [WIRE_REPEAT_LEASE] = "lease",
                                          [WIRE_REPEAT_IDEMPOTENT] = "idempotent"};
    struct bytes name = wire_method_name(method);
    struct wire_params params = wire_method_params(method);
    enum right right = wire_method_right(method);
    json_t *list = json_array();
    for (uint32_t i = 0; i < params.count; i++) {
        json_array_append_new(list, describe_param(&params.items[i]));
    }
    return json_pack("{s:s%, s:s, s:s, s:i, s:s?, s:b, s:o}", "name", name.data, name.size, "kind",
                     classes[wire_method_class(method)], "repeat",
                     repeats[wire_method_repeat(method)], "level", (int)wire_method_level(method),
                     "right", right != RIGHT_NONE ? right_name(right) : NULL, "recorded",
                     wire_method_recorded(method), "params", list);
}

/* Appends the keys that the encoder writes into the details of `failure`. */
static void
add_keys(json_t *keys, const struct wire_failure *failure)
{
    struct buf buf = {0};
    wire_put_details(&buf, failure, QO_BATCH_ALLOWED_MAX);
    struct wire_reader reader = wire_reader_of(buf_bytes(&buf));
    for (uint32_t pairs = wire_read_map(&reader); pairs > 0; pairs--) {
        struct bytes key = wire_read_text(&reader);
        (void)wire_skip(&reader, NULL);
        json_array_append_new(keys, json_stringn((const char *)key.data, key.size));
    }
    buf_free(&buf);
}

static json_t *
describe_error(enum qo_error error)
{
    const struct wire_failure bare = {.error = error};
    const struct wire_failure full = {.error = error,
                                      .has_limit = true,
                                      .has_retry_after_ms = true,
                                      .has_roles = true,
                                      .reason = bytes_text("disk"),
                                      .when = bytes_text("tries < 5"),
                                      .order = bytes_text("o-1"),
                                      .effect = bytes_text("cancel"),
                                      .has_index = true};
    const struct wire_failure of_resource = {.error = error, .has_capacity = true};
    json_t *keys = json_array();
    json_t *required = json_array();
    add_keys(keys, &full);
    add_keys(keys, &of_resource);
    add_keys(required, &bare);
    return json_pack("{s:i, s:s, s:o, s:o}", "number", (int)error, "code", error_code(error),
                     "keys", keys, "required", required);
}

int
main(void)
{
    json_t *methods = json_array();
    json_t *errors = json_array();
    for (uint32_t method = 0; method < WIRE_METHODS_COUNT; method++) {
        json_array_append_new(methods, describe_method(method));
    }
#define X(name, number, code) json_array_append_new(errors, describe_error(name));
    QO_ERROR_MAP(X)
#undef X
    json_t *tables = json_pack("{s:o, s:o}", "methods", methods, "errors", errors);
    int status = json_dumpf(tables, stdout, JSON_INDENT(1));
    json_decref(tables);
    return status == 0 ? 0 : 1;
}
