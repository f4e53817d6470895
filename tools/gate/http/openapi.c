/* See openapi.h. Thread: main, except openapi_get(), which runs on the thread of the HTTP
 * request. */
#include "openapi.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "batches.h"
#include "builtin.h"
#include "common/assert.h"
#include "gate.h"
#include "health.h"
#include "owners/admit.h"
#include "tools/json.h"

/* Checks a result of json_pack(). With a valid format, json_pack() fails only if it runs out of
 * memory. */
static json_t *
packed(json_t *value)
{
    QO_ASSERT(value != NULL);
    return value;
}

/* -- Parameters ------------------------------------------------------------------------------ */

static json_t *
enum_of(const char *words)
{
    json_t *list = json_array();
    while (*words != '\0') {
        size_t size = strcspn(words, " ");
        json_add(list, json_stringn(words, size));
        words += size + strspn(words + size, " ");
    }
    return list;
}

static json_t *
schema_of_number(const struct wire_param *param)
{
    json_t *schema = packed(json_pack("{s:s, s:s, s:I}", "type", "integer", "format", "int64",
                                      "minimum", (json_int_t)param->min));
    if (param->max > 0 && param->max < INT64_MAX) {
        json_set(schema, "maximum", json_natural(param->max));
    }
    return schema;
}

static json_t *
schema_of_objects(const struct wire_param *param, const char *reference)
{
    return packed(json_pack("{s:s, s:I, s:I, s:{s:s}}", "type", "array", "minItems",
                            (json_int_t)param->min, "maxItems", (json_int_t)param->max, "items",
                            "$ref", reference));
}

static json_t *
schema_of_form(enum json_form form, const struct wire_param *param)
{
    switch (form) {
    case FORM_STRING:
        return packed(json_pack("{s:s}", "type", "string"));
    case FORM_NUMBER:
        return schema_of_number(param);
    case FORM_TIME:
        return packed(json_pack("{s:[o, {s:s, s:s}]}", "oneOf", schema_of_number(param), "type",
                                "string", "format", "date-time"));
    case FORM_BOUND:
        return packed(json_pack("{s:[{s:s, s:s}, {s:s, s:s}]}", "oneOf", "type", "integer",
                                "format", "int64", "type", "string", "format", "date-time"));
    case FORM_BOOLEAN:
        return packed(json_pack("{s:s}", "type", "boolean"));
    case FORM_ATTRIBUTES:
        return packed(json_pack("{s:s}", "$ref", "#/components/schemas/Attributes"));
    case FORM_FIRST_OF:
        return packed(json_pack("{s:s}", "$ref", "#/components/schemas/FirstOf"));
    case FORM_OPERATIONS:
        return schema_of_objects(param, "#/components/schemas/Operation");
    case FORM_FAILURES:
        return schema_of_objects(param, "#/components/schemas/Failure");
    }
    return NULL;
}

/* `place` is the location of the parameter: "path", "query" or "body". */
static json_t *
schema_of_param(const struct wire_param *param, const char *place)
{
    bool is_list = false;
    enum json_form form = param_form(param, strcmp(place, "body") == 0, &is_list);
    json_t *schema = schema_of_form(form, param);
    if (param->words != NULL) {
        json_set(schema, "enum", enum_of(param->words));
    }
    return is_list && strcmp(place, "path") != 0
               ? packed(json_pack("{s:s, s:o}", "type", "array", "items", schema))
               : schema;
}

static void
add_param(json_t *list, const char *name, const char *place, const struct wire_param *param,
          json_t *schema, bool required)
{
    json_add(list,
             packed(json_pack("{s:s, s:s, s:b, s:s, s:o}", "name", name, "in", place, "required",
                              required ? 1 : 0, "description", param->about, "schema", schema)));
}

static void
add_path_params(json_t *list, const struct route *route)
{
    const char *at = route->path;
    for (uint32_t i = 0; (at = strchr(at, '{')) != NULL; i++) {
        char name[QO_NAME_MAX];
        const struct wire_param *param = route_path_param(route, i);
        (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(at, "}") - 1, at + 1);
        add_param(list, name, "path", param, schema_of_param(param, "path"), true);
        at++;
    }
}

/* A schema cannot depend on a parameter, so each document offers only the format of times that its
 * schemas have. */
static void
add_times_param(json_t *list, const struct route *route, enum openapi_variant variant)
{
    struct wire_param times = route_times;
    bool needs_iso = route_answers_json(route) && variant == OPENAPI_ISO_TIMES;
    if (route->begin == openapi_get) {
        times.about =
            "`iso`: describe the requests with `times=iso`, whose responses have strings.";
    } else if (needs_iso) {
        times.words = "iso";
    } else if (route_answers_json(route)) {
        times.words = "us";
        times.about = "For times as strings, use /openapi.json?times=iso.";
    }
    add_param(list, times.name, "query", &times, schema_of_param(&times, "query"), needs_iso);
}

/* Returns a list that describes the route's path, query and header parameters. */
static json_t *
params_of(const struct route *route, enum openapi_variant variant)
{
    json_t *list = json_array();
    const struct wire_param *param = NULL;
    bool in_query = !route_has_json_body(route);
    add_path_params(list, route);
    for (uint32_t i = 0; (param = route_param(route, i)) != NULL; i++) {
        const char *header = param_header(param);
        bool is_body = route->yaml && param->type == WIRE_TYPE_SOURCE;
        if (in_query && !is_body && !route_is_in_path(route, param)) {
            add_param(list, param->name, "query", param, schema_of_param(param, "query"),
                      route_requires(route, param));
        }
        if (header != NULL) {
            add_param(list, header, "header", param, packed(json_pack("{s:s}", "type", "string")),
                      false);
        }
    }
    if (route_has_times(route) || (route->begin == openapi_get && variant != OPENAPI_OWNERS)) {
        add_times_param(list, route, variant);
    }
    if (route->calls == WIRE_FEED_SUBSCRIBE) {
        json_add(list, packed(json_pack("{s:s, s:s, s:s, s:{s:s}}", "name", "Last-Event-ID", "in",
                                        "header", "description",
                                        "Resume after this event; overrides `from_seq`.", "schema",
                                        "type", "string")));
    }
    return list;
}

/* -- Bodies and answers ---------------------------------------------------------------------- */

static void
add_property(json_t *properties, const struct wire_param *param)
{
    json_t *schema = schema_of_param(param, "body");
    json_set(schema, "description", json_string(param->about));
    json_set(properties, param->name, schema);
}

static json_t *
body_of(const struct route *route)
{
    if (route->yaml) {
        return packed(json_pack("{s:b, s:{s:{s:{s:s}}}}", "required", 1, "content",
                                "application/yaml", "schema", "type", "string"));
    }
    json_t *properties = json_object();
    json_t *required = json_array();
    const struct wire_param *param = NULL;
    for (uint32_t i = 0; (param = route_param(route, i)) != NULL; i++) {
        if (route_is_in_path(route, param)) {
            continue;
        }
        add_property(properties, param);
        if (route_requires(route, param)) {
            json_add(required, json_string(param->name));
        }
    }
    return packed(json_pack("{s:b, s:{s:{s:{s:s, s:b, s:o, s:o}}}}", "required",
                            json_array_size(required) > 0 ? 1 : 0, "content", "application/json",
                            "schema", "type", "object", "additionalProperties", 0, "required",
                            required, "properties", properties));
}

/* The schema of one operation of a batch. An operation creates an order or sends an event, so the
 * schema has the parameters of both. Only `op` and `id` are required. */
static json_t *
schema_of_operation(void)
{
    json_t *properties = json_object();
    const enum wire_operation_kind kinds[] = {WIRE_CREATE, WIRE_TRANSITION};
    for (size_t kind = 0; kind < 2; kind++) {
        struct wire_params params = wire_operation_params(kinds[kind]);
        for (uint32_t i = 0; i < params.count; i++) {
            if (batch_supports(params.items[i].name)) {
                add_property(properties, &params.items[i]);
            }
        }
    }
    return packed(json_pack("{s:s, s:[s, s], s:o}", "type", "object", "required", "op", "id",
                            "properties", properties));
}

/* Adds a response without a body, and returns it. */
static json_t *
add_response(json_t *responses, const char *key, const char *about)
{
    json_set(responses, key, packed(json_pack("{s:s}", "description", about)));
    return json_object_get(responses, key);
}

/* `type` is the name of a schema, or a media type. */
static void
add_content(json_t *response, const char *type)
{
    bool is_schema = strchr(type, '/') == NULL;
    const char *media_type = !is_schema                     ? type
                             : strcmp(type, "Problem") == 0 ? "application/problem+json"
                                                            : "application/json";
    const char *json_type = strcmp(type, "application/json") == 0 ? "object" : "string";
    json_t *schema = is_schema ? json_pack("{s:s+}", "$ref", "#/components/schemas/", type)
                               : json_pack("{s:s}", "type", json_type);
    if (json_object_get(response, "content") == NULL) {
        json_set(response, "content", json_object());
    }
    json_set(json_object_get(response, "content"), media_type,
             packed(json_pack("{s:o}", "schema", schema)));
}

static json_t *
responses_of(const struct route *route)
{
    char status[8];
    (void)snprintf(status, sizeof status, "%u", route_status(route));
    json_t *responses = json_object();
    json_t *success = add_response(responses, status, route->about);
    if (route->status != MHD_HTTP_NO_CONTENT && route->status != MHD_HTTP_FOUND) {
        add_content(success, route->type);
    }
    if (route->can_stream) {
        add_content(success, "text/event-stream");
    }
    if (route->can_stream || strcmp(route->type, "text/event-stream") == 0) {
        add_response(responses, "101", "The stream continues as a WebSocket.");
    }
    if (route->calls == WIRE_CONSUMER_PUT) {
        add_content(add_response(responses, "201", "The consumer is new."), route->type);
    }
    if (route->calls == WIRE_ORDER_GET) {
        add_response(responses, "304", "The order still has a version of If-None-Match.");
    }
    add_response(responses, "414", "The URL is too long.");
    add_response(responses, "431", "The URL and the headers are too long.");
    if (route->begin == health_answer_ready) {
        json_t *not_ready = add_response(responses, "503", "The reason why it is not ready.");
        add_content(not_ready, route->type);
        add_content(not_ready, "Problem");
    }
    add_content(add_response(responses, "default", "The reason why the request failed."),
                "Problem");
    return responses;
}

/* Returns the responses to requests that belong to no operation. */
static json_t *
other_responses(void)
{
    json_t *responses = json_object();
    add_response(responses, "Options",
                 "Status 204 for OPTIONS, such as a CORS preflight. Allow lists the methods.");
    add_content(add_response(responses, "UnknownOperation",
                             "The error for any other path or method. HEAD is handled like GET."),
                "Problem");
    add_response(responses, "UnreadableRequest",
                 "The error for a request that is not valid HTTP, or whose head is too long. It "
                 "has no media type; ignore its body.");
    return responses;
}

/* -- Security -------------------------------------------------------------------------------- */

/* The web UI's cookie is not a scheme, because programs have no use for it. */
static json_t *
security_schemes(bool for_owners)
{
    const char *about = for_owners ? "The owner's JWT."
                                   : "A Quorder token, or a JWT from the identity provider. "
                                     "Required if the cluster has access control.";
    return packed(json_pack("{s:{s:s, s:s, s:s}}", "token", "type", "http", "scheme", "bearer",
                            "description", about));
}

/* An empty requirement makes the header optional: access control may be off, and an owner's stream
 * may have its JWT in the query. */
static json_t *
security_of(const struct route *route, bool for_owners)
{
    if (!route_takes_token(route)) {
        return json_array();
    }
    bool is_required = for_owners && route_param_named(route, OWNER_TOKEN_PARAM) == NULL;
    return packed(json_pack(is_required ? "[{s:[]}]" : "[{s:[]}, {}]", "token"));
}

/* -- The document ---------------------------------------------------------------------------- */

static void
add_route(json_t *paths, const struct route *route, enum openapi_variant variant)
{
    char method[8] = "";
    json_t *path = json_object_get(paths, route->path);
    if (path == NULL) {
        path = json_object();
        json_set(paths, route->path, path);
    }
    for (size_t i = 0; route->method[i] != '\0'; i++) {
        QO_ASSERT(i < sizeof method - 1);
        method[i] = (char)tolower((unsigned char)route->method[i]);
    }
    json_t *operation = packed(
        json_pack("{s:s, s:s, s:o, s:o}", "operationId", route->name, "summary", route->about,
                  "parameters", params_of(route, variant), "responses", responses_of(route)));
    json_set(operation, "security", security_of(route, variant == OPENAPI_OWNERS));
    if (route_has_json_body(route) || route->yaml) {
        json_set(operation, "requestBody", body_of(route));
    }
    json_set(path, method, operation);
}

/* Copies the schemas to which `value` refers, directly or not, from `all` to `used`. */
static void
copy_used_schemas(json_t *value, const json_t *all, json_t *used)
{
    struct json_place place = {.container = value};
    struct bytes key;
    json_t *member = NULL;
    const char *reference = json_string_value(json_object_get(value, "$ref"));
    const char *name = reference != NULL ? strrchr(reference, '/') + 1 : NULL;
    if (name != NULL && json_object_get(used, name) == NULL) {
        json_set(used, name, json_incref(json_object_get(all, name)));
        copy_used_schemas(json_object_get(all, name), all, used);
    }
    while ((json_is_object(value) || json_is_array(value)) &&
           (member = json_next(&place, &key)) != NULL) {
        copy_used_schemas(member, all, used);
    }
}

/* In schemas.json, `x-iso` has the keywords of a time that differ with `times=iso`. */
static void
select_time_format(json_t *value, enum openapi_variant variant)
{
    struct json_place place = {.container = value};
    struct bytes key;
    json_t *member = NULL;
    if (variant == OPENAPI_ISO_TIMES && json_object_get(value, "x-iso") != NULL) {
        (void)json_object_update(value, json_object_get(value, "x-iso"));
    }
    (void)json_object_del(value, "x-iso");
    while ((json_is_object(value) || json_is_array(value)) &&
           (member = json_next(&place, &key)) != NULL) {
        select_time_format(member, variant);
    }
}

char *
openapi_make(const struct route *routes, enum openapi_variant variant)
{
    json_t *paths = json_object();
    json_t *all_schemas =
        packed(json_loadb((const char *)builtin_schemas, sizeof builtin_schemas - 1, 0, NULL));
    json_set(all_schemas, "Operation", schema_of_operation());
    for (const struct route *route = routes; route->path != NULL; route++) {
        add_route(paths, route, variant);
    }
    json_t *schemas = json_object();
    copy_used_schemas(paths, all_schemas, schemas);
    json_decref(all_schemas);
    select_time_format(schemas, variant);
    json_t *document = packed(json_pack(
        "{s:s, s:{s:s, s:s, s:s, s:{s:s, s:s}}, s:[{s:s}], s:o, s:{s:o, s:o, s:o}}", "openapi",
        "3.1.0", "info", "title", "Quorder", "version", QO_TOOLS_VERSION, "description",
        "Orders over HTTP. Numeric times are microseconds since 1970, in UTC. In a request a time "
        "may also be a string such as 2026-12-24T18:00:00Z.",
        "license", "name", "Apache-2.0", "identifier", "Apache-2.0", "servers", "url", "/", "paths",
        paths, "components", "schemas", schemas, "responses", other_responses(), "securitySchemes",
        security_schemes(variant == OPENAPI_OWNERS)));
    char *text = json_dumps(document, JSON_COMPACT);
    QO_ASSERT(text != NULL);
    json_decref(document);
    return text;
}

enum MHD_Result
openapi_get(struct exchange *exchange)
{
    const char *text = exchange->iso ? exchange->gate->openapi_iso : exchange->gate->openapi;
    return exchange_text(exchange, "application/json", NULL, bytes_text(text),
                         MHD_RESPMEM_PERSISTENT);
}
