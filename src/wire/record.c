/* Encodes a C struct (a *record*) as a MessagePack map, and decodes it again, using a table of its
 * fields. See record.h. Thread: any. */
#include "record.h"

#include "common/assert.h"
#include "common/attributes.h"
#include "wire/writer.h"

/* -- Encoding -- */

/* Reports whether the record has a value for the field. */
static bool
has_value(const struct field *field, const uint8_t *record)
{
    return field->absent == FIELD_ALWAYS ||
           (field->has != 0
                ? *(const bool *)(record + field->has)
                : ((const struct bytes *)(const void *)(record + field->offset))->data != NULL);
}

static void
put_deadline(struct buf *buf, const struct wire_order *order)
{
    wire_put_map(buf, 2);
    wire_put_key(buf, "at");
    wire_put_integer(buf, order->deadline_at);
    wire_put_key(buf, "event");
    wire_put_text(buf, order->deadline_event);
}

static void
put_cause(struct buf *buf, const struct wire_event *event)
{
    wire_put_map(buf, 2);
    wire_put_key(buf, "id");
    wire_put_text(buf, event->cause_id);
    wire_put_key(buf, "seq");
    wire_put_natural(buf, event->cause_seq);
}

void
record_put_texts(struct buf *buf, const struct wire_texts *texts)
{
    wire_put_array(buf, texts->count);
    for (uint32_t i = 0; i < texts->count; i++) {
        wire_put_text(buf, texts->items[i]);
    }
}

static void
put_field_value(struct buf *buf, const struct field *field, const void *record)
{
    const void *at = (const uint8_t *)record + field->offset;
    switch (field->kind) {
    case FIELD_TEXT:
        wire_put_text(buf, *(const struct bytes *)at);
        break;
    case FIELD_NATURAL:
        wire_put_natural(buf, *(const uint64_t *)at);
        break;
    case FIELD_INTEGER:
        wire_put_integer(buf, *(const int64_t *)at);
        break;
    case FIELD_NATURAL_32:
        wire_put_natural(buf, *(const uint32_t *)at);
        break;
    case FIELD_BOOLEAN:
        wire_put_boolean(buf, *(const bool *)at);
        break;
    case FIELD_ATTRIBUTES:
        wire_put_attributes(buf, *(const struct bytes *)at);
        break;
    case FIELD_TEXTS:
        record_put_texts(buf, at);
        break;
    case FIELD_DEADLINE:
        put_deadline(buf, record);
        break;
    case FIELD_CAUSE:
        put_cause(buf, record);
        break;
    case FIELD_OBJECT:
        wire_put_object(buf, *(const struct bytes *)at);
        break;
    case FIELD_OBJECTS:
        assert_failed("precondition", "a kind that can be encoded", __FILE__, __LINE__);
    }
}

void
record_put_pairs(struct buf *buf, struct fields fields, const void *record)
{
    for (uint32_t i = 0; i < fields.count; i++) {
        const struct field *field = &fields.items[i];
        bool present = has_value(field, record);
        if (present || field->absent == FIELD_NIL) {
            wire_put_text(buf, bytes_make(field->key, field->key_size));
        }
        if (present) {
            put_field_value(buf, field, record);
        } else if (field->absent == FIELD_NIL) {
            wire_put_nil(buf);
        }
    }
}

uint32_t
record_count_pairs(struct fields fields, const void *record)
{
    uint32_t pairs = 0;
    for (uint32_t i = 0; i < fields.count; i++) {
        const struct field *field = &fields.items[i];
        pairs += field->absent != FIELD_OMITTED || has_value(field, record);
    }
    return pairs;
}

void
record_put(struct buf *buf, struct fields fields, const void *record)
{
    wire_put_map(buf, record_count_pairs(fields, record));
    record_put_pairs(buf, fields, record);
}

/* -- Decoding -- */

static bool
read_texts(struct wire_reader *reader, struct arena *arena, struct wire_texts *texts)
{
    uint32_t count = wire_read_array(reader);
    QO_PRE(arena != NULL);
    if (reader->failed || count > (size_t)(reader->end - reader->at)) {
        return false; /* Each string needs at least one byte. */
    }
    struct bytes *items = arena_alloc(arena, count * sizeof *items);
    for (uint32_t i = 0; i < count; i++) {
        items[i] = wire_read_text(reader);
    }
    *texts = (struct wire_texts){items, count};
    return !reader->failed;
}

/* Reads a map of attributes. Nodes send attributes only in their canonical format
 * (common/attributes.h). So the function returns false if the names are not in order, or if a value
 * has a type or encoding that this format does not allow. */
static bool
read_attributes(struct wire_reader *reader, struct bytes *map)
{
    const uint8_t *start = reader->at;
    uint32_t pairs = wire_read_map(reader);
    struct bytes last = BYTES_NONE;
    for (uint32_t i = 0; i < pairs && !reader->failed; i++) {
        struct bytes name = wire_read_text(reader), value;
        enum wire_kind kind;
        if (name.size == 0 || (i > 0 && bytes_compare(last, name) >= 0) ||
            !wire_peek(reader, &kind) || !wire_skip(reader, &value) || kind == WIRE_UNSIGNED ||
            kind == WIRE_BIN || kind == WIRE_EXTENSION || (kind == WIRE_FLOAT && value.size != 9)) {
            return false;
        }
        last = name;
    }
    *map = bytes_make(start, (size_t)(reader->at - start));
    return !reader->failed;
}

static bool
read_deadline(struct wire_reader *reader, struct wire_order *order)
{
    uint32_t pairs = wire_read_map(reader);
    for (uint32_t i = 0; i < pairs && !reader->failed; i++) {
        struct bytes key = wire_read_text(reader);
        if (bytes_equal(key, bytes_text("at"))) {
            order->deadline_at = wire_read_integer(reader);
        } else if (bytes_equal(key, bytes_text("event"))) {
            order->deadline_event = wire_read_text(reader);
        } else {
            (void)wire_skip(reader, NULL);
        }
    }
    return !reader->failed;
}

static bool
read_cause(struct wire_reader *reader, struct wire_event *event)
{
    uint32_t pairs = wire_read_map(reader);
    for (uint32_t i = 0; i < pairs && !reader->failed; i++) {
        struct bytes key = wire_read_text(reader);
        if (bytes_equal(key, bytes_text("id"))) {
            event->cause_id = wire_read_text(reader);
        } else if (bytes_equal(key, bytes_text("seq"))) {
            event->cause_seq = wire_read_natural(reader);
        } else {
            (void)wire_skip(reader, NULL);
        }
    }
    return !reader->failed;
}

static bool
read_objects(struct wire_reader *reader, struct wire_page *page)
{
    page->count = wire_read_array(reader);
    const uint8_t *start = reader->at;
    for (uint32_t i = 0; i < page->count && !reader->failed; i++) {
        (void)wire_skip(reader, NULL);
    }
    if (!reader->failed) {
        page->elements = bytes_make(start, (size_t)(reader->at - start));
    }
    return !reader->failed;
}

static bool
read_natural_32(struct wire_reader *reader, uint32_t *at)
{
    uint64_t value = wire_read_natural(reader);
    *at = (uint32_t)value;
    return !reader->failed && value <= UINT32_MAX;
}

/* Reads a value that is not nil. */
static bool
read_value(struct wire_reader *reader, const struct field *field, struct arena *arena, void *record)
{
    void *at = (uint8_t *)record + field->offset;
    if (field->has != 0) {
        *(bool *)((uint8_t *)record + field->has) = true;
    }
    switch (field->kind) {
    case FIELD_TEXT:
        *(struct bytes *)at = wire_read_text(reader);
        break;
    case FIELD_NATURAL:
        *(uint64_t *)at = wire_read_natural(reader);
        break;
    case FIELD_INTEGER:
        *(int64_t *)at = wire_read_integer(reader);
        break;
    case FIELD_NATURAL_32:
        return read_natural_32(reader, at);
    case FIELD_BOOLEAN:
        *(bool *)at = wire_read_boolean(reader);
        break;
    case FIELD_ATTRIBUTES:
        return read_attributes(reader, at);
    case FIELD_TEXTS:
        return read_texts(reader, arena, at);
    case FIELD_DEADLINE:
        return read_deadline(reader, record);
    case FIELD_CAUSE:
        return read_cause(reader, record);
    case FIELD_OBJECTS:
        return read_objects(reader, record);
    case FIELD_OBJECT:
        return wire_skip(reader, at);
    }
    return !reader->failed;
}

/* Returns the field of `key`, or NULL. The search begins at the index `likely`. That is the right
 * index if the sender writes the keys in the order of `fields`. */
static const struct field *
find_field(struct fields fields, struct bytes key, uint32_t likely)
{
    for (uint32_t i = 0; i < fields.count; i++) {
        uint32_t index = likely + i;
        const struct field *field =
            &fields.items[index < fields.count ? index : index - fields.count];
        if (field->key_size == key.size && memcmp(field->key, key.data, key.size) == 0) {
            return field;
        }
    }
    return NULL;
}

bool
record_read(struct wire_reader *reader, struct fields fields, struct arena *arena, void *record)
{
    QO_PRE(fields.count > 0);
    if (wire_read_nil(reader)) {
        return true;
    }
    uint32_t pairs = wire_read_map(reader);
    for (uint32_t i = 0; i < pairs && !reader->failed; i++) {
        struct bytes key = wire_read_text(reader);
        const struct field *field = key.data == NULL || reader->failed
                                        ? NULL
                                        : find_field(fields, key, i < fields.count ? i : 0);
        if (wire_read_nil(reader)) {
            continue;
        }
        bool valid =
            field == NULL ? wire_skip(reader, NULL) : read_value(reader, field, arena, record);
        if (!valid) {
            reader->failed = true;
        }
    }
    return !reader->failed;
}
