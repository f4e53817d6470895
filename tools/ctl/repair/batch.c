/*
 * Repairs up to QO_IDS_MAX orders at a time: reads them and their histories, lets the mode decide,
 * and sends the writes. The requests of each phase are pipelined. Thread: main.
 */
#include "bulk/window.h"
#include "files/forecast.h"
#include "repair/facts.h"
#include "repair/reads.h"
#include "tools/json.h"
#include "tools/results.h"

enum {
    ATTEMPTS_MAX = 5, /* For an order that clients keep changing. */
    HISTORY_EVENTS_MAX = 20000,
};

struct batch {
    struct repair *run;
    struct bulk_window cluster_reads, test_node_reads, writes;
    struct repair_candidate orders[QO_IDS_MAX];
};

/* -- Decisions ------------------------------------------------------------------------------- */

/* Returns the whole history, given its first page. Returns NULL if it is too long. */
static json_t *
complete_history(struct repair *run, struct ctl *side, const char *id, json_t *page)
{
    json_t *events = json_array();
    while (page != NULL) {
        (void)json_array_extend(events, json_object_get(page, "events"));
        const json_t *last = json_array_get(events, json_array_size(events) - 1);
        const bool has_more = json_is_true(json_object_get(page, "more"));
        json_decref(page);
        if (json_array_size(events) + has_more > HISTORY_EVENTS_MAX) {
            json_decref(events);
            return NULL;
        }
        page = !has_more ? NULL
                         : repair_read(run, side, "order.history",
                                       json_pack("{s:s, s:I, s:i}", "id", id, "from_version",
                                                 json_integer_at(last, "version") + 1, "limit",
                                                 (int)QO_LIMIT_MAX));
    }
    return events;
}

static bool
has_unknown_version(const struct repair *run, const struct repair_candidate *order,
                    const json_t *history)
{
    bool is_unknown = repair_has_text(order->now, "machine", run->machine) &&
                      repair_definition(run, order->now) == NULL;
    for (size_t i = 0; i < json_array_size(history); i++) {
        is_unknown |= repair_definition(run, json_array_get(history, i)) == NULL;
    }
    return is_unknown;
}

static void
finish_history(void *context, void *item, const struct qo_result *result)
{
    struct repair *run = context;
    struct repair_candidate *order = item;
    struct ctl *side = run->mode->history_side(run, order);
    if (qo_result_code(result) == QO_CODE_NOT_FOUND) {
        order->is_overtaken = true; /* Retention has just removed it. */
        return;
    }
    if (!repair_check(run, side, result)) {
        return;
    }
    json_t *history = complete_history(run, side, order->id, json_of_result(result));
    const json_t *last = json_array_get(history, json_array_size(history) - 1);
    if (history == NULL) {
        order->code = "history_too_long";
    } else if (has_unknown_version(run, order, history) ||
               (side == run->ctl && last != NULL &&
                json_integer_at(last, "seq") != json_integer_at(order->now, "seq"))) {
        order->is_overtaken = true;
    } else if (run->status == EXIT_OK) {
        run->mode->decide(run, order, history);
    }
    json_decref(history);
}

static void
decide_all(struct batch *batch, size_t count)
{
    struct repair *run = batch->run;
    for (size_t i = 0; i < count && run->status == EXIT_OK; i++) {
        struct repair_candidate *order = &batch->orders[i];
        const struct ctl *side = run->mode->history_side(run, order);
        if (side == NULL) {
            run->mode->decide(run, order, NULL);
            continue;
        }
        struct qo_request *request = repair_make_request(
            "order.history", QO_EFFECT_NONE,
            json_pack("{s:s, s:i}", "id", order->id, "limit", (int)QO_LIMIT_MAX));
        bulk_send(side == run->ctl ? &batch->cluster_reads : &batch->test_node_reads, request,
                  order);
        qo_request_free(request);
    }
    bulk_drain(&batch->cluster_reads);
    bulk_drain(&batch->test_node_reads);
}

/* -- Writes ---------------------------------------------------------------------------------- */

static void
refuse_order(struct repair_candidate *order, enum qo_code code, json_t *details)
{
    json_decref(order->write);
    order->write = NULL;
    order->erases = order->is_exempt = false;
    order->is_overtaken = code == QO_CODE_VERSION_CONFLICT || code == QO_CODE_ALREADY_EXISTS ||
                          code == QO_CODE_REQUEST_ID_REUSED;
    order->code = qo_code_name(code);
    order->refusal = details;
}

static void
finish_write(void *context, void *item, const struct qo_result *result)
{
    struct repair *run = context;
    const enum qo_code code = qo_result_code(result);
    if (qo_result_outcome(result) != QO_OUTCOME_REFUSED || code == QO_CODE_UNAUTHORIZED ||
        code == QO_CODE_FORBIDDEN) {
        (void)repair_check(run, run->ctl, result);
        return;
    }
    /* Other details, and the message, may contain a personal value. */
    json_t *failure = json_of_failure(qo_result_failure(result));
    refuse_order(item, code,
                 json_pack("{s:O*, s:O*}", "attribute", json_object_get(failure, "attribute"),
                           "why", json_object_get(failure, "why")));
    json_decref(failure);
}

static void
finish_erasure(void *context, void *item, const struct qo_result *result)
{
    struct repair *run = context;
    (void)item;
    (void)repair_check(run, run->ctl, result);
}

/* order.create has no dry run. */
static void
predict_import(struct repair *run, struct repair_candidate *order)
{
    json_t *operation = json_copy(order->write);
    json_set(operation, "op", json_text("create"));
    (void)json_object_del(operation, "request_id");
    json_t *write = json_pack("[o]", operation);
    const struct prediction prediction = forecast_decide(run->forecast, write);
    run->status = prediction.status;
    if (prediction.code != QO_CODE_OK) {
        refuse_order(order, prediction.code, NULL);
    }
    json_decref(write);
}

static void
send_write(struct batch *batch, const char *method, json_t *params, struct repair_candidate *order)
{
    struct qo_request *request = repair_make_request(method, QO_EFFECT_WRITE, params);
    bulk_send(&batch->writes, request, order);
    qo_request_free(request);
}

static void
write_all(struct batch *batch, size_t count)
{
    struct repair *run = batch->run;
    batch->writes.finish = finish_write;
    for (size_t i = 0; i < count && run->status == EXIT_OK; i++) {
        struct repair_candidate *order = &batch->orders[i];
        if (order->write != NULL && run->forecast != NULL) {
            predict_import(run, order);
        } else if (order->write != NULL) {
            send_write(batch, run->mode->method, json_incref(order->write), order);
        }
    }
    bulk_drain(&batch->writes);
    batch->writes.finish = finish_erasure;
    for (size_t i = 0; i < count && run->status == EXIT_OK && !run->ctl->dry_run; i++) {
        if (batch->orders[i].erases) {
            send_write(batch, "order.forget",
                       json_pack("{s:s, s:s}", "id", batch->orders[i].id, "reason",
                                 "erased before the repair"),
                       NULL);
        }
    }
    bulk_drain(&batch->writes);
}

/* -- Batches --------------------------------------------------------------------------------- */

static json_t *
order_at(const json_t *orders, size_t index)
{
    json_t *order = json_array_get(orders, index);
    return json_is_object(order) ? order : NULL;
}

/* Returns the ids that need another attempt. */
static json_t *
attempt_batch(struct batch *batch, json_t *ids, bool is_last)
{
    struct repair *run = batch->run;
    const size_t count = json_array_size(ids);
    json_t *again = json_array(), *now = repair_get_orders(run, run->ctl, ids);
    json_t *then = repair_get_orders(run, run->test_node.side, ids);
    for (size_t i = 0; i < count; i++) {
        batch->orders[i] =
            (struct repair_candidate){.id = json_string_value(json_array_get(ids, i)),
                                      .now = order_at(now, i),
                                      .then = order_at(then, i)};
    }
    decide_all(batch, count);
    write_all(batch, count);
    for (size_t i = 0; i < count; i++) {
        struct repair_candidate *order = &batch->orders[i];
        if (order->is_overtaken && !is_last) {
            json_add(again, json_text(order->id));
        } else if (run->status == EXIT_OK) {
            order->code = order->is_overtaken ? "version_conflict" : order->code;
            repair_summary_add(&run->summary, order);
        }
        json_decref(order->write);
        json_decref(order->refusal);
    }
    json_decref(now);
    json_decref(then);
    return again;
}

void
repair_batch(struct repair *run, json_t *ids)
{
    struct batch *batch = mem_zalloc(sizeof *batch);
    batch->run = run;
    batch->cluster_reads.ctl = batch->writes.ctl = run->ctl;
    batch->test_node_reads.ctl = run->test_node.side;
    batch->cluster_reads.finish = batch->test_node_reads.finish = finish_history;
    batch->cluster_reads.context = batch->test_node_reads.context = batch->writes.context = run;
    size_t next = 0;
    do { /* An empty list still prints the progress. */
        json_t *part = json_array();
        while (next < json_array_size(ids) && json_array_size(part) < QO_IDS_MAX) {
            (void)json_array_append(part, json_array_get(ids, next++));
        }
        for (int attempt = 1; json_array_size(part) > 0 && run->status == EXIT_OK; attempt++) {
            json_t *again = attempt_batch(batch, part, attempt == ATTEMPTS_MAX);
            json_decref(part);
            part = again;
        }
        json_decref(part);
        if (!repair_summary_flush(&run->summary) && run->status == EXIT_OK) {
            run->status = EXIT_ERROR;
        }
    } while (next < json_array_size(ids) && run->status == EXIT_OK);
    mem_free(batch);
}
