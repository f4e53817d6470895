/*
 * writer: appends MessagePack to a buffer, always in the shortest form.
 *
 * After the head of an array or a map the caller must write all its elements. The writer does not
 * check their number.
 *
 * Thread: any, one at a time per buffer.
 */
#ifndef WIRE_WRITER_H
#define WIRE_WRITER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

void wire_put_nil(struct buf *buf);
void wire_put_boolean(struct buf *buf, bool value);
void wire_put_natural(struct buf *buf, uint64_t value);
void wire_put_integer(struct buf *buf, int64_t value);
/* Appends a float, always as binary64. -0 becomes 0. `value` must be finite. */
void wire_put_number(struct buf *buf, double value);
/* Appends a str of less than 2^32 bytes; BYTES_NONE becomes nil. */
void wire_put_text(struct buf *buf, struct bytes text);
/* Appends a bin of less than 2^32 bytes; BYTES_NONE becomes nil. */
void wire_put_binary(struct buf *buf, struct bytes binary);
/* Appends the head of a bin, whose `size` bytes the caller appends. */
void wire_put_binary_head(struct buf *buf, size_t size);
void wire_put_array(struct buf *buf, uint32_t count);
void wire_put_map(struct buf *buf, uint32_t pairs);

/* `object` must be one whole object in MessagePack. */
static inline void
wire_put_object(struct buf *buf, struct bytes object)
{
    buf_append(buf, object.data, object.size);
}

/* Appends a string literal as a str: wire_put_key(buf, "applied_seq"). The macro has a name in
 * lower case because it is used like the functions. */
/* NOLINTNEXTLINE(readability-identifier-naming) */
#define wire_put_key(buf, literal)                                                                 \
    wire_put_text((buf), (struct bytes){(const uint8_t *)("" literal), sizeof(literal) - 1})

/* Appends a list of attributes, in the format of common/attributes.h, as a map. BYTES_NONE gives an
 * empty map. */
void wire_put_attributes(struct buf *buf, struct bytes list);

/* These two functions write an array whose length is not known in advance. The caller opens it,
 * writes the elements and closes it with their number, up to 65,535. Closing may move the elements
 * by two bytes, so pointers to them become invalid. */
size_t wire_open_array(struct buf *buf);
void wire_close_array(struct buf *buf, size_t opened, uint32_t count);

#endif
