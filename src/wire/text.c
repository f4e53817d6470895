/* See text.h, and the functions for strings in wire/reader.h. Thread: any; pure. */
#include "text.h"

#include <stdio.h>

#include "common/assert.h"
#include "common/limits.h"
#include "common/utf8.h"
#include "wire/reader.h"

#define EACH_BYTE(byte) (UINT64_C(0x0101010101010101) * (byte))

/* Reports whether all eight bytes are ASCII without control characters, which is the usual case. */
static inline bool
is_plain_word(const uint8_t *at)
{
    uint64_t word;
    memcpy(&word, at, sizeof word);
    /* A byte that is not ASCII has its high bit set. For an ASCII byte x, x - 0x20 has the high bit
     * set only if x is a control character. The subtraction can borrow from the next byte, but only
     * at a control character, and then the result is false anyway. */
    return ((word | (word - EACH_BYTE(0x20))) & EACH_BYTE(0x80)) == 0;
}

/* Returns the first character that is invalid or not allowed, or NULL. */
static const uint8_t *
find_invalid(struct bytes text, uint32_t allowed)
{
    const uint8_t *at = text.data, *end = at + text.size;
    while (at < end) {
        if (end - at >= 8 && is_plain_word(at)) {
            at += 8;
            continue;
        }
        uint32_t character;
        size_t size = *at < 0x80 ? 1 : utf8_decode(text, (size_t)(at - text.data), &character);
        if (size == 0 || (*at < 0x20 && (allowed >> *at & 1) == 0)) {
            return at;
        }
        at += size;
    }
    return NULL;
}

bool
text_is_valid(struct bytes text, uint32_t allowed)
{
    return text.size == 0 || find_invalid(text, allowed) == NULL;
}

void
text_fault(struct bytes text, uint32_t allowed, const char *where,
           char predicate_out[TEXT_PREDICATE_SIZE])
{
    const uint8_t *at = find_invalid(text, allowed);
    char code[sizeof "U+0000"];
    QO_PRE(at != NULL);
    (void)snprintf(code, sizeof code, "U+%04X", *at);
    const char *content = *at == '\n'   ? "a newline"
                          : *at == '\t' ? "a tab"
                          : *at < 0x20  ? code
                                        : "bytes that are not UTF-8";
    (void)snprintf(predicate_out, TEXT_PREDICATE_SIZE, "must not contain %s%s", content, where);
}

bool
wire_is_text(struct bytes text)
{
    return text_is_valid(text, TEXT_ONE_LINE);
}

bool
wire_is_name(struct bytes text)
{
    /* A bitmap of the allowed characters: letters, digits, `-`, `.`, `:` and `_`. Bit c % 32 of
     * word c / 32 is set if c is allowed. */
    static const uint32_t allowed[8] = {0, 0x07ff6000, 0x87fffffe, 0x07fffffe, 0, 0, 0, 0};
    if (text.size == 0 || text.size > QO_NAME_MAX) {
        return false;
    }
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if ((allowed[c >> 5] >> (c & 31) & 1) == 0) {
            return false;
        }
    }
    return true;
}

struct bytes
wire_cut_text(struct bytes text, size_t size_max)
{
    if (text.size <= size_max) {
        return text;
    }
    size_t size = size_max;
    /* If the cut is inside a character, moves it back to the start of that character. A character
     * has at most four bytes, so three steps are enough. */
    for (int back = 0; back < 3 && size > 0 && (text.data[size] & 0xc0) == 0x80; back++) {
        size--;
    }
    return bytes_make(text.data, size);
}
