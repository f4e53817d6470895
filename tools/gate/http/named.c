/* See named.h. Thread: that of the HTTP request. */
#include "named.h"

#include "common/assert.h"
#include "gate.h"
#include "params.h"
#include "route.h"
#include "tools/json.h"
#include "tools/results.h"
#include "url.h"
#include "wire/writer.h"

/* -- Calling --------------------------------------------------------------------------------- */

static void
set_param(struct qo_request *request, const char *name, json_t *value, struct buf *raw)
{
    buf_clear(raw);
    /* If the value is nested too deep, `raw` stays empty, and the call fails with an error that
     * names the parameter. */
    (void)json_to_messagepack(value, raw);
    (void)qo_request_set_raw(request, name, raw->data, raw->size);
}

/* If-Match can list several versions. Returns the one with which to repeat a refused call, or 0.
 * The cluster stores each refusal, so a conflict is repeated only with the order's version.
 *
 * After `request_id_reused`, any version may be right. For example, a request with `If-Match: "3",
 * "4"` succeeds with version 4, and the client repeats it. The cluster has stored the request id
 * with `expect_version` 4, so the attempt with 3 gets that error. */
static uint64_t
choose_next_version(struct exchange *exchange, const struct qo_failure *failure)
{
    const struct etags *versions = &exchange->versions;
    uint64_t tried =
        (uint64_t)json_integer_value(json_object_get(exchange->given, "expect_version"));
    if (exchange->versions_next >= versions->count) {
        return 0;
    }
    uint64_t next = versions->versions[exchange->versions_next++];
    if (failure->code == QO_CODE_VERSION_CONFLICT) {
        return failure->version != tried && etags_have(versions, failure->version)
                   ? failure->version
                   : 0;
    }
    return failure->code == QO_CODE_REQUEST_ID_REUSED && failure->reason == NULL ? next : 0;
}

static enum MHD_Result
continue_named(struct exchange *exchange)
{
    const struct route *route = exchange->route;
    const struct qo_failure *failure =
        exchange->result != NULL ? qo_result_failure(exchange->result) : NULL;
    if (exchange_succeeded(exchange)) {
        return route->answer != NULL ? route->answer(exchange) : named_answer(exchange);
    }
    bool is_refused = failure != NULL && qo_result_outcome(exchange->result) == QO_OUTCOME_REFUSED;
    uint64_t version = is_refused ? choose_next_version(exchange, failure) : 0;
    if (version != 0) {
        json_set(exchange->given, "expect_version", json_natural(version));
        return named_call(exchange);
    }
    return exchange_failed(exchange);
}

enum MHD_Result
named_call(struct exchange *exchange)
{
    const struct route *route = exchange->route;
    struct wire_params params = route_method_params(route);
    bool writes = wire_method_class(route->calls) == WIRE_CLASS_WRITE;
    struct bytes method = wire_method_name(route->calls);
    struct buf raw = {0};
    char name[QO_NAME_MAX + 1] = "";
    QO_ASSERT(method.size < sizeof name);
    memcpy(name, method.data, method.size);
    struct qo_request *request = qo_request_new(name, writes ? QO_EFFECT_WRITE : QO_EFFECT_NONE);
    for (uint32_t i = 0; i < params.count; i++) {
        const char *key = params.items[i].name;
        json_t *value = json_object_get(exchange->given, key);
        if (value == NULL) {
            continue;
        }
        /* exchange_try() sets `timeout_ms` and `trace`. */
        bool is_common = strcmp(key, "timeout_ms") == 0 || strcmp(key, "trace") == 0;
        /* `from_version=0` means the default. A node would take it as a version, and return no
         * events if `descending` is set. */
        bool is_default = strcmp(key, "from_version") == 0 && json_integer_value(value) == 0;
        if (!is_common && !is_default) {
            set_param(request, key, value, &raw);
        }
    }
    if (route->yaml) {
        buf_clear(&raw);
        wire_put_text(&raw, buf_bytes(&exchange->body));
        (void)qo_request_set_raw(request, "source", raw.data, raw.size);
    }
    buf_free(&raw);
    enum MHD_Result queued = exchange_try(exchange, request, continue_named);
    qo_request_free(request);
    return queued;
}

/* -- The next page --------------------------------------------------------------------------- */

/* Appends one `name=value` of the request's query to the URL of the next page, unless it is the
 * cursor. params_read_head() has already rejected invalid encodings. */
static enum MHD_Result
put_argument(void *context, enum MHD_ValueKind kind, const char *key, const char *value)
{
    struct buf *out = context;
    char *name = url_decode(bytes_text(key));
    char *text = url_decode(bytes_text(value != NULL ? value : ""));
    (void)kind;
    QO_ASSERT(name != NULL && text != NULL);
    if (strcmp(name, "cursor") != 0) {
        url_encode(out, name);
        buf_put_u8(out, '=');
        url_encode(out, text);
        buf_put_u8(out, '&');
    }
    mem_free(name);
    mem_free(text);
    return MHD_YES;
}

static void
put_path(struct buf *out, const struct exchange *exchange)
{
    uint32_t word = 0;
    for (const char *at = exchange->route->path; *at != '\0'; at++) {
        if (*at == '{') {
            url_encode(out, exchange->words[word++]);
            at = strchr(at, '}');
        } else {
            buf_put_u8(out, (uint8_t)*at);
        }
    }
}

/* Writes the value of the header Link: the address of the next page. It is the address of this
 * request with another cursor. */
static void
put_link(struct buf *out, const struct exchange *exchange, const char *cursor)
{
    static const char end[] = ">; rel=\"next\"";
    buf_put_u8(out, '<');
    proxies_put_prefix(&exchange->gate->proxies, exchange->connection, out);
    put_path(out, exchange);
    buf_put_u8(out, '?');
    (void)MHD_get_connection_values(exchange->connection, MHD_GET_ARGUMENT_KIND, put_argument, out);
    buf_append(out, "cursor=", 7);
    url_encode(out, cursor);
    buf_append(out, end, sizeof end); /* Includes the NUL. */
}

/* -- Answering ------------------------------------------------------------------------------- */

enum MHD_Result
named_answer(struct exchange *exchange)
{
    return named_answer_page(exchange, bytes_of_result(exchange->result));
}

enum MHD_Result
named_answer_page(struct exchange *exchange, struct bytes page)
{
    struct buf link = {0};
    struct qo_value cursor = {0};
    if (qo_result_value(exchange->result, "cursor", &cursor) && cursor.text != NULL) {
        put_link(&link, exchange, cursor.text);
    }
    enum MHD_Result queued =
        exchange_versioned(exchange, MHD_HTTP_OK, page, 0, cursor.text != NULL ? "Link" : NULL,
                           (const char *)link.data);
    buf_free(&link);
    return queued;
}

enum MHD_Result
named_answer_item(struct exchange *exchange, const char *key)
{
    json_t *list = json_of_key(exchange->result, key);
    json_t *answer = json_incref(json_array_get(list, 0));
    json_decref(list);
    return exchange_json(exchange, MHD_HTTP_OK, answer);
}
