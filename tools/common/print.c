/* See tools/print.h. Thread: any. */
#include "tools/print.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/text.h"
#include "tools/times.h"
#include "wire/reader.h"

enum { DIGITS_MAX = 20 };

/* An open list or map. */
struct level {
    bool is_map, is_empty;
    uint32_t left;              /* Elements or pairs that have not been read. */
    const struct time_key *key; /* The key that has this list or map, or NULL if it has no times. */
};

struct printer {
    struct buf *out;
    struct wire_reader reader;
    struct print_options options;
    bool is_exact; /* No value has been replaced. */
    uint32_t depth;
    struct level levels[PRINT_DEPTH_MAX];
};

static inline void
print_raw(struct buf *out, const char *json)
{
    buf_append(out, json, strlen(json));
}

static void
print_integer(struct buf *out, int64_t value)
{
    char digits[DIGITS_MAX];
    size_t first = sizeof digits;
    uint64_t rest = value < 0 ? 0 - (uint64_t)value : (uint64_t)value;
    do {
        digits[--first] = (char)('0' + (rest % 10));
        rest /= 10;
    } while (rest > 0);
    if (value < 0) {
        digits[--first] = '-';
    }
    buf_append(out, digits + first, sizeof digits - first);
}

/* Spells the exponent as jansson does: 1e15 and 1e-5. */
static void
print_real(struct printer *printer, double value)
{
    struct buf *out = printer->out;
    char text[2 * DIGITS_MAX];
    int digits = DBL_DIG;
    do {
        (void)snprintf(text, sizeof text, "%.*g", digits++, value);
    } while (digits <= DBL_DECIMAL_DIG && strtod(text, NULL) != value);
    printer->is_exact &= digits == DBL_DIG + 1 || !printer->options.matches_json_print;
    size_t size = strcspn(text, "e");
    buf_append(out, text, size);
    if (text[size] == 'e') {
        buf_put_u8(out, 'e');
        print_integer(out, strtol(text + size + 1, NULL, 10));
    } else if (strchr(text, '.') == NULL) {
        print_raw(out, ".0");
    }
}

/* Writes the character at `*at`, and moves past it. */
static void
print_character(struct printer *printer, struct bytes text, size_t *at)
{
    static const char special[] = "\"\\\b\f\n\r\t", letters[] = "\"\\bfnrt";
    size_t begin = *at;
    bool is_hidden = false;
    uint32_t character = text_next(text, at, &is_hidden);
    const char *found = memchr(special, text.data[begin], sizeof special - 1);
    if (found != NULL) {
        buf_put_u8(printer->out, '\\');
        buf_put_u8(printer->out, (uint8_t)letters[found - special]);
    } else if (character == UINT32_MAX) {
        printer->is_exact = false;
        print_raw(printer->out, "\\ufffd");
    } else if (is_hidden && (character < 0x80 || !printer->options.escapes_only_ascii)) {
        printer->is_exact &= character >= ' ' || !printer->options.matches_json_print;
        text_put_json_escape(printer->out, character);
    } else {
        buf_append(printer->out, text.data + begin, *at - begin);
    }
}

static inline bool
is_plain(uint8_t byte)
{
    return byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\';
}

/* Ends a string whose character at `at` needs care. */
static void
print_rest(struct printer *printer, struct bytes text, size_t at)
{
    while (at < text.size) {
        if (is_plain(text.data[at])) {
            buf_put_u8(printer->out, text.data[at++]);
        } else {
            print_character(printer, text, &at);
        }
    }
    buf_put_u8(printer->out, '"');
}

static inline void
print_string(struct printer *printer, struct bytes text)
{
    uint8_t *to = buf_reserve(printer->out, text.size + 2);
    size_t at = 0;
    *to++ = '"';
    for (; at < text.size && is_plain(text.data[at]); at++) {
        to[at] = text.data[at];
    }
    to[at] = '"';
    printer->out->size += at + 2;
    if (at < text.size) {
        printer->out->size--;
        print_rest(printer, text, at);
    }
}

static void
print_time(struct printer *printer, int64_t us)
{
    if (printer->options.offsets != NULL) {
        uint32_t offset = (uint32_t)printer->out->size;
        buf_append(printer->options.offsets, &offset, sizeof offset);
        print_integer(printer->out, us);
    } else {
        char text[TIME_TEXT_SIZE];
        time_to_text(us, text);
        print_string(printer, bytes_text(text));
    }
}

/* Writes a scalar, or opens a list or a map. `key` is NULL if the value has no times. */
static void
print_value(struct printer *printer, const struct time_key *key)
{
    struct buf *out = printer->out;
    struct wire_token token = {.kind = WIRE_EXTENSION};
    const struct wire_reader before = printer->reader;
    (void)wire_next(&printer->reader, &token);
    bool is_map = token.kind == WIRE_MAP;
    if (token.kind == WIRE_STR || token.kind == WIRE_BIN) {
        print_string(printer, token.bytes);
    } else if (token.kind == WIRE_INTEGER && key != NULL && key->inside == NULL) {
        print_time(printer, token.integer);
    } else if (token.kind == WIRE_INTEGER) {
        print_integer(out, token.integer);
    } else if (token.kind == WIRE_NIL) {
        print_raw(out, "null");
    } else if (token.kind == WIRE_BOOLEAN) {
        print_raw(out, token.boolean ? "true" : "false");
    } else if ((is_map || token.kind == WIRE_ARRAY) && printer->depth < PRINT_DEPTH_MAX) {
        buf_put_u8(out, is_map ? '{' : '[');
        printer->levels[printer->depth++] =
            (struct level){.is_map = is_map, .is_empty = true, .left = token.count, .key = key};
    } else if (token.kind == WIRE_UNSIGNED) { /* Few parsers accept it as an integer. */
        print_real(printer, (double)token.natural);
    } else if (token.kind == WIRE_FLOAT && isfinite(token.number)) {
        print_real(printer, token.number);
    } else {
        printer->reader = before;
        (void)wire_skip(&printer->reader, NULL);
        printer->is_exact = false;
        print_raw(out, "null");
    }
}

static const struct time_key *
find_time_key(const struct time_key *keys, struct bytes name)
{
    while (keys != NULL && keys->name != NULL && !bytes_equal(name, bytes_text(keys->name))) {
        keys++;
    }
    return keys != NULL && keys->name != NULL ? keys : NULL;
}

/* Writes what precedes the next value of the innermost list or map. Sets `key_out` for
 * print_value(). Returns false if it has skipped the value. */
static bool
begin_element(struct printer *printer, struct level *level, const struct time_key **key_out)
{
    struct bytes name = level->is_map ? wire_read_text(&printer->reader) : BYTES_NONE;
    const char *omitted = printer->options.omitted;
    level->left--;
    if (level->is_map && name.data == NULL) {
        printer->reader.failed = true;
        return false;
    }
    if (omitted != NULL && printer->depth == 1 && bytes_equal(name, bytes_text(omitted))) {
        (void)wire_skip(&printer->reader, NULL);
        return false;
    }
    if (!level->is_empty) {
        buf_put_u8(printer->out, ',');
    }
    level->is_empty = false;
    *key_out = level->key;
    if (level->is_map) {
        print_string(printer, name);
        buf_put_u8(printer->out, ':');
        *key_out = level->key != NULL ? find_time_key(level->key->inside, name) : NULL;
    }
    return true;
}

bool
print_messagepack(struct buf *out, struct bytes object, struct print_options options)
{
    const struct time_key root = {"", options.times};
    const struct time_key *key = options.times != NULL ? &root : NULL;
    struct printer printer = {
        .out = out, .reader = wire_reader_of(object), .options = options, .is_exact = true};
    (void)buf_reserve(out, 2 * object.size); /* Usually enough. */
    bool has_value = true;
    while (has_value || printer.depth > 0) {
        if (has_value) {
            print_value(&printer, key);
        }
        has_value = false;
        struct level *level = printer.depth > 0 ? &printer.levels[printer.depth - 1] : NULL;
        if (level != NULL && level->left > 0 && !printer.reader.failed) {
            has_value = begin_element(&printer, level, &key);
        } else if (level != NULL) {
            buf_put_u8(out, level->is_map ? '}' : ']');
            printer.depth--;
        }
    }
    return printer.is_exact && wire_reader_done(&printer.reader);
}

char *
print_to_string(struct bytes object, struct print_options options)
{
    struct buf out = {0};
    (void)print_messagepack(&out, object, options);
    buf_put_u8(&out, '\0');
    return (char *)out.data;
}
