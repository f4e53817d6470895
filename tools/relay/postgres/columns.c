/* See columns.h. Thread: any. */
#include "postgres/columns.h"

#include <string.h>

#include "common/assert.h"
#include "tools/print.h"

/* -- Arrays ---------------------------------------------------------------------------------- */

/* The OIDs of built-in types, which never change. */
enum type { BOOLEAN = 16, BIGINT = 20, TEXT = 25, TIMESTAMPTZ = 1184, JSONB = 3802 };
enum { LENGTH_OFFSET = 12, JSONB_VERSION = 1 };

#define NULL_SIZE UINT32_MAX
#define YEAR_2000_US INT64_C(946684800000000) /* PostgreSQL counts from this time. */

static void
append_be32(struct buf *array, uint32_t value)
{
    put_be32(buf_reserve(array, sizeof value), value);
    array->size += sizeof value;
}

/* Returns the array to which the caller appends the `size` bytes of the value. */
static struct buf *
begin_value(struct columns *columns, enum type type, size_t size)
{
    QO_PRE(columns->next < COLUMNS_MAX);
    struct buf *array = &columns->arrays[columns->next++];
    if (columns->rows == 0) {
        /* Dimensions, whether there are nulls, the type, the length, and the first index. */
        const uint32_t header[] = {1, 1, type, 0, 1};
        for (size_t i = 0; i < sizeof header / sizeof header[0]; i++) {
            append_be32(array, header[i]);
        }
    }
    append_be32(array, (uint32_t)size);
    return array;
}

static void
add_be64(struct columns *columns, enum type type, uint64_t value)
{
    uint8_t bytes[sizeof value];
    put_be64(bytes, value);
    buf_append(begin_value(columns, type, sizeof bytes), bytes, sizeof bytes);
}

void
columns_text(struct columns *columns, const char *text)
{
    if (text == NULL) {
        (void)begin_value(columns, TEXT, NULL_SIZE);
    } else {
        buf_append(begin_value(columns, TEXT, strlen(text)), text, strlen(text));
    }
}

void
columns_bigint(struct columns *columns, uint64_t value)
{
    add_be64(columns, BIGINT, value);
}

void
columns_boolean(struct columns *columns, bool value)
{
    buf_put_u8(begin_value(columns, BOOLEAN, 1), value);
}

void
columns_time(struct columns *columns, int64_t us)
{
    if (us == 0) {
        (void)begin_value(columns, TIMESTAMPTZ, NULL_SIZE);
    } else {
        add_be64(columns, TIMESTAMPTZ, (uint64_t)(us - YEAR_2000_US));
    }
}

void
columns_jsonb(struct columns *columns, struct bytes json)
{
    struct buf *array = begin_value(columns, JSONB, json.size == 0 ? NULL_SIZE : json.size + 1);
    if (json.size > 0) {
        buf_put_u8(array, JSONB_VERSION);
        buf_append(array, json.data, json.size);
    }
}

void
columns_end_row(struct columns *columns)
{
    QO_PRE(columns->rows == 0 || columns->next == columns->count);
    columns->count = columns->next;
    columns->next = 0;
    columns->rows++;
}

struct bytes
columns_array(struct columns *columns, uint32_t column)
{
    QO_PRE(column < columns->count);
    put_be32(columns->arrays[column].data + LENGTH_OFFSET, columns->rows);
    return buf_bytes(&columns->arrays[column]);
}

void
columns_free(struct columns *columns)
{
    for (uint32_t i = 0; i < COLUMNS_MAX; i++) {
        buf_free(&columns->arrays[i]);
    }
}

/* -- JSON ------------------------------------------------------------------------------------ */

/* Nodes accept no value that jsonb rejects: no NUL, invalid UTF-8, NaN or infinity. */

void
jsonb_append_value(struct buf *out, const struct qo_value *value)
{
    (void)print_messagepack(out, bytes_make(value->raw, value->raw_size),
                            (struct print_options){.escapes_only_ascii = true});
}

void
jsonb_append_member(struct buf *out, const struct qo_attribute *attribute)
{
    if (out->data[out->size - 1] != '{') {
        buf_put_u8(out, ',');
    }
    buf_put_u8(out, '"'); /* A name has no character that needs an escape. */
    buf_append(out, attribute->name, strlen(attribute->name));
    buf_append(out, "\":", 2);
    jsonb_append_value(out, &attribute->value);
}
