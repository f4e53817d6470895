/* See footprint.h. Thread: any. */
#include "footprint.h"

#include <stdbool.h>

/* The allocations of jansson 2.14, with malloc's overhead. footprint_test.c compares them with the
 * installed library. */
enum {
    PARSER_BYTES = 256,
    OBJECT_BYTES = 224,
    ARRAY_BYTES = 128,
    STRING_BYTES = 80, /* Or a key. */
    NUMBER_BYTES = 32,
    /* Tables double when they are full, and the old one exists during the copy. */
    ELEMENT_BYTES = 28,
    MEMBER_BYTES = 48,
    /* A string is in the tree, in the lexer's or the encoder's growing buffer, and in the call. */
    COPIES = 6,
};

size_t
footprint_of_string(size_t size)
{
    return STRING_BYTES + (size * COPIES);
}

/* Returns the index of the quote that ends the string at `begin`, or an index beyond the text. */
static size_t
find_string_end(struct bytes text, size_t begin)
{
    size_t at = begin + 1;
    while (at < text.size && text.data[at] != '"') {
        at += text.data[at] == '\\' ? 2 : 1;
    }
    return at;
}

size_t
footprint_of_json(struct bytes text)
{
    static const uint8_t punctuation[UINT8_MAX + 1] = {
        ['{'] = OBJECT_BYTES, ['['] = ARRAY_BYTES, [','] = ELEMENT_BYTES, [':'] = MEMBER_BYTES};
    size_t total = PARSER_BYTES;
    bool in_scalar = false;
    for (size_t at = 0; at < text.size; at++) {
        uint8_t byte = text.data[at];
        if (byte == '"') {
            size_t end = find_string_end(text, at);
            total += footprint_of_string(end - at - 1);
            at = end;
        } else if (punctuation[byte] != 0) {
            total += punctuation[byte];
            in_scalar = false;
        } else if (byte > ' ' && byte != '}' && byte != ']') {
            total += in_scalar ? COPIES : NUMBER_BYTES + COPIES;
            in_scalar = true;
        }
    }
    return total;
}
