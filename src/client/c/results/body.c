/* See body.h. Also implements qo_order_value() and qo_event_value() of quorder.h. Thread: any. */
#include "results/body.h"

#include <stddef.h>
#include <string.h>

#include "common/assert.h"
#include "wire/reader.h"

const struct body *
body_copy(struct arena *arena, struct bytes objects)
{
    struct body *body = arena_alloc(arena, sizeof *body);
    char *stringed = arena_alloc(arena, objects.size + 1);
    if (objects.size > 0) {
        memcpy(stringed, objects.data, objects.size);
    }
    *body = (struct body){.raw = arena_copy(arena, objects), .stringed = stringed};
    struct wire_reader reader = wire_reader_of(body->raw);
    struct wire_token token;
    while (wire_next(&reader, &token)) {
        if (token.kind == WIRE_STR || token.kind == WIRE_BIN) {
            /* The NUL overwrites the first byte of the next object, or the extra byte at the end,
             * but never a character of another string. */
            stringed[reader.at - body->raw.data] = '\0';
        }
    }
    return body;
}

/* Returns the copy of `text` that ends with a NUL. `text` must point into `body->raw`. */
static const char *
string_of(const struct body *body, struct bytes text)
{
    QO_PRE(text.data >= body->raw.data && text.data <= body->raw.data + body->raw.size);
    return body->stringed + (text.data - body->raw.data);
}

bool
body_read(const struct body *body, struct bytes raw, struct qo_value *value_out)
{
    struct wire_reader reader = wire_reader_of(raw);
    struct wire_token token;
    struct qo_value value = {.raw = raw.data, .raw_size = raw.size};
    if (!wire_next(&reader, &token)) {
        return false;
    }
    switch (token.kind) {
    case WIRE_NIL:
        value.type = QO_TYPE_NIL;
        break;
    case WIRE_BOOLEAN:
        value.type = QO_TYPE_BOOLEAN;
        value.boolean = token.boolean;
        break;
    case WIRE_INTEGER:
        value.type = QO_TYPE_INTEGER;
        value.integer = token.integer;
        break;
    case WIRE_UNSIGNED:
        value.type = QO_TYPE_INTEGER;
        value.integer = INT64_MAX;
        break;
    case WIRE_FLOAT:
        value.type = QO_TYPE_NUMBER;
        value.number = token.number;
        break;
    case WIRE_STR:
    case WIRE_BIN:
        value.type = QO_TYPE_TEXT;
        value.text = string_of(body, token.bytes);
        break;
    case WIRE_ARRAY:
        value.type = QO_TYPE_LIST;
        break;
    case WIRE_MAP:
        value.type = QO_TYPE_MAP;
        break;
    case WIRE_EXTENSION:
        return false;
    }
    *value_out = value;
    return true;
}

struct qo_attribute
body_attribute(const struct body *body, struct wire_reader *reader)
{
    struct qo_attribute attribute = {0};
    struct bytes value, name = wire_read_text(reader);
    bool valid = wire_skip(reader, &value) && body_read(body, value, &attribute.value);
    QO_ASSERT(valid);
    attribute.name = string_of(body, name);
    return attribute;
}

bool
body_value(const struct body *body, struct bytes map, const char *key, struct qo_value *value_out)
{
    struct wire_reader reader = wire_reader_of(map);
    uint32_t pairs = wire_read_map(&reader);
    if (key == NULL) {
        return !reader.failed && body_read(body, map, value_out);
    }
    for (uint32_t i = 0; i < pairs && !reader.failed; i++) {
        struct bytes value;
        bool found = bytes_equal(wire_read_text(&reader), bytes_text(key));
        if (wire_skip(&reader, &value) && found) {
            return body_read(body, value, value_out);
        }
    }
    return false;
}

static bool
part_value(const struct qo_attribute *attributes, const char *key, struct qo_value *value_out)
{
    QO_PRE(value_out != NULL);
    if (attributes == NULL) {
        return false; /* order.get_many: this order does not exist. */
    }
    const struct body_part *part =
        (const void *)((const char *)attributes - offsetof(struct body_part, attributes));
    return body_value(part->body, part->map, key, value_out);
}

bool
qo_order_value(const struct qo_order *order, const char *key, struct qo_value *value_out)
{
    return part_value(order->attributes, key, value_out);
}

bool
qo_event_value(const struct qo_event *event, const char *key, struct qo_value *value_out)
{
    return part_value(event->attributes, key, value_out);
}
