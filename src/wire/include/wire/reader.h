/*
 * reader: reads MessagePack from a complete slice of bytes, token by token.
 *
 * A token is a scalar, or the head of an array or map. The tokens of the elements follow that head.
 * There are no limits except the end of the bytes. A read that fails sets `failed`; all later reads
 * fail too and return zero, so a decoder needs only one check at its end.
 *
 * Thread: any, one at a time per reader. Memory: none; strings point into the bytes.
 */
#ifndef WIRE_READER_H
#define WIRE_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

enum wire_kind {
    WIRE_NIL,
    WIRE_BOOLEAN,
    WIRE_INTEGER,  /* Any integer up to 2^63-1. */
    WIRE_UNSIGNED, /* An integer from 2^63 to 2^64-1. */
    WIRE_FLOAT,    /* binary32 or binary64, also NaN and infinities. */
    WIRE_STR,
    WIRE_BIN,
    WIRE_ARRAY,
    WIRE_MAP,
    WIRE_EXTENSION, /* Its data is not returned, as the protocol has no extension types. */
};

struct wire_token {
    enum wire_kind kind;
    union {
        bool boolean;
        int64_t integer;    /* WIRE_INTEGER */
        uint64_t natural;   /* WIRE_UNSIGNED */
        double number;      /* WIRE_FLOAT */
        struct bytes bytes; /* WIRE_STR, WIRE_BIN */
        uint32_t count;     /* WIRE_ARRAY: elements. WIRE_MAP: pairs. */
    };
};

struct wire_reader {
    const uint8_t *at, *end;
    bool failed;
};

static inline struct wire_reader
wire_reader_of(struct bytes bytes)
{
    return (struct wire_reader){bytes.data, bytes.data == NULL ? NULL : bytes.data + bytes.size,
                                bytes.data == NULL};
}

/* Reads the next token. Returns false at the end of the bytes, or if they end inside the token or
 * are not MessagePack. */
bool wire_next(struct wire_reader *reader, struct wire_token *token_out);

/* Skips one object with all its elements. `object_out` gets its bytes and may be NULL. Returns
 * false like wire_next(). */
bool wire_skip(struct wire_reader *reader, struct bytes *object_out);

/* Gets the kind of the next object without reading it. Returns false like wire_next(). */
bool wire_peek(const struct wire_reader *reader, enum wire_kind *kind_out);

/* Each of these functions reads one object. An object of another kind sets `failed`. A string may
 * be str or bin. For nil, the result is BYTES_NONE, 0 or false. */
struct bytes wire_read_text(struct wire_reader *reader);
int64_t wire_read_integer(struct wire_reader *reader);
uint64_t wire_read_natural(struct wire_reader *reader);
bool wire_read_boolean(struct wire_reader *reader);
uint32_t wire_read_array(struct wire_reader *reader); /* The number of elements. */
uint32_t wire_read_map(struct wire_reader *reader);   /* The number of pairs. */
/* Skips the next object if it is nil. Returns false if it is not. */
bool wire_read_nil(struct wire_reader *reader);

/* Reports whether all bytes were read without an error. */
static inline bool
wire_reader_done(const struct wire_reader *reader)
{
    return !reader->failed && reader->at == reader->end;
}

/* Reports whether `text` is a string of the protocol: UTF-8 (no overlong forms, no surrogates, at
 * most U+10FFFF) without U+0000 to U+001F. */
bool wire_is_text(struct bytes text);
/* Reports whether `text` is a name: 1 to QO_NAME_MAX bytes of [A-Za-z0-9_.:-]. */
bool wire_is_name(struct bytes text);
/* Returns the longest prefix of at most `size_max` bytes that ends with a whole character. */
struct bytes wire_cut_text(struct bytes text, size_t size_max);

#endif
