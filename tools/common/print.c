/* See tools/print.h. Also implements json_print() of tools/json.h. Thread: any. */
#include "tools/print.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "tools/json.h"
#include "tools/text.h"
#include "tools/times.h"
#include "wire/reader.h"

enum { DIGITS_MAX = 20 };

struct printer {
    struct buf *out;
    struct wire_reader reader;
    struct print_options options;
    bool is_exact;   /* No value has been replaced or rounded. */
    int real_digits; /* The precision of all reals, or 0 to give each as many digits as it needs. */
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
    int digits = printer->real_digits > 0 ? printer->real_digits : DBL_DIG;
    bool is_rounded;
    do {
        (void)snprintf(text, sizeof text, "%.*g", digits++, value);
        is_rounded = strtod(text, NULL) != value;
    } while (is_rounded && printer->real_digits == 0 && digits <= DBL_DECIMAL_DIG);
    printer->is_exact &= !is_rounded;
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
    } else if (character < ' ' && printer->options.matches_json_print) {
        buf_format(printer->out, "\\u%04X", character);
    } else if (is_hidden && (character < 0x80 || !printer->options.escapes_only_ascii)) {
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

static const struct time_key *
find_time_key(const struct time_key *keys, struct bytes name)
{
    while (keys != NULL && keys->name != NULL && !bytes_equal(name, bytes_text(keys->name))) {
        keys++;
    }
    return keys != NULL && keys->name != NULL ? keys : NULL;
}

static void print_value(struct printer *printer, const struct time_key *key, uint32_t depth);

/* Writes the list or map that begins with `head`. */
static void /* NOLINTNEXTLINE(misc-no-recursion): at most PRINT_DEPTH_MAX deep. */
print_elements(struct printer *printer, const struct wire_token *head, const struct time_key *key,
               uint32_t depth)
{
    const bool is_map = head->kind == WIRE_MAP;
    const char *omitted = depth == 0 ? printer->options.omitted : NULL;
    bool is_empty = true;
    buf_put_u8(printer->out, is_map ? '{' : '[');
    for (uint32_t left = head->count; left > 0 && !printer->reader.failed; left--) {
        struct bytes name = is_map ? wire_read_text(&printer->reader) : BYTES_NONE;
        if (is_map && name.data == NULL) {
            printer->reader.failed = true;
            break;
        }
        if (omitted != NULL && bytes_equal(name, bytes_text(omitted))) {
            (void)wire_skip(&printer->reader, NULL);
            continue;
        }
        buf_append(printer->out, ",", is_empty ? 0 : 1);
        is_empty = false;
        if (is_map) {
            print_string(printer, name);
            buf_put_u8(printer->out, ':');
        }
        print_value(printer, is_map && key != NULL ? find_time_key(key->inside, name) : key,
                    depth + 1);
    }
    buf_put_u8(printer->out, is_map ? '}' : ']');
}

/* `key` is NULL if the value has no times. `depth` counts the lists and maps around it. */
static void /* NOLINTNEXTLINE(misc-no-recursion) */
print_value(struct printer *printer, const struct time_key *key, uint32_t depth)
{
    struct buf *out = printer->out;
    struct wire_token token = {.kind = WIRE_EXTENSION};
    const struct wire_reader before = printer->reader;
    (void)wire_next(&printer->reader, &token);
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
    } else if ((token.kind == WIRE_MAP || token.kind == WIRE_ARRAY) && depth < PRINT_DEPTH_MAX) {
        print_elements(printer, &token, key, depth);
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

static bool
print_object(struct buf *out, struct bytes object, struct print_options options, int real_digits)
{
    const struct time_key root = {"", options.times};
    const struct time_key *key = options.times != NULL ? &root : NULL;
    struct printer printer = {.out = out,
                              .reader = wire_reader_of(object),
                              .options = options,
                              .is_exact = true,
                              .real_digits = real_digits};
    (void)buf_reserve(out, 2 * object.size); /* Usually enough. */
    print_value(&printer, key, 0);
    return printer.is_exact && wire_reader_done(&printer.reader);
}

bool
print_messagepack(struct buf *out, struct bytes object, struct print_options options)
{
    const size_t start = out->size;
    bool is_exact = print_object(out, object, options, options.matches_json_print ? DBL_DIG : 0);
    if (!is_exact && options.matches_json_print) {
        out->size = start;
        return print_object(out, object, options, DBL_DECIMAL_DIG);
    }
    return is_exact;
}

char *
print_to_string(struct bytes object, struct print_options options)
{
    struct buf out = {0};
    (void)print_messagepack(&out, object, options);
    buf_put_u8(&out, '\0');
    return (char *)out.data;
}

/* -- Trees ----------------------------------------------------------------------------------- */

static void
print_line_break(struct buf *out, size_t flags, uint32_t depth)
{
    if ((flags & JSON_MAX_INDENT) > 0) {
        buf_format(out, "\n%*s", (int)((flags & JSON_MAX_INDENT) * depth), "");
    }
}

static void /* NOLINTNEXTLINE(misc-no-recursion): as deep as the tree, like json_decref(). */
print_tree(struct printer *printer, json_t *tree, size_t flags, uint32_t depth)
{
    struct buf *out = printer->out;
    if (json_is_string(tree)) {
        print_string(printer, bytes_make(json_string_value(tree), json_string_length(tree)));
    } else if (json_is_integer(tree)) {
        print_integer(out, json_integer_value(tree));
    } else if (json_is_real(tree)) {
        print_real(printer, json_real_value(tree));
    } else if (json_is_array(tree) || json_is_object(tree)) {
        struct json_place place = {.container = tree};
        struct bytes key;
        buf_put_u8(out, json_is_array(tree) ? '[' : '{');
        for (json_t *value; (value = json_next(&place, &key)) != NULL;) {
            if (place.index > 1) {
                buf_append(out, ", ", (flags & (JSON_COMPACT | JSON_MAX_INDENT)) != 0 ? 1 : 2);
            }
            print_line_break(out, flags, depth + 1);
            if (key.data != NULL) {
                print_string(printer, key);
                buf_append(out, ": ", (flags & JSON_COMPACT) != 0 ? 1 : 2);
            }
            print_tree(printer, value, flags, depth + 1);
        }
        print_line_break(out, place.index > 1 ? flags : 0, depth);
        buf_put_u8(out, json_is_array(tree) ? ']' : '}');
    } else {
        print_raw(out, json_is_null(tree) ? "null" : json_is_true(tree) ? "true" : "false");
    }
}

char *
json_print(json_t *value, size_t flags)
{
    QO_PRE(value != NULL &&
           (flags & ~(size_t)(JSON_COMPACT | JSON_MAX_INDENT | JSON_ENCODE_ANY)) == 0);
    struct buf out = {0};
    struct printer printer = {
        .out = &out, .options.matches_json_print = true, .is_exact = true, .real_digits = DBL_DIG};
    print_tree(&printer, value, flags, 0);
    if (!printer.is_exact) {
        buf_clear(&out);
        printer.real_digits = DBL_DECIMAL_DIG;
        print_tree(&printer, value, flags, 0);
    }
    buf_put_u8(&out, '\0');
    return (char *)out.data;
}
