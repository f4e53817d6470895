/* varint: numbers with 7 bits in each byte, the lowest bits first. Bit 7 is set in all bytes but
 * the last. A signed number has its sign in the lowest bit. Thread: any; pure.
 */
#ifndef STORE_VARINT_H
#define STORE_VARINT_H

#include "common/bytes.h"

enum { VARINT_MAX = 10 };

/* Both functions need room for VARINT_MAX bytes, and return the position after the number. */
static inline uint8_t *
varint_put(uint8_t *at, uint64_t value)
{
    for (; value >= 0x80; value >>= 7) {
        *at++ = (uint8_t)(value | 0x80);
    }
    *at++ = (uint8_t)value;
    return at;
}

static inline uint8_t *
varint_put_signed(uint8_t *at, int64_t value)
{
    return varint_put(at, value < 0 ? ~((uint64_t)value << 1) : (uint64_t)value << 1);
}

static inline uint64_t
varint_read(struct cursor *cursor)
{
    uint64_t value = 0;
    for (uint32_t shift = 0; shift < 64; shift += 7) {
        uint8_t byte = cursor_u8(cursor);
        value |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            return value;
        }
    }
    cursor->failed = true;
    return 0;
}

static inline int64_t
varint_read_signed(struct cursor *cursor)
{
    uint64_t value = varint_read(cursor);
    return (int64_t)((value & 1) != 0 ? ~(value >> 1) : value >> 1);
}

#endif
