/* See answers.h. Thread: see answers.h. */
#include "owners/answers.h"

#include "common/assert.h"
#include "gate.h"
#include "http/named.h"
#include "tools/json.h"
#include "tools/print.h"
#include "tools/results.h"
#include "tools/text.h"

/* A key that owners see. A list of keys ends with a NULL name. schemas.txt describes the keys. */
struct key {
    const char *name;
    const struct key *inside; /* The keys of the record or records in the value, or NULL. */
};

#define PLAIN(name)                                                                                \
    {                                                                                              \
        name, NULL                                                                                 \
    }
#define END PLAIN(NULL)
#define CHANGE                                                                                     \
    PLAIN("id"), PLAIN("machine"), PLAIN("version"), PLAIN("event"), PLAIN("from"), PLAIN("to"),   \
        PLAIN("at")

static const struct key deadline_keys[] = {PLAIN("at"), PLAIN("event"), END};
static const struct key order_keys[] = {
    PLAIN("id"),         PLAIN("machine"),    PLAIN("state"),
    PLAIN("version"),    PLAIN("final"),      PLAIN("created_at"),
    PLAIN("updated_at"), PLAIN("entered_at"), {"deadline", deadline_keys},
    PLAIN("attributes"), PLAIN("allowed"),    END};
static const struct key event_keys[] = {CHANGE, PLAIN("attributes"), END};
static const struct key receipt_keys[] = {CHANGE, PLAIN("replayed"), END};
static const struct key orders_keys[] = {{"orders", order_keys}, PLAIN("cursor"), END};
static const struct key history_keys[] = {{"events", event_keys}, PLAIN("more"), END};

/* `value` is a record, a list of records, or null. */
static json_t *
/* NOLINTNEXTLINE(misc-no-recursion): only as deep as `keys`. */
select_keys(json_t *value, const struct key *keys)
{
    if (value == NULL || json_is_null(value)) {
        return json_null();
    }
    if (keys == NULL) {
        return json_incref(value);
    }
    json_t *selected = json_is_array(value) ? json_array() : json_object();
    for (size_t i = 0; i < json_array_size(value); i++) {
        json_add(selected, select_keys(json_array_get(value, i), keys));
    }
    for (const struct key *key = keys; json_is_object(value) && key->name != NULL; key++) {
        json_set(selected, key->name, select_keys(json_object_get(value, key->name), key->inside));
    }
    return selected;
}

/* Takes ownership of `full`. The caller frees the result, which is MessagePack. */
static struct buf
pack_keys(json_t *full, const struct key *keys)
{
    struct buf packed = {0};
    json_t *selected = select_keys(full, keys);
    bool fits = json_to_messagepack(selected, &packed);
    QO_ASSERT(fits);
    json_decref(selected);
    json_decref(full);
    return packed;
}

/* `version` is 0 for a page of a list, which has no ETag. */
static enum MHD_Result
answer_keys(struct exchange *exchange, const struct key *keys, uint64_t version)
{
    struct buf packed = pack_keys(json_of_result(exchange->result), keys);
    enum MHD_Result queued =
        version == 0
            ? named_answer_page(exchange, buf_bytes(&packed))
            : exchange_versioned(exchange, MHD_HTTP_OK, buf_bytes(&packed), version, NULL, NULL);
    buf_free(&packed);
    return queued;
}

enum MHD_Result
owner_answer_order(struct exchange *exchange)
{
    uint64_t version = (uint64_t)integer_of_key(exchange->result, "version");
    if (exchange->if_match && !etags_have(&exchange->versions, version)) {
        return exchange_problem(exchange, MHD_HTTP_PRECONDITION_FAILED, "version_conflict", NULL,
                                0);
    }
    return answer_keys(exchange, order_keys, version);
}

enum MHD_Result
owner_answer_orders(struct exchange *exchange)
{
    struct qo_value complete;
    if (qo_result_value(exchange->result, "complete", &complete) && !complete.boolean) {
        return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "unavailable", NULL, 1);
    }
    return answer_keys(exchange, orders_keys, 0);
}

enum MHD_Result
owner_answer_history(struct exchange *exchange)
{
    return answer_keys(exchange, history_keys, 0);
}

enum MHD_Result
owner_answer_receipt(struct exchange *exchange)
{
    const struct qo_receipt *receipt = qo_result_receipt(exchange->result);
    gate_note_event(exchange->gate, receipt->epoch, receipt->seq);
    return answer_keys(exchange, receipt_keys, receipt->version);
}

void
owner_put_event(struct buf *out, const struct qo_event *event, const json_t *visible)
{
    json_t *full = json_of_event(event);
    if (visible != NULL) {
        json_t *attributes = json_object();
        for (size_t i = 0; i < json_array_size(visible); i++) {
            const char *name = json_string_value(json_array_get(visible, i));
            (void)json_object_set(attributes, name,
                                  json_object_get(json_object_get(full, "attributes"), name));
        }
        json_set(full, "attributes", attributes);
    }
    struct buf packed = pack_keys(full, event_keys);
    text_format(out, "id: %llu-%llu\nevent: order\ndata: ", (unsigned long long)event->epoch,
                (unsigned long long)event->seq);
    (void)print_messagepack(out, buf_bytes(&packed), (struct print_options){.times = NULL});
    buf_append(out, "\n\n", 2);
    buf_free(&packed);
}

void
owner_put_gone(struct buf *out, const struct qo_event *event)
{
    static const struct key keys[] = {PLAIN("id"), END};
    struct buf packed = pack_keys(json_of_event(event), keys);
    text_format(out, OWNER_GONE_LINE "id: %llu-%llu\ndata: ", (unsigned long long)event->epoch,
                (unsigned long long)event->seq);
    (void)print_messagepack(out, buf_bytes(&packed), (struct print_options){.times = NULL});
    buf_append(out, "\n\n", 2);
    buf_free(&packed);
}
