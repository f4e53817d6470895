/* See orders.h. Thread: that of the HTTP request. */
#include "orders.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/assert.h"
#include "common/clock.h"
#include "gate.h"
#include "http/named.h"
#include "http/params.h"
#include "http/problems.h"
#include "http/route.h"
#include "http/url.h"
#include "ids.h"
#include "machines.h"
#include "tools/json.h"
#include "tools/print.h"
#include "tools/results.h"

/* Reports whether the tree of an answer is needed. `printed` is the result of tools/print.h. */
static bool
needs_tree(const char *printed)
{
#if defined(QO_VERIFY_ON)
    (void)printed;
    return true; /* For the comparison in print_tree(). */
#else
    return printed == NULL;
#endif
}

/* Takes ownership of both arguments. `printed` may be NULL. */
static char *
print_tree(const struct exchange *exchange, json_t *tree, char *printed)
{
    char *text = exchange_print(exchange, tree);
    QO_ASSERT(printed == NULL || strcmp(printed, text) == 0);
    free(printed);
    return text;
}

/* -- Writes ---------------------------------------------------------------------------------- */

enum MHD_Result
order_answer_receipt(struct exchange *exchange)
{
    const struct qo_receipt *receipt = qo_result_receipt(exchange->result);
    bool created = route_status(exchange->route) == MHD_HTTP_CREATED;
    struct buf location = {0};
    if (created) {
        buf_append(&location, "/orders/", 8);
        url_encode(&location, receipt->id);
        buf_put_u8(&location, 0);
    }
    char *text = exchange->iso ? NULL : print_receipt(receipt);
    if (needs_tree(text)) {
        text = print_tree(exchange, json_of_receipt(receipt), text);
    }
    gate_note_event(exchange->gate, receipt->epoch, receipt->seq);
    enum MHD_Result queued =
        exchange_printed(exchange, route_status(exchange->route), text, receipt->version,
                         created ? "Location" : NULL, (const char *)location.data);
    buf_free(&location);
    return queued;
}

enum MHD_Result
order_create(struct exchange *exchange)
{
    if (param_text(exchange, "id") == NULL) {
        /* If the outcome is unknown, the client repeats the request with the key from the response.
         * So a generated key must also determine the id. */
        if (param_text(exchange, "request_id") == NULL) {
            json_set(exchange->given, "request_id", json_string(id_new_key(clock_wall_us()).text));
        }
        struct order_id id = id_from_key(param_text(exchange, "request_id"));
        json_set(exchange->given, "id", json_string(id.text));
    }
    return named_call(exchange);
}

/* -- Reads ----------------------------------------------------------------------------------- */

static enum MHD_Result
reject_version(struct exchange *exchange, const struct qo_order *order)
{
    json_t *problem =
        problem_make(MHD_HTTP_PRECONDITION_FAILED, qo_code_name(QO_CODE_VERSION_CONFLICT),
                     "The order does not have the version of `If-Match`.");
    json_set(problem, "version", json_natural(order->version));
    json_set(problem, "state", json_text(order->state));
    return exchange_respond_problem(exchange, MHD_HTTP_PRECONDITION_FAILED, problem, 0);
}

enum MHD_Result
order_answer(struct exchange *exchange)
{
    size_t count = 0;
    const struct qo_order *order = qo_result_orders(exchange->result, &count);
    const struct qo_page *page = qo_result_page(exchange->result);
    /* Checks If-Match only for order.get. This function also responds to dry runs of order.amend,
     * but for those the cluster has already checked the version. */
    if (exchange->route->calls == WIRE_ORDER_GET && exchange->if_match &&
        !etags_have(&exchange->versions, order->version)) {
        return reject_version(exchange, order);
    }
    uint64_t applied_seq = page != NULL ? page->applied_seq : 0;
    char *text = exchange->iso ? NULL : print_order(order, applied_seq);
    if (needs_tree(text)) {
        json_t *answer = json_of_order(order);
        json_set(answer, "applied_seq", json_natural(applied_seq));
        text = print_tree(exchange, answer, text);
    }
    return exchange_printed(exchange, MHD_HTTP_OK, text, order->version, NULL, NULL);
}

enum MHD_Result
order_answer_history(struct exchange *exchange)
{
    size_t count = 0;
    const struct qo_event *events = qo_result_events(exchange->result, &count);
    const struct qo_page *page = qo_result_page(exchange->result);
    json_t *answer = json_object();
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        json_add(list, json_of_event(&events[i]));
    }
    json_set(answer, "events", list);
    json_set(answer, "more", json_boolean(page->more));
    json_set(answer, "applied_seq", json_natural(page->applied_seq));
    return exchange_json(exchange, MHD_HTTP_OK, answer);
}

/* With `dry_run` the result is an order and not a receipt. */
enum MHD_Result
order_answer_amended(struct exchange *exchange)
{
    bool dry = json_is_true(json_object_get(exchange->given, "dry_run"));
    return dry ? order_answer(exchange) : order_answer_receipt(exchange);
}

/* -- Lists ----------------------------------------------------------------------------------- */

/* Continues order_list() after the machine was read. */
static enum MHD_Result
list_by_values(struct exchange *exchange)
{
    struct param_error error = {"", ""};
    if (!machines_convert_values(exchange, &error)) {
        return exchange_reject(exchange, error.field, error.message);
    }
    return named_call(exchange);
}

enum MHD_Result
order_list(struct exchange *exchange)
{
    bool by_unique = param_text(exchange, "attribute") != NULL;
    if (by_unique != (param_text(exchange, "value") != NULL)) {
        return exchange_reject(exchange, by_unique ? "value" : "attribute",
                               "`attribute` and `value` must be given together.");
    }
    if (by_unique || json_object_get(exchange->given, "match") != NULL) {
        return machines_call(exchange, list_by_values);
    }
    return named_call(exchange);
}
