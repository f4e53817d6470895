/* See search.h. Thread: that of the HTTP request. */
#include "search.h"

#include "gate.h"
#include "http/params.h"
#include "machines.h"
#include "tools/json.h"
#include "tools/renames.h"
#include "versions.h"

static const char *
machine_of(const struct exchange *exchange)
{
    return json_string_value(json_array_get(json_object_get(exchange->given, "machine"), 0));
}

static enum MHD_Result add_page(struct exchange *exchange);

static enum MHD_Result
request_page(struct exchange *exchange, const char *cursor)
{
    struct buf match = {0};
    struct qo_request *request = qo_request_new("order.list", QO_EFFECT_NONE);
    (void)json_to_messagepack(json_object_get(exchange->given, "match"), &match);
    (void)qo_request_set_text(request, "machine", machine_of(exchange));
    (void)qo_request_set_raw(request, "match", match.data, match.size);
    (void)qo_request_set_boolean(request, "descending", true);
    (void)qo_request_set_integer(request, "limit", QO_LIMIT_MAX);
    if (cursor != NULL) {
        (void)qo_request_set_text(request, "cursor", cursor);
    }
    enum MHD_Result result = exchange_call(exchange, request, add_page);
    qo_request_free(request);
    buf_free(&match);
    return result;
}

static enum MHD_Result
add_page(struct exchange *exchange)
{
    size_t count = 0;
    struct qo_value complete;
    const struct qo_order *orders = qo_result_orders(exchange->result, &count);
    const struct qo_page *page = qo_result_page(exchange->result);
    json_t *ids = json_object_get(exchange->kept, "ids");
    if (qo_result_value(exchange->result, "complete", &complete) &&
        complete.type == QO_TYPE_BOOLEAN && !complete.boolean) {
        return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "unavailable",
                                "The index of this attribute is still being built.", 10);
    }
    if (ids == NULL) {
        ids = json_array();
        exchange->kept = json_object();
        json_set(exchange->kept, "ids", ids);
        json_set(exchange->kept, "seq", json_natural(page->applied_seq));
    }
    for (size_t i = 0; i < count && json_array_size(ids) < GATE_MATCH_ORDERS_MAX; i++) {
        json_add(ids, json_text(orders[i].id));
    }
    bool ends = page->cursor == NULL || json_array_size(ids) == GATE_MATCH_ORDERS_MAX;
    return ends ? exchange->searched(exchange) : request_page(exchange, page->cursor);
}

/* Stores the names and the form of the index that `match` uses, and requests the matching orders.
 */
static enum MHD_Result
begin_search(struct exchange *exchange)
{
    const json_t *forms = json_object_get(exchange->kept, "forms");
    json_t *match = json_object_get(exchange->given, "match");
    json_t *names = json_copy(match);
    json_int_t form = 0;
    renames_complete(json_object_get(exchange->kept, "renames"), bytes_text(machine_of(exchange)),
                     names);
    for (void *at = json_object_iter(names); at != NULL; at = json_object_iter_next(names, at)) {
        form |= json_integer_value(json_object_get(forms, json_object_iter_key(at)));
    }
    json_set(exchange->given, "match_names", names);
    json_set(exchange->given, "match_form", json_integer(form));
    json_decref(exchange->kept);
    exchange->kept = NULL;
    return request_page(exchange, NULL);
}

static enum MHD_Result request_machine(struct exchange *exchange);

/* Continues search_orders() when the cluster has returned the machine's definition. Converts the
 * value in the parameter `match` to its attribute's type, and finds the form of its index. */
static enum MHD_Result
convert_match(struct exchange *exchange)
{
    struct param_error error = {"", ""};
    if (machines_has_unknown_names(exchange) && versions_are_unread(exchange)) {
        return versions_summarize(exchange, request_machine);
    }
    if (!machines_convert_values(exchange, &error)) {
        return exchange_reject(exchange, error.field, error.message);
    }
    return versions_summarize(exchange, begin_search);
}

static enum MHD_Result
request_machine(struct exchange *exchange)
{
    struct qo_request request = {.method = QO_METHOD_MACHINE_GET, .machine = machine_of(exchange)};
    return exchange_call(exchange, &request, convert_match);
}

enum MHD_Result
search_orders(struct exchange *exchange, exchange_fn then)
{
    if (json_array_size(json_object_get(exchange->given, "machine")) != 1 ||
        json_array_size(json_object_get(exchange->given, "match")) != 1) {
        return exchange_reject(exchange, "match",
                               "A feed supports one `match`, together with one `machine`.");
    }
    exchange->searched = then;
    return request_machine(exchange);
}
