/* See params.h. Thread: that of the HTTP request. */
#include "params.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "common/assert.h"
#include "headers.h"
#include "route.h"
#include "tools/json.h"
#include "tools/times.h"
#include "traces/parent.h"
#include "url.h"

bool
param_fail(struct param_error *error, const char *field, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)snprintf(error->field, sizeof error->field, "%s", field);
    (void)vsnprintf(error->message, sizeof error->message, format, arguments);
    va_end(arguments);
    return false;
}

/* -- Values ---------------------------------------------------------------------------------- */

/* Parses a non-negative decimal number. Numbers above INT64_MAX become INT64_MAX, which is higher
 * than any real version or seq. Returns NULL if `text` is not a number. */
static json_t *
parse_number(const char *text)
{
    char *end = NULL;
    if (text[0] < '0' || text[0] > '9') {
        return NULL;
    }
    errno = 0;
    unsigned long long value = strtoull(text, &end, 10);
    return *end != '\0' ? NULL : json_natural(errno == ERANGE ? UINT64_MAX : value);
}

/* Converts a string from a path or a query to a JSON value of the type that `form` specifies.
 * Returns NULL if the string is invalid. */
static json_t *
parse_value(enum json_form form, const char *text)
{
    int64_t us;
    switch (form) {
    case FORM_STRING:
    case FORM_BOUND:
        return json_string(text);
    case FORM_NUMBER:
        return parse_number(text);
    case FORM_TIME:
        return url_read_time(text, &us) ? json_integer(us) : parse_number(text);
    case FORM_BOOLEAN:
        return strcmp(text, "true") == 0 || strcmp(text, "1") == 0    ? json_true()
               : strcmp(text, "false") == 0 || strcmp(text, "0") == 0 ? json_false()
                                                                      : NULL;
    case FORM_ATTRIBUTES:
    case FORM_FIRST_OF:
    case FORM_OPERATIONS:
    case FORM_FAILURES:
        break;
    }
    return NULL;
}

/* Returns the end of the message "`x` must be ...". */
static const char *
describe_form(enum json_form form)
{
    switch (form) {
    case FORM_STRING:
        return "a string in UTF-8";
    case FORM_NUMBER:
        return "an integer from 0";
    case FORM_TIME:
        return "a time such as 2026-12-24T18:00:00Z or 2026-12-24T18:00:00+01:00, or microseconds "
               "since 1970";
    case FORM_BOUND:
        return "an integer or a time";
    case FORM_BOOLEAN:
        return "true or false";
    case FORM_ATTRIBUTES:
        return "an object";
    case FORM_FIRST_OF:
        return "an attribute with a list of strings, such as {\"driver_id\": [\"d-7\"]}";
    case FORM_OPERATIONS:
    case FORM_FAILURES:
        return "a list of objects";
    }
    return "";
}

static bool
has_form(enum json_form form, json_t *value)
{
    switch (form) {
    case FORM_STRING:
    case FORM_BOUND:
        return json_is_string(value);
    case FORM_NUMBER:
    case FORM_TIME:
        return json_is_integer(value) && json_integer_value(value) >= 0;
    case FORM_BOOLEAN:
        return json_is_boolean(value);
    case FORM_ATTRIBUTES:
        return json_is_object(value);
    case FORM_FIRST_OF:
        return json_object_size(value) == 1 &&
               json_array_size(json_object_iter_value(json_object_iter(value))) > 0;
    case FORM_OPERATIONS:
    case FORM_FAILURES:
        return json_is_array(value);
    }
    return false;
}

/* Checks a value against the limits of its parameter. */
static bool
check_limits(const struct wire_param *param, enum json_form form, json_t *value,
             struct param_error *error)
{
    if (param->words != NULL && !route_is_word(param->words, json_string_value(value))) {
        return param_fail(error, param->name, "`%s` must be one of: %s.", param->name,
                          param->words);
    }
    if (form != FORM_NUMBER && form != FORM_TIME) {
        return true; /* The node checks the sizes of other values. */
    }
    uint64_t number = (uint64_t)json_integer_value(value);
    uint64_t max = param->max != 0 ? param->max : UINT64_MAX;
    return (number >= param->min && number <= max) ||
           param_fail(error, param->name, "`%s` must be from %llu to %llu.", param->name,
                      (unsigned long long)param->min, (unsigned long long)max);
}

/* Adds a parameter to `given`, the JSON object that collects the request's parameters. Takes
 * ownership of `value`. A NULL `value` means that the caller could not convert the client's input
 * to `form`, and is reported as an error. `source` is the name that error messages use: the
 * parameter, or the header from which the value came. */
static bool
set_param(json_t *given, const struct wire_param *param, enum json_form form, json_t *value,
          const char *source, struct param_error *error)
{
    json_t *before = json_object_get(given, param->name);
    if (value == NULL) {
        return param_fail(error, param->name, "`%s` must be %s.", source, describe_form(form));
    }
    if (before != NULL && !json_equal(before, value)) {
        json_decref(value);
        return param_fail(error, param->name, "`%s` is given twice with different values.", source);
    }
    json_set(given, param->name, value);
    return json_is_array(value) || check_limits(param, form, value, error);
}

/* -- Path and query -------------------------------------------------------------------------- */

struct query {
    struct exchange *exchange;
    struct param_error *error;
    bool valid;
};

/* Sets the parameter for one placeholder in the route's path, such as `{id}`. `index` counts the
 * placeholders from 0. */
static bool
read_word(struct exchange *exchange, uint32_t index, struct param_error *error)
{
    const struct wire_param *param = route_path_param(exchange->route, index);
    json_t *value = json_string(exchange->words[index]);
    bool is_list = false;
    enum json_form form = param_form(param, false, &is_list);
    QO_ASSERT(form == FORM_STRING);
    if (value != NULL && is_list) {
        json_t *list = json_array();
        json_add(list, value);
        value = list;
    }
    return set_param(exchange->given, param, form, value, param->name, error);
}

/* Appends a query argument to a parameter that is a list. For a list of names or of shards, one
 * argument may contain several items, separated by commas. In other lists (ids, values of
 * attributes), a comma is part of the item. */
static bool
add_to_list(json_t *given, const struct wire_param *param, enum json_form form, char *text,
            struct param_error *error)
{
    json_t *list = json_object_get(given, param->name);
    if (list == NULL) {
        list = json_array();
        json_set(given, param->name, list);
    }
    for (char *at = text; at != NULL && json_array_size(list) <= GATE_FILTER_NAMES_MAX;) {
        bool splits = param->type == WIRE_TYPE_NAMES || param->type == WIRE_TYPE_SHARDS;
        char *comma = splits ? strchr(at, ',') : NULL;
        if (comma != NULL) {
            *comma = '\0';
        }
        json_t *value = parse_value(form, at);
        if (value == NULL) {
            return param_fail(error, param->name, "`%s` must be %s.", param->name,
                              describe_form(form));
        }
        json_add(list, value);
        at = comma != NULL ? comma + 1 : NULL;
    }
    return json_array_size(list) <= GATE_FILTER_NAMES_MAX ||
           param_fail(error, param->name, "`%s` may be given at most %u times.", param->name,
                      GATE_FILTER_NAMES_MAX);
}

/* Returns the parameter `name` if the route accepts it in the query, or NULL. */
static const struct wire_param *
find_argument(const struct route *route, const char *name)
{
    const struct wire_param *param =
        route_has_json_body(route) ? NULL : route_param_named(route, name);
    bool is_body = route->yaml && param != NULL && param->type == WIRE_TYPE_SOURCE;
    bool is_times = route->opens == NULL && strcmp(name, route_times.name) == 0;
    return is_times ? &route_times : is_body ? NULL : param;
}

/* Returns the list parameter for a name such as `ids[0]` (PHP) or `ids[]` (Ruby), or NULL. The
 * index is ignored: the keys of a PHP array can have gaps, and do not determine its sequence. */
static const struct wire_param *
find_list_argument(const struct route *route, const char *name)
{
    char plain[QO_NAME_MAX + 1];
    const char *bracket = strchr(name, '[');
    if (bracket == NULL || strcmp(bracket + 1 + strspn(bracket + 1, "0123456789"), "]") != 0) {
        return NULL;
    }
    (void)snprintf(plain, sizeof plain, "%.*s", (int)(bracket - name), name);
    const struct wire_param *param = find_argument(route, plain);
    bool is_list = false;
    if (param != NULL) {
        (void)param_form(param, false, &is_list);
    }
    return is_list ? param : NULL;
}

/* Reads one `name=value` of the query. */
static bool
read_argument(struct exchange *exchange, const char *name, char *text, struct param_error *error)
{
    const struct wire_param *param = find_argument(exchange->route, name);
    param = param != NULL ? param : find_list_argument(exchange->route, name);
    bool is_list = false;
    if (param == NULL) {
        return param_fail(error, name, "Unknown parameter `%.64s`.", name);
    }
    enum json_form form = param_form(param, false, &is_list);
    return is_list ? add_to_list(exchange->given, param, form, text, error)
                   : set_param(exchange->given, param, form, parse_value(form, text), name, error);
}

static enum MHD_Result
visit_argument(void *context, enum MHD_ValueKind kind, const char *key, const char *value)
{
    struct query *query = context;
    char *name = url_decode(bytes_text(key));
    char *text = url_decode(bytes_text(value != NULL ? value : ""));
    (void)kind;
    query->valid =
        name != NULL && text != NULL
            ? read_argument(query->exchange, name, text, query->error)
            : param_fail(query->error, "query", "The query has an invalid percent-encoding.");
    mem_free(name);
    mem_free(text);
    return query->valid ? MHD_YES : MHD_NO;
}

bool
params_read_head(struct exchange *exchange, struct param_error *error_out)
{
    struct query query = {exchange, error_out, true};
    exchange->given = json_object();
    for (uint32_t i = 0; i < PATH_WORDS_MAX && exchange->words[i] != NULL; i++) {
        if (!read_word(exchange, i, error_out)) {
            return false;
        }
    }
    if (!exchange->route->any_query) {
        (void)MHD_get_connection_values(exchange->connection, MHD_GET_ARGUMENT_KIND, visit_argument,
                                        &query);
    }
    const char *times = param_text(exchange, route_times.name);
    exchange->iso = times != NULL && strcmp(times, "iso") == 0;
    return query.valid;
}

/* -- Headers --------------------------------------------------------------------------------- */

/* Reads If-Match. `"3"` is version 3; `*` accepts any version, as if the header were missing. */
static bool
read_if_match(struct exchange *exchange, const char *text, struct param_error *error)
{
    struct etags *versions = &exchange->versions;
    exchange->if_match = etags_read(text, versions) && !versions->any;
    return exchange->if_match || versions->any ||
           param_fail(error, "If-Match",
                      "`If-Match` must be up to %u versions, as in \"3\", \"4\", or *.",
                      GATE_ETAGS_MAX);
}

/* Sets `expect_version` to the first version of If-Match. After a version conflict,
 * continue_named() (named.c) tries another one. */
static bool
expect_versions(struct exchange *exchange, const struct wire_param *param, const char *text,
                struct param_error *error)
{
    struct etags *versions = &exchange->versions;
    if (!read_if_match(exchange, text, error)) {
        return false;
    }
    if (!exchange->if_match) {
        return true;
    }
    if (versions->count == 0) {
        /* None of the tags is a version, so the request must fail. No order has version 0. */
        versions->versions[versions->count++] = 0;
    }
    exchange->versions_next = 1;
    return set_param(exchange->given, param, FORM_NUMBER, json_natural(versions->versions[0]),
                     "If-Match", error);
}

/* Reads the header Prefer. Uses the preference `wait=SECONDS`, and skips all others, as RFC 7240
 * demands. */
static bool
read_prefer(struct exchange *exchange, const struct wire_param *param, const char *text,
            struct param_error *error)
{
    for (const char *at = text; *at != '\0'; at += strcspn(at, ",;"), at += *at != '\0' ? 1 : 0) {
        at += strspn(at, " \t");
        if (strncasecmp(at, "wait", 4) != 0 || at[4 + strspn(at + 4, " \t")] != '=') {
            continue;
        }
        const char *value = strchr(at, '=') + 1;
        value += strspn(value, " \t\"");
        char *end = NULL;
        errno = 0;
        unsigned long long seconds = *value >= '0' && *value <= '9' ? strtoull(value, &end, 10) : 0;
        if (seconds == 0 || strchr(",;", end[strspn(end, " \t\"")]) == NULL) {
            return param_fail(error, "Prefer", "`wait` must be whole seconds, at least 1.");
        }
        uint64_t most = param->max / 1000;
        seconds = errno == ERANGE || seconds > most ? most : seconds;
        return set_param(exchange->given, param, FORM_NUMBER, json_natural(seconds * 1000),
                         "Prefer", error);
    }
    return true;
}

static const char *
find_header(const struct exchange *exchange, const char *name)
{
    return MHD_lookup_connection_value(exchange->connection, MHD_HEADER_KIND, name);
}

/* Sets a parameter from a header. `text` is the value of the first header with this name. If-Match
 * and Prefer are lists, which can continue in further headers with the same name. */
static bool
read_header(struct exchange *exchange, const struct wire_param *param, const char *header,
            const char *text, struct param_error *error)
{
    if (strcmp(header, "traceparent") == 0 && parent_header_is_ignored(exchange, text)) {
        return true;
    }
    bool is_tags = strcmp(header, "If-Match") == 0;
    if (!is_tags && strcmp(header, "Prefer") != 0) {
        return set_param(exchange->given, param, FORM_STRING, json_string(text), header, error);
    }
    char *list = headers_join(exchange->connection, header);
    bool valid = is_tags ? expect_versions(exchange, param, list, error)
                         : read_prefer(exchange, param, list, error);
    mem_free(list);
    return valid;
}

/* Reads If-Match for a route without `expect_version`. If the route reads an order, order_answer()
 * compares the versions. All other such routes reject the header, because they would not check the
 * version as the client expects. */
static bool
read_condition(struct exchange *exchange, struct param_error *error)
{
    if (exchange->route->calls != WIRE_ORDER_GET) {
        return param_fail(error, "If-Match", "This request does not support `If-Match`.");
    }
    char *list = headers_join(exchange->connection, "If-Match");
    bool valid = read_if_match(exchange, list, error);
    mem_free(list);
    return valid;
}

/* Reads If-Match and the headers that contain parameters of the route, and ignores all others. */
static bool
read_headers(struct exchange *exchange, struct param_error *error)
{
    const struct wire_param *param = NULL;
    if (find_header(exchange, "If-Match") != NULL &&
        route_param_named(exchange->route, "expect_version") == NULL &&
        !read_condition(exchange, error)) {
        return false;
    }
    for (uint32_t i = 0; (param = route_param(exchange->route, i)) != NULL; i++) {
        const char *header = param_header(param);
        const char *text = header != NULL ? find_header(exchange, header) : NULL;
        if (text != NULL && !read_header(exchange, param, header, text, error)) {
            return false;
        }
    }
    return true;
}

/* -- Body ------------------------------------------------------------------------------------ */

/* PHP encodes an empty map as `[]`. */
static bool
is_empty_list(const json_t *value)
{
    return json_is_array(value) && json_array_size(value) == 0;
}

static void
convert_empty_attributes(json_t *operations)
{
    for (size_t i = 0; i < json_array_size(operations); i++) {
        json_t *operation = json_array_get(operations, i);
        if (is_empty_list(json_object_get(operation, "attributes"))) {
            json_set(operation, "attributes", json_object());
        }
    }
}

/* Converts a value from the JSON body to the value of a parameter. Returns NULL if it does not have
 * the type that the parameter requires. */
static json_t *
convert_member(enum json_form form, bool is_list, json_t *value)
{
    int64_t us;
    if (form == FORM_TIME && json_is_string(value)) {
        return time_read_iso(bytes_text(json_string_value(value)), &us) ? json_integer(us) : NULL;
    }
    if (form == FORM_ATTRIBUTES && is_empty_list(value)) {
        return json_object();
    }
    if (form == FORM_OPERATIONS) {
        convert_empty_attributes(value);
    }
    return (is_list ? json_is_array(value) : has_form(form, value)) ? json_incref(value) : NULL;
}

static const struct wire_param *
find_param(struct wire_params params, const char *name)
{
    for (uint32_t i = 0; i < params.count; i++) {
        if (strcmp(params.items[i].name, name) == 0) {
            return &params.items[i];
        }
    }
    return NULL;
}

bool
params_read_object(json_t *given, json_t *object, struct wire_params params,
                   struct wire_params more, struct param_error *error_out)
{
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(object, name, value)
    {
        const struct wire_param *param = find_param(params, name);
        param = param != NULL ? param : find_param(more, name);
        bool is_list = false;
        if (param == NULL) {
            return param_fail(error_out, name, "Unknown parameter `%.64s`.", name);
        }
        if (json_is_null(value)) {
            continue; /* Null means that the parameter is missing. */
        }
        enum json_form form = param_form(param, true, &is_list);
        if (is_list && !json_is_array(value)) {
            return param_fail(error_out, param->name, "`%s` must be a list.", param->name);
        }
        if (!set_param(given, param, form, convert_member(form, is_list, value), name, error_out)) {
            return false;
        }
    }
    return true;
}

static bool
check_opened(const struct route *route, json_t *object, struct param_error *error)
{
    void *at = route->opens != NULL ? json_object_iter(object) : NULL;
    for (; at != NULL; at = json_object_iter_next(object, at)) {
        const char *name = json_object_iter_key(at);
        if (route_param_named(route, name) == NULL) {
            return param_fail(error, name, "Unknown parameter `%.64s`.", name);
        }
    }
    return true;
}

static bool
read_body(struct exchange *exchange, struct param_error *error)
{
    json_error_t problem;
    struct bytes body = buf_bytes(&exchange->body);
    size_t blanks = 0;
    while (blanks < body.size && strchr(" \t\r\n", body.data[blanks]) != NULL &&
           body.data[blanks] != 0) {
        blanks++;
    }
    if (blanks == body.size) {
        return true; /* Path and headers may contain all required parameters. */
    }
    json_t *object = json_loadb((const char *)body.data, body.size,
                                JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &problem);
    json_normalize_line_breaks(object);
    bool valid = false;
    if (object == NULL) {
        valid = param_fail(error, "body", "The body is not JSON: line %d, column %d: %.120s.",
                           problem.line, problem.column, problem.text);
    } else if (!json_is_object(object) && !is_empty_list(object)) {
        valid = param_fail(error, "body", "The body must be a JSON object.");
    } else {
        valid = check_opened(exchange->route, object, error) &&
                params_read_object(exchange->given, object, route_method_params(exchange->route),
                                   route_own_params(exchange->route), error);
    }
    json_decref(object);
    return valid;
}

bool
params_read_rest(struct exchange *exchange, struct param_error *error_out)
{
    const struct route *route = exchange->route;
    const struct wire_param *param = NULL;
    if ((route_has_json_body(route) && !read_body(exchange, error_out)) ||
        !read_headers(exchange, error_out)) {
        return false;
    }
    for (uint32_t i = 0; (param = route_param(route, i)) != NULL; i++) {
        if (route_requires(route, param) && json_object_get(exchange->given, param->name) == NULL) {
            return param_fail(error_out, param->name, "`%s` is missing.", param->name);
        }
    }
    return true;
}

const char *
param_text(const struct exchange *exchange, const char *name)
{
    return json_string_value(json_object_get(exchange->given, name));
}
