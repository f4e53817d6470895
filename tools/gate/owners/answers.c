/* See answers.h. Thread: see answers.h. */
#include "owners/answers.h"

#include "gate.h"
#include "http/named.h"
#include "tools/json.h"
#include "tools/old_names.h"
#include "tools/print.h"
#include "tools/results.h"
#include "wire/reader.h"
#include "wire/writer.h"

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

/* Returns the encoded value of a key, or BYTES_NONE. */
static struct bytes
find_value(struct bytes map, struct bytes name)
{
    struct wire_reader reader = wire_reader_of(map);
    for (uint32_t left = wire_read_map(&reader); left > 0 && !reader.failed; left--) {
        struct bytes key = wire_read_text(&reader), value;
        if (wire_skip(&reader, &value) && bytes_equal(key, name)) {
            return value;
        }
    }
    return BYTES_NONE;
}

static void
put_visible(struct buf *out, struct bytes attributes, const json_t *visible)
{
    struct buf pairs = {0};
    uint32_t count = 0;
    for (size_t i = 0; i < json_array_size(visible); i++) {
        struct bytes name = bytes_text(json_string_value(json_array_get(visible, i)));
        struct bytes value = find_value(attributes, name);
        if (value.data != NULL) {
            wire_put_text(&pairs, name);
            wire_put_object(&pairs, value);
            count++;
        }
    }
    wire_put_map(out, count);
    buf_append(out, pairs.data, pairs.size);
    buf_free(&pairs);
}

/* Copies `keys` of a record, or of each record in a list, as MessagePack. A missing value becomes
 * nil. For `visible`, see owner_put_event(). */
static void
/* NOLINTNEXTLINE(misc-no-recursion): only as deep as `keys`. */
put_keys(struct buf *out, struct bytes value, const struct key *keys, const json_t *visible)
{
    struct wire_reader reader = wire_reader_of(value);
    struct wire_token head;
    if (!wire_next(&reader, &head) || head.kind == WIRE_NIL) {
        wire_put_nil(out);
    } else if (keys == NULL) {
        wire_put_object(out, value);
    } else if (head.kind == WIRE_ARRAY) {
        wire_put_array(out, head.count);
        for (struct bytes record; wire_skip(&reader, &record);) {
            put_keys(out, record, keys, visible);
        }
    } else {
        uint32_t count = 0;
        while (keys[count].name != NULL) {
            count++;
        }
        wire_put_map(out, count);
        for (const struct key *key = keys; key->name != NULL; key++) {
            struct bytes name = bytes_text(key->name);
            wire_put_text(out, name);
            if (visible != NULL && strcmp(key->name, "attributes") == 0) {
                put_visible(out, find_value(value, name), visible);
            } else {
                put_keys(out, find_value(value, name), key->inside, visible);
            }
        }
    }
}

/* `version` is 0 for a page of a list, which has no ETag. */
static enum MHD_Result
answer_keys_of(struct exchange *exchange, struct bytes result, const struct key *keys,
               uint64_t version)
{
    struct buf packed = {0};
    put_keys(&packed, result, keys, NULL);
    enum MHD_Result queued =
        version == 0
            ? named_answer_page(exchange, buf_bytes(&packed))
            : exchange_versioned(exchange, MHD_HTTP_OK, buf_bytes(&packed), version, NULL, NULL);
    buf_free(&packed);
    return queued;
}

static enum MHD_Result
answer_keys(struct exchange *exchange, const struct key *keys, uint64_t version)
{
    return answer_keys_of(exchange, bytes_of_result(exchange->result), keys, version);
}

/* The node has removed the values that the owner may not see, so they get no new name either. */
static enum MHD_Result
answer_with_new_names(struct exchange *exchange, const json_t *old_names)
{
    struct buf packed = {0};
    json_t *page = json_of_messagepack(bytes_of_result(exchange->result));
    json_t *orders = json_object_get(page, "orders");
    for (size_t i = 0; i < json_array_size(orders); i++) {
        json_t *order = json_array_get(orders, i);
        old_names_add_newer(old_names, (uint64_t)json_integer_at(order, "machine_version"),
                            json_object_get(order, "attributes"));
    }
    enum MHD_Result queued =
        page != NULL && json_to_messagepack(page, &packed)
            ? answer_keys_of(exchange, buf_bytes(&packed), orders_keys, 0)
            : exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "unavailable", NULL, 0);
    json_decref(page);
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
    const json_t *old_names = json_object_get(exchange->kept, "old_names");
    return json_array_size(old_names) > 0 ? answer_with_new_names(exchange, old_names)
                                          : answer_keys(exchange, orders_keys, 0);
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

static void
put_data_line(struct buf *out, const struct qo_event *event, const struct key *keys,
              const json_t *visible)
{
    struct qo_value map = {0};
    struct buf packed = {0};
    (void)qo_event_value(event, NULL, &map);
    put_keys(&packed, bytes_make(map.raw, map.raw_size), keys, visible);
    buf_append(out, "data: ", 6);
    (void)print_messagepack(out, buf_bytes(&packed), (struct print_options){.times = NULL});
    buf_append(out, "\n\n", 2);
    buf_free(&packed);
}

void
owner_put_event(struct buf *out, const struct qo_event *event, const json_t *visible)
{
    buf_format(out, "id: %llu-%llu\nevent: order\n", (unsigned long long)event->epoch,
               (unsigned long long)event->seq);
    put_data_line(out, event, event_keys, visible);
}

void
owner_put_gone(struct buf *out, const struct qo_event *event)
{
    static const struct key keys[] = {PLAIN("id"), END};
    buf_format(out, OWNER_GONE_LINE "id: %llu-%llu\n", (unsigned long long)event->epoch,
               (unsigned long long)event->seq);
    put_data_line(out, event, keys, NULL);
}
