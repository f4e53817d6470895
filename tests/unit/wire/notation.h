/*
 * notation: a notation of messages for tables of tests.
 *
 *   [0, 7, 'order.get', [{'id': 'a'}]]    arrays, maps, strings, integers
 *   1.5 nan inf -inf nil true false       a float has a point
 *   b'raw'                                bin
 *   xc7010500                             one object in hex
 *   'a'#300                               a string of 300 letters a
 *   'x'*3                                 in an array or a map: this element or pair three times
 *   deep17                                17 arrays inside one another
 *
 * The head of an array or a map, its format and count, is written in the longest form, which a
 * decoder must also accept. notation_put_shortest() writes the shortest form.
 */
#ifndef WIRE_NOTATION_H
#define WIRE_NOTATION_H

#include "support/test.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/bytes.h"
#include "wire/reader.h"
#include "wire/writer.h"

enum { NOTATION_DEPTH_MAX = 32 };

struct notation_frame {
    size_t head;  /* Offset at which the number of elements is written. */
    size_t start; /* Offset of the last element or key. */
    uint32_t count, objects;
    bool map;
};

static inline void
notation_raw(struct buf *out, const char **at)
{
    for (; strspn(*at, "0123456789abcdef") >= 2; *at += 2) {
        char digits[3] = {(*at)[0], (*at)[1]};
        buf_put_u8(out, (uint8_t)strtoul(digits, NULL, 16));
    }
}

static inline void
notation_text(struct buf *out, const char **at, bool binary)
{
    struct buf text = {0};
    const char *end = strchr(*at, '\'');
    buf_append(&text, *at, (size_t)(end - *at));
    *at = end + 1;
    if (**at == '#') {
        char *after;
        unsigned long size = strtoul(*at + 1, &after, 10);
        uint8_t letter = text.data[0];
        buf_clear(&text);
        memset(buf_reserve(&text, size + 1), letter, size);
        text.size = size;
        *at = after;
    }
    (void)buf_reserve(&text, 1);
    if (binary) {
        wire_put_binary(out, buf_bytes(&text));
    } else {
        wire_put_text(out, buf_bytes(&text));
    }
    buf_free(&text);
}

static inline void
notation_float(struct buf *out, double value)
{
    uint64_t bits;
    memcpy(&bits, &value, sizeof bits);
    buf_put_u8(out, 0xcb);
    put_be64(buf_reserve(out, 8), bits);
    out->size += 8;
}

static inline void
notation_number(struct buf *out, const char **at)
{
    char *after;
    size_t digits = strspn(*at, "+-0123456789");
    if ((*at)[digits] == '.' || (*at)[digits] == 'e') {
        notation_float(out, strtod(*at, &after));
    } else if (**at == '-') {
        wire_put_integer(out, strtoll(*at, &after, 10));
    } else {
        wire_put_natural(out, strtoull(*at, &after, 10));
    }
    *at = after;
}

static inline bool
notation_word(const char **at, const char *word)
{
    bool is = strncmp(*at, word, strlen(word)) == 0;
    *at += is ? strlen(word) : 0;
    return is;
}

static inline void
notation_scalar(struct buf *out, const char **at)
{
    if (notation_word(at, "'")) {
        notation_text(out, at, false);
    } else if (notation_word(at, "b'")) {
        notation_text(out, at, true);
    } else if (notation_word(at, "x")) {
        notation_raw(out, at);
    } else if (notation_word(at, "nil")) {
        wire_put_nil(out);
    } else if (notation_word(at, "nan")) {
        notation_float(out, (double)NAN);
    } else if (notation_word(at, "inf")) {
        notation_float(out, (double)INFINITY);
    } else if (notation_word(at, "-inf")) {
        notation_float(out, -(double)INFINITY);
    } else if (notation_word(at, "true")) {
        wire_put_boolean(out, true);
    } else if (notation_word(at, "false")) {
        wire_put_boolean(out, false);
    } else if (notation_word(at, "deep")) {
        char *after;
        for (unsigned long levels = strtoul(*at, &after, 10); levels > 0; levels--) {
            buf_put_u8(out, levels == 1 ? 0x90 : 0x91);
        }
        *at = after;
    } else if (strchr("+-0123456789", **at) != NULL && **at != '\0') {
        notation_number(out, at);
    } else {
        fail_msg("notation: what is `%.20s`?", *at);
    }
}

/* Repeats an element or a pair that is followed by `*n`. */
static inline void
notation_repeat(struct buf *out, const char **at, struct notation_frame *frame)
{
    char *after;
    size_t size = out->size - frame->start;
    for (unsigned long n = strtoul(*at + 1, &after, 10); n > 1; n--) {
        (void)buf_reserve(out, size);
        buf_append(out, out->data + frame->start, size);
        frame->count++;
    }
    *at = after;
}

/* Appends the message that `text` describes. */
static inline void
notation_put(struct buf *out, const char *text)
{
    struct notation_frame frames[NOTATION_DEPTH_MAX];
    uint32_t depth = 0;
    for (const char *at = text; *at != '\0';) {
        struct notation_frame *frame = depth == 0 ? NULL : &frames[depth - 1];
        if (strchr(" ,:\n", *at) != NULL) {
            at++;
        } else if (*at == ']' || *at == '}') {
            put_be32(out->data + frame->head, frame->count);
            depth--;
            at++;
        } else if (*at == '*') {
            notation_repeat(out, &at, frame);
        } else {
            if (frame != NULL && (!frame->map || frame->objects % 2 == 0)) {
                frame->start = out->size;
                frame->count++;
            }
            if (frame != NULL) {
                frame->objects++;
            }
            if (*at == '[' || *at == '{') {
                assert_true(depth < NOTATION_DEPTH_MAX);
                buf_put_u8(out, *at == '[' ? 0xdd : 0xdf);
                frames[depth++] = (struct notation_frame){.head = out->size, .map = *at == '{'};
                (void)buf_reserve(out, 4);
                out->size += 4;
                at++;
            } else {
                notation_scalar(out, &at);
            }
        }
    }
    assert_int_equal(depth, 0);
}

/* Checks that `got` is the string `want`, or BYTES_NONE if `want` is NULL. */
static inline void
is_text(struct bytes got, const char *want)
{
    if (got.data == NULL ? want != NULL : want == NULL || !bytes_equal(got, bytes_text(want))) {
        fail_msg("got `%.*s`, want `%s`", BYTES_FORMAT(got), want == NULL ? "nothing" : want);
    }
}

/* Copies one token with the shortest head; floats and extensions are unchanged. */
static inline void
copy_token(struct wire_reader *reader, struct buf *out)
{
    const uint8_t *start = reader->at;
    struct wire_token token;
    assert_true(wire_next(reader, &token));
    switch (token.kind) {
    case WIRE_NIL:
        wire_put_nil(out);
        break;
    case WIRE_BOOLEAN:
        wire_put_boolean(out, token.boolean);
        break;
    case WIRE_INTEGER:
        wire_put_integer(out, token.integer);
        break;
    case WIRE_UNSIGNED:
        assert_true(token.natural > INT64_MAX);
        wire_put_natural(out, token.natural);
        break;
    case WIRE_STR:
        wire_put_text(out, token.bytes);
        break;
    case WIRE_BIN:
        wire_put_binary(out, token.bytes);
        break;
    case WIRE_ARRAY:
        wire_put_array(out, token.count);
        break;
    case WIRE_MAP:
        wire_put_map(out, token.count);
        break;
    case WIRE_FLOAT:
    case WIRE_EXTENSION:
        buf_append(out, start, (size_t)(reader->at - start));
        break;
    }
}

/* As notation_put(), but with the shortest heads. */
static inline void
notation_put_shortest(struct buf *out, const char *text)
{
    struct buf longest = {0};
    notation_put(&longest, text);
    struct wire_reader reader = wire_reader_of(buf_bytes(&longest));
    while (reader.at < reader.end) {
        copy_token(&reader, out);
    }
    buf_free(&longest);
}

/* Checks that `got` is the object that `want` describes, in the shortest form, byte for byte. */
static inline void
is_object(const struct buf *got, const char *want)
{
    struct buf expected = {0};
    notation_put_shortest(&expected, want);
    if (!bytes_equal(buf_bytes(got), buf_bytes(&expected))) {
        fail_msg("not %s", want);
    }
    buf_free(&expected);
}

#endif
