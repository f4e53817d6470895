/* See reads.h. Thread: main. */
#include "repair/reads.h"

#include <string.h>

#include "cli/failures.h"
#include "tools/json.h"
#include "tools/results.h"

struct qo_request *
repair_make_request(const char *method, enum qo_effect effect, json_t *params)
{
    struct qo_request *request = qo_request_new(method, effect);
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(params, key, value)
    {
        struct buf packed = {0};
        (void)json_to_messagepack(value, &packed);
        (void)qo_request_set_raw(request, key, packed.data, packed.size);
        buf_free(&packed);
    }
    json_decref(params);
    return request;
}

bool
repair_check(struct repair *run, const struct ctl *side, const struct qo_result *result)
{
    const bool is_ok = qo_result_outcome(result) == QO_OUTCOME_OK;
    if (!is_ok && run->status == EXIT_OK) {
        run->status =
            side == run->ctl ? ctl_check_result(run->ctl, result) : test_node_report(side, result);
    }
    return is_ok;
}

json_t *
repair_read(struct repair *run, struct ctl *side, const char *method, json_t *params)
{
    struct qo_request *request = repair_make_request(method, QO_EFFECT_NONE, params);
    json_t *response = NULL;
    if (run->status == EXIT_OK) {
        request->node = side->node;
        request->deadline_ms = side->timeout_ms;
        struct qo_result *result = qo_call(side->client, request);
        response = repair_check(run, side, result) ? json_of_result(result) : NULL;
        qo_result_free(result);
    }
    qo_request_free(request);
    return response;
}

json_t *
repair_get_orders(struct repair *run, struct ctl *side, json_t *ids)
{
    json_t *orders = json_array();
    while (run->status == EXIT_OK && json_array_size(orders) < json_array_size(ids)) {
        json_t *rest = json_array();
        for (size_t i = json_array_size(orders); i < json_array_size(ids); i++) {
            (void)json_array_append(rest, json_array_get(ids, i));
        }
        json_t *page = repair_read(run, side, "order.get_many", json_pack("{s:o}", "ids", rest));
        (void)json_array_extend(orders, json_object_get(page, "orders"));
        json_decref(page);
    }
    if (run->status != EXIT_OK) {
        json_decref(orders);
        return NULL;
    }
    return orders;
}

bool
repair_next_page(struct repair *run, struct repair_pages *pages)
{
    json_t *page = NULL;
    if (!pages->is_last) {
        json_set(pages->params, "limit", json_integer(QO_LIMIT_MAX));
        page = repair_read(run, pages->side, pages->method, json_incref(pages->params));
    }
    json_decref(pages->orders);
    pages->orders = json_incref(json_object_get(page, "orders"));
    pages->is_last = !json_is_string(json_object_get(page, "cursor"));
    if (page == NULL) {
        json_decref(pages->params);
        pages->params = NULL;
        return false;
    }
    (void)json_object_set(pages->params, "cursor", json_object_get(page, "cursor"));
    json_decref(page);
    return true;
}

const char *
repair_text(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);
    return json_is_string(value) ? json_string_value(value) : "";
}

bool
repair_has_text(const json_t *object, const char *key, const char *text)
{
    return strcmp(repair_text(object, key), text) == 0;
}
