/* See otlp.h. Thread: any. */
#include "otlp.h"

#include <stdlib.h>

#include "common/clock.h"

enum { VARINT = 0, FIXED64 = 1, BYTES = 2 };
#define TAG(number, type) ((number) << 3 | (type))

enum tag {
    REQUEST_RESOURCE_SPANS = TAG(1, BYTES),
    RESOURCE_SPANS_RESOURCE = TAG(1, BYTES),
    RESOURCE_SPANS_SCOPE_SPANS = TAG(2, BYTES),
    RESOURCE_ATTRIBUTES = TAG(1, BYTES),
    SCOPE_SPANS_SPANS = TAG(2, BYTES),
    SPAN_TRACE_ID = TAG(1, BYTES),
    SPAN_ID = TAG(2, BYTES),
    SPAN_PARENT_ID = TAG(4, BYTES),
    SPAN_NAME = TAG(5, BYTES),
    SPAN_KIND = TAG(6, VARINT),
    SPAN_START = TAG(7, FIXED64),
    SPAN_END = TAG(8, FIXED64),
    SPAN_ATTRIBUTES = TAG(9, BYTES),
    SPAN_STATUS = TAG(15, BYTES),
    STATUS_CODE = TAG(3, VARINT),
    PAIR_KEY = TAG(1, BYTES),
    PAIR_VALUE = TAG(2, BYTES),
    ANY_STRING = TAG(1, BYTES),
    ANY_INTEGER = TAG(3, VARINT),
};
enum { STATUS_CODE_ERROR = 2 };

/* Protobuf defines this format. The store's varint is private to its own format. */
static void
put_varint(struct buf *out, uint64_t value)
{
    for (; value >= 0x80; value >>= 7) {
        buf_put_u8(out, (uint8_t)(value | 0x80));
    }
    buf_put_u8(out, (uint8_t)value);
}

static void
put_bytes(struct buf *out, enum tag tag, struct bytes bytes)
{
    put_varint(out, tag);
    put_varint(out, bytes.size);
    buf_append(out, bytes.data, bytes.size);
}

/* Frees `message`. */
static void
put_message(struct buf *out, enum tag tag, struct buf message)
{
    put_bytes(out, tag, buf_bytes(&message));
    buf_free(&message);
}

static void
put_id(struct buf *out, enum tag tag, const char *hex)
{
    struct buf id = {0};
    for (; *hex != '-' && *hex != '\0'; hex += 2) {
        buf_put_u8(&id, (uint8_t)strtoul((const char[]){hex[0], hex[1], '\0'}, NULL, 16));
    }
    put_message(out, tag, id);
}

static struct buf
make_string(const char *text)
{
    struct buf value = {0};
    put_bytes(&value, ANY_STRING, bytes_text(text));
    return value;
}

static struct buf
make_pair(const char *key, struct buf value)
{
    struct buf pair = {0};
    put_bytes(&pair, PAIR_KEY, bytes_text(key));
    put_message(&pair, PAIR_VALUE, value);
    return pair;
}

void
otlp_add_text(struct span *span, const char *key, const char *value)
{
    if (value != NULL) {
        put_message(&span->attributes, SPAN_ATTRIBUTES, make_pair(key, make_string(value)));
    }
}

void
otlp_add_number(struct span *span, const char *key, uint64_t value)
{
    struct buf number = {0};
    put_varint(&number, ANY_INTEGER);
    put_varint(&number, value);
    put_message(&span->attributes, SPAN_ATTRIBUTES, make_pair(key, number));
}

void
otlp_put_span(struct buf *out, const struct span *span, const char *name)
{
    static const uint8_t failed[] = {STATUS_CODE, STATUS_CODE_ERROR};
    int64_t end_us = clock_wall_us();
    struct buf message = {0};
    put_id(&message, SPAN_TRACE_ID, span->traceparent + TRACEPARENT_TRACE);
    put_id(&message, SPAN_ID, span->traceparent + TRACEPARENT_SPAN);
    put_id(&message, SPAN_PARENT_ID, span->parent);
    put_bytes(&message, SPAN_NAME, bytes_text(name));
    put_varint(&message, SPAN_KIND);
    put_varint(&message, span->kind);
    put_varint(&message, SPAN_START);
    buf_put_le64(&message, (uint64_t)(end_us - (clock_monotonic_us() - span->began_us)) * 1000);
    put_varint(&message, SPAN_END);
    buf_put_le64(&message, (uint64_t)end_us * 1000);
    buf_append(&message, span->attributes.data, span->attributes.size);
    if (span->has_failed) {
        put_bytes(&message, SPAN_STATUS, bytes_make(failed, sizeof failed));
    }
    put_message(out, SCOPE_SPANS_SPANS, message);
}

void
otlp_put_request(struct buf *out, json_t *attributes, struct bytes spans)
{
    struct buf resource = {0};
    struct buf both = {0};
    const char *key = NULL;
    const json_t *value = NULL;
    json_object_foreach(attributes, key, value)
    {
        put_message(&resource, RESOURCE_ATTRIBUTES,
                    make_pair(key, make_string(json_string_value(value))));
    }
    put_message(&both, RESOURCE_SPANS_RESOURCE, resource);
    put_bytes(&both, RESOURCE_SPANS_SCOPE_SPANS, spans);
    put_message(out, REQUEST_RESOURCE_SPANS, both);
}
