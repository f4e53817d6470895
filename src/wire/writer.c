/* See wire/writer.h. Thread: any, one at a time per buffer. */
#include "wire/writer.h"

#include <math.h>

#include "common/assert.h"
#include "common/attributes.h"

/* The library msgpack-c generates its packing functions from a template header. These macros make
 * the functions append to a struct buf. */
/* NOLINTBEGIN(readability-identifier-naming) */
#define msgpack_pack_inline_func(name) static inline void msgpack_pack##name
#define msgpack_pack_user struct buf *
#define msgpack_pack_append_buffer buf_append
/* NOLINTEND(readability-identifier-naming) */
#include <msgpack/pack_define.h>
#include <msgpack/timestamp.h>
/* The template needs both headers above. */
#include <msgpack/pack_template.h>

void
wire_put_nil(struct buf *buf)
{
    msgpack_pack_nil(buf);
}

void
wire_put_boolean(struct buf *buf, bool value)
{
    value ? msgpack_pack_true(buf) : msgpack_pack_false(buf);
}

void
wire_put_natural(struct buf *buf, uint64_t value)
{
    msgpack_pack_uint64(buf, value);
}

void
wire_put_integer(struct buf *buf, int64_t value)
{
    msgpack_pack_int64(buf, value);
}

void
wire_put_number(struct buf *buf, double value)
{
    QO_PRE(isfinite(value));
    msgpack_pack_double(buf, value == 0 ? 0 : value);
}

void
wire_put_text(struct buf *buf, struct bytes text)
{
    QO_PRE(text.size <= UINT32_MAX);
    if (text.data == NULL) {
        msgpack_pack_nil(buf);
        return;
    }
    if (text.size < 32) { /* fixstr, like all keys: one check of the capacity is enough. */
        uint8_t *at = buf_reserve(buf, 1 + text.size);
        at[0] = (uint8_t)(0xa0 | text.size);
        memcpy(at + 1, text.data, text.size);
        buf->size += 1 + text.size;
        return;
    }
    msgpack_pack_str(buf, text.size);
    msgpack_pack_str_body(buf, text.data, text.size);
}

void
wire_put_binary(struct buf *buf, struct bytes binary)
{
    QO_PRE(binary.size <= UINT32_MAX);
    if (binary.data == NULL) {
        msgpack_pack_nil(buf);
        return;
    }
    msgpack_pack_bin(buf, binary.size);
    msgpack_pack_bin_body(buf, binary.data, binary.size);
}

void
wire_put_binary_head(struct buf *buf, size_t size)
{
    QO_PRE(size <= UINT32_MAX);
    msgpack_pack_bin(buf, size);
}

void
wire_put_array(struct buf *buf, uint32_t count)
{
    msgpack_pack_array(buf, count);
}

void
wire_put_map(struct buf *buf, uint32_t pairs)
{
    msgpack_pack_map(buf, pairs);
}

void
wire_put_attributes(struct buf *buf, struct bytes list)
{
    struct attributes_iterator iterator = attributes_begin(list);
    struct attribute attribute;
    wire_put_map(buf, iterator.left);
    while (attributes_next(&iterator, &attribute)) {
        wire_put_text(buf, attribute.name);
        wire_put_object(buf, attribute.value);
    }
}

enum { OPEN_SIZE = 3 }; /* The largest header of an array of up to 65,535 elements. */

size_t
wire_open_array(struct buf *buf)
{
    (void)buf_reserve(buf, OPEN_SIZE);
    buf->size += OPEN_SIZE;
    return buf->size;
}

void
wire_close_array(struct buf *buf, size_t opened, uint32_t count)
{
    QO_PRE(opened >= OPEN_SIZE && opened <= buf->size && count <= UINT16_MAX);
    size_t elements_size = buf->size - opened;
    buf->size = opened - OPEN_SIZE;
    wire_put_array(buf, count);
    if (buf->size < opened) {
        memmove(buf->data + buf->size, buf->data + opened, elements_size);
    }
    buf->size += elements_size;
}
