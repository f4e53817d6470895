/* utf8: decodes UTF-8 (RFC 3629). Thread: any; pure. */
#ifndef COMMON_UTF8_H
#define COMMON_UTF8_H

#include "common/bytes.h"

/* Decodes the character at `at`, which must be inside `text`. Returns its size, or 0 if the bytes
 * are cut off, overlong, a surrogate, or above U+10FFFF. */
static inline size_t
utf8_decode(struct bytes text, size_t at, uint32_t *character_out)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000}; /* For each size. */
    uint8_t head = text.data[at];
    size_t size = head < 0x80 ? 1 : head < 0xc0 ? 0 : head < 0xe0 ? 2 : head < 0xf0 ? 3 : 4;
    uint32_t character = size == 1 ? head : head & (0x7fu >> size);
    bool valid = head < 0xf8 && size <= text.size - at;
    for (size_t i = 1; valid && i < size; i++) {
        valid = (text.data[at + i] & 0xc0) == 0x80;
        character = character << 6 | (text.data[at + i] & 0x3fu);
    }
    *character_out = character;
    bool is_scalar = character <= 0x10ffff && (character & 0xfffff800) != 0xd800;
    return valid && character >= least[size] && is_scalar ? size : 0;
}

#endif
