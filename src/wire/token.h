/* token: reads one MessagePack token with msgpack-c. A token is a scalar, or the head of an array
 * or map. Private to wire. Thread: any; pure. */
#ifndef WIRE_TOKEN_H
#define WIRE_TOKEN_H

#include "wire/reader.h"

enum token_end {
    TOKEN_WHOLE,
    TOKEN_CUT_OFF, /* The bytes end inside the token. */
    TOKEN_WRONG,   /* Not MessagePack. */
};

/* Reads the first token of `bytes`, which may be empty. `size_out` gets the size of the token,
 * without the elements of an array or map. If the token is cut off, `size_out` gets a lower bound
 * of its size. The bound is exact once `bytes` contains the token's length field, and is 0 if
 * `bytes` is empty. `token_out` is written on TOKEN_WHOLE only. */
enum token_end token_parse(struct bytes bytes, struct wire_token *token_out, uint64_t *size_out);

/* Returns the same as token_parse(). Most tokens have their value or length in the first byte, and
 * are decoded here, because setting up the library's parser costs several times as much. */
static inline enum token_end
token_read(struct bytes bytes, struct wire_token *token_out, uint64_t *size_out)
{
    if (bytes.size == 0) {
        return token_parse(bytes, token_out, size_out);
    }
    uint8_t first = bytes.data[0];
    size_t size = 1;
    if ((first & 0xe0) == 0xa0 && (first & 0x1fu) < bytes.size) { /* fixstr */
        token_out->kind = WIRE_STR;
        token_out->bytes = bytes_make(bytes.data + 1, first & 0x1fu);
        size += first & 0x1fu;
    } else if (first < 0x80) { /* positive fixint */
        token_out->kind = WIRE_INTEGER;
        token_out->integer = first;
    } else if (first < 0xa0) { /* fixmap, fixarray */
        token_out->kind = first < 0x90 ? WIRE_MAP : WIRE_ARRAY;
        token_out->count = first & 0x0fu;
    } else if (first == 0xc0) {
        token_out->kind = WIRE_NIL;
    } else if (first == 0xc2 || first == 0xc3) {
        token_out->kind = WIRE_BOOLEAN;
        token_out->boolean = first == 0xc3;
    } else {
        return token_parse(bytes, token_out, size_out);
    }
    *size_out = size;
    return TOKEN_WHOLE;
}

/* Returns the number of objects that follow the token: the elements of an array, or the keys and
 * values of a map. */
static inline uint64_t
token_children(const struct wire_token *token)
{
    return token->kind == WIRE_ARRAY ? token->count
           : token->kind == WIRE_MAP ? (uint64_t)2 * token->count
                                     : 0;
}

#endif
