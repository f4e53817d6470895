/* generate: random strings and JSON values, for the tests of the gateway's parsers. */
#ifndef UNIT_GATE_GENERATE_H
#define UNIT_GATE_GENERATE_H

#include <jansson.h>
#include <math.h>

#include "common/bytes.h"
#include "support/seed.h"
#include "tools/json.h"

#define PICK(prng, array) ((array)[seed_below(prng, sizeof(array) / sizeof((array)[0]))])

/* Replaces `out` with up to `pieces_max` pieces of valid UTF-8, and returns it as a string. */
static inline const char *
generate_text(uint64_t *prng, uint32_t pieces_max, struct buf *out)
{
    static const char *const pieces[] = {
        "a",
        "Z",
        "7",
        "1e",
        ".",
        " ",
        "%",
        "%41",
        "+",
        "&",
        "=",
        ",",
        ";",
        "/",
        "#",
        "\"",
        "\\",
        "\r\n",
        "\x01",
        "\x7f",
        "\xc3\xa9",
        "\xe2\x80\x8b",
        "\xf0\x9f\x98\x80",
        "\xf3\xa0\x80\x81",
    };
    buf_clear(out);
    for (uint64_t left = seed_below(prng, pieces_max + 1); left > 0; left--) {
        const char *piece = PICK(prng, pieces);
        buf_append(out, piece, strlen(piece));
    }
    buf_put_u8(out, 0);
    return (const char *)out->data;
}

static inline json_t *
generate_scalar(uint64_t *prng)
{
    uint64_t bits = seed_next(prng);
    double number = 0;
    struct buf text = {0};
    json_t *string = NULL;
    switch (seed_below(prng, 8)) {
    case 0:
        return bits % 3 == 0 ? json_null() : json_boolean(bits % 3 == 1);
    case 1:
        memcpy(&number, &bits, sizeof number);
        return json_real(isfinite(number) ? number : 0.1);
    case 2:
    case 3:
    case 4:
        return json_integer((json_int_t)bits / ((json_int_t)1 << seed_below(prng, 63)));
    default:
        string = json_string(generate_text(prng, 3, &text));
        buf_free(&text);
        return string;
    }
}

/* Returns a value with exactly `depth` levels of lists and objects. */
static inline json_t *
generate_json(uint64_t *prng, uint32_t depth)
{
    struct buf key = {0};
    json_t *value = generate_scalar(prng);
    for (uint32_t level = 0; level < depth; level++) {
        json_t *outer = seed_below(prng, 2) == 0 ? json_array() : json_object();
        for (uint64_t left = 1 + seed_below(prng, 3); left > 0; left--) {
            json_t *item = left == 1 ? value : generate_scalar(prng);
            if (json_is_array(outer)) {
                (void)json_array_insert_new(outer, seed_below(prng, json_array_size(outer) + 1),
                                            item);
            } else {
                json_set(outer, generate_text(prng, 2, &key), item);
            }
        }
        value = outer;
    }
    buf_free(&key);
    return value;
}

/* Replaces `out` with a copy of `text` in which one byte is replaced, inserted or removed. New
 * bytes are from `alphabet`. Returns the copy, whose NUL is not counted in `out->size`. */
static inline const char *
generate_damage(uint64_t *prng, struct bytes text, const char *alphabet, struct buf *out)
{
    size_t at = seed_below(prng, text.size + 1);
    size_t removed = at < text.size ? seed_below(prng, 2) : 0;
    buf_clear(out);
    buf_append(out, text.data, at);
    if (removed == 0 || seed_below(prng, 2) == 0) {
        buf_put_u8(out, (uint8_t)alphabet[seed_below(prng, strlen(alphabet))]);
    }
    buf_append(out, text.data + at + removed, text.size - at - removed);
    buf_put_u8(out, 0);
    out->size--;
    return (const char *)out->data;
}

#endif
