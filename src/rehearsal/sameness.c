/* Decides which situations count as the same: situation_digest() of rehearsal/situation.h. Unique
 * values and held resources follow from the orders, so they are omitted. Thread: one at a time. */
#include "rehearsal/situation.h"

#include "common/assert.h"
#include "wire/reader.h"

enum { MARK_PLAIN, MARK_ORDER, MARK_UNUSED_ID, MARK_END };

struct key {
    const struct situation *situation;
    const struct situation_order *order;
    struct buf *out;
};

/* Appends a time as its distance from now. All times older than `age_us` are equal. */
static void
put_time(const struct key *key, int64_t time, int64_t age_us)
{
    int64_t now = key->situation->now;
    buf_put_le64(key->out, (uint64_t)(time < now - age_us ? INT64_MIN : time - now));
}

/* Reports whether the string begins like an id that the order generates for this attribute. */
static bool
is_generated_for(const struct situation_order *order, struct bytes attribute, struct bytes text)
{
    size_t front = order->id.size + 1;
    return text.size > front + attribute.size + 1 && text.data[front - 1] == '.' &&
           text.data[front + attribute.size] == '.' &&
           memcmp(text.data, order->id.data, order->id.size) == 0 &&
           memcmp(text.data + front, attribute.data, attribute.size) == 0;
}

/* Appends a string, with the name of an order in place of its id. An optional effect that was
 * refused leaves a generated id without an order. */
static void
put_string(const struct key *key, struct bytes attribute, struct bytes text)
{
    bool has_dot = text.size > 0 && memchr(text.data, '.', text.size) != NULL;
    const struct situation_order *named = has_dot ? situation_find_id(key->situation, text) : NULL;
    if (named == NULL && is_generated_for(key->order, attribute, text)) {
        buf_put_u8(key->out, MARK_UNUSED_ID);
        return;
    }
    bool is_renamed = named != NULL && named->is_generated;
    buf_put_u8(key->out, is_renamed ? MARK_ORDER : MARK_PLAIN);
    buf_put_bytes16(key->out, is_renamed ? named->name : text);
}

static void
put_value(const struct key *key, const struct attribute *attribute)
{
    struct wire_reader reader = wire_reader_of(attribute->value);
    while (!wire_reader_done(&reader)) {
        const uint8_t *begin = reader.at;
        struct wire_token token;
        bool is_read = wire_next(&reader, &token);
        QO_ASSERT(is_read);
        buf_put_u8(key->out, (uint8_t)token.kind);
        if (token.kind == WIRE_STR) {
            put_string(key, attribute->name, token.bytes);
        } else {
            buf_append(key->out, begin, (size_t)(reader.at - begin));
        }
    }
}

/* A counter without a weight still matters if it is about to overflow. */
static bool
is_huge(const struct attribute *attribute)
{
    int64_t value = attribute->type == VALUE_INTEGER ? value_integer(attribute->value) : 0;
    return value > QO_COUNT_MAX || value < -QO_COUNT_MAX;
}

static void
put_attributes(const struct key *key, const struct probe_weights *weights)
{
    const struct machine *machine = key->order->definition->machine;
    struct attributes_iterator iterator = attributes_begin(key->order->attributes);
    struct attribute attribute;
    while (attributes_next(&iterator, &attribute)) {
        uint16_t index = (uint16_t)machine_attribute_find(machine, attribute.name);
        enum probe_weight weight = is_huge(&attribute) ? PROBE_VALUE : weights->of[index];
        if (weight != PROBE_NOTHING) {
            buf_put_le16(key->out, (uint16_t)((unsigned)index << 8 | weight));
        }
        if (weight == PROBE_VALUE && machine_attribute_type(machine, index) == MACHINE_TIMESTAMP) {
            put_time(key, value_integer(attribute.value), weights->age_us[index]);
        } else if (weight == PROBE_VALUE) {
            put_value(key, &attribute);
        }
    }
    buf_put_le16(key->out, MARK_END);
}

static void
put_deadlines(const struct key *key)
{
    const struct situation_order *order = key->order;
    put_time(key, order->deadline, 0);
    buf_put_u8(key->out, order->timeouts_count);
    for (uint8_t i = 0; i < order->timeouts_count; i++) {
        const struct order_timeout *timeout = &order->timeouts[i];
        int64_t time = timeout->due > timeout->not_before ? timeout->due : timeout->not_before;
        time = time > key->situation->now ? time : key->situation->now;
        put_time(key, timeout->due == 0 ? 0 : time, 0);
    }
}

struct digest
situation_digest(const struct situation *situation, const struct probe_weights *weights,
                 struct buf *scratch)
{
    buf_clear(scratch);
    buf_put_le32(scratch, situation->orders_count);
    for (uint32_t i = 0; i < situation->orders_count; i++) {
        const struct situation_order *order = situation->orders[i];
        const struct key key = {situation, order, scratch};
        buf_put_bytes16(scratch, order->name);
        buf_put_le16(scratch, order->definition->number);
        buf_put_le16(scratch, order->state);
        put_deadlines(&key);
        put_attributes(&key, &weights[order->definition->number]);
    }
    for (uint32_t i = 0; i < situation->rows_count; i++) {
        if (situation->rows[i]->added_capacity != 0) {
            buf_put_bytes16(scratch, situation->rows[i]->key);
            buf_put_le64(scratch, (uint64_t)situation->rows[i]->added_capacity);
        }
    }
    return hash_digest((struct digest){{0}}, buf_bytes(scratch));
}
