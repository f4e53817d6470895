/* See tools/json.h. Thread: any. */
#include "tools/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "common/limits.h"
#include "tools/text.h"
#include "wire/reader.h"
#include "wire/writer.h"

/* QO_NESTING_MAX limits the depth of one attribute's value. The result of consumer.take has the
 * most levels around it: the result, `events`, an event, `order` and `attributes`. */
enum { DEPTH_MAX = QO_NESTING_MAX + 5 };

json_t *
json_text(const char *text)
{
    return text == NULL ? json_null() : json_bytes(bytes_text(text));
}

json_t *
json_bytes(struct bytes text)
{
    json_t *value = json_stringn((const char *)text.data, text.size);
    return value != NULL ? value : json_string("(not UTF-8)");
}

json_t *
json_natural(uint64_t value)
{
    return json_integer(value > INT64_MAX ? INT64_MAX : (json_int_t)value);
}

void
json_set(json_t *object, const char *key, json_t *value)
{
    int failed = json_object_set_new(object, key, value);
    QO_ASSERT(failed == 0);
}

void
json_add(json_t *array, json_t *value)
{
    int failed = json_array_append_new(array, value);
    QO_ASSERT(failed == 0);
}

char *
json_escape_hidden(char *text)
{
    const char *ascii_end = text;
    while (*ascii_end != '\0' && (uint8_t)*ascii_end < 0x7f) {
        ascii_end++;
    }
    if (*ascii_end == '\0') { /* The common case needs no copy. */
        return text;
    }
    struct bytes bytes = bytes_text(text);
    struct buf out = {0};
    for (size_t at = 0; at < bytes.size;) {
        size_t begin = at;
        bool hidden = false;
        uint32_t character = text_next(bytes, &at, &hidden);
        /* jansson has already escaped the characters below 0x20 in strings. Any that remain are
         * line breaks between values, and must stay. */
        if (!hidden || character < 0x20) {
            buf_append(&out, bytes.data + begin, at - begin);
            continue;
        }
        char escape[16];
        uint32_t beyond = character - 0x10000;
        int size = character < 0x10000
                       ? snprintf(escape, sizeof escape, "\\u%04x", character)
                       : snprintf(escape, sizeof escape, "\\u%04x\\u%04x", 0xd800 + (beyond >> 10),
                                  0xdc00 + (beyond & 0x3ff));
        buf_append(&out, escape, (size_t)size);
    }
    if (out.size != bytes.size) {
        free(text);
        buf_put_u8(&out, '\0');
        text = strdup((const char *)out.data);
        QO_ASSERT(text != NULL);
    }
    buf_free(&out);
    return text;
}

/* Reports whether a result of json_dumps() has a real: a digit before `.` or `e`, outside strings.
 */
static bool
has_real(const char *text)
{
    bool in_string = false;
    for (const char *at = text; *at != '\0'; at++) {
        if (in_string && *at == '\\') {
            at++;
        } else if (*at == '"') {
            in_string = !in_string;
        } else if (!in_string && *at >= '0' && *at <= '9' && (at[1] == '.' || at[1] == 'e')) {
            return true;
        }
    }
    return false;
}

char *
json_print(json_t *value, size_t flags)
{
    flags |= JSON_ENCODE_ANY;
    char *text = json_dumps(value, flags | JSON_REAL_PRECISION(15));
    QO_ASSERT(text != NULL);
    if (!has_real(text)) {
        return json_escape_hidden(text);
    }
    json_t *read = json_loads(text, JSON_DECODE_ANY, NULL);
    if (!json_equal(read, value)) {
        free(text);
        text = json_dumps(value, flags | JSON_REAL_PRECISION(17));
        QO_ASSERT(text != NULL);
    }
    json_decref(read);
    return json_escape_hidden(text);
}

/* Returns the value of a token. For a list or a map, returns an empty container. Returns NULL if
 * JSON has no such value. */
static json_t *
json_of_token(const struct wire_token *token)
{
    switch (token->kind) {
    case WIRE_NIL:
        return json_null();
    case WIRE_BOOLEAN:
        return json_boolean(token->boolean);
    case WIRE_INTEGER:
        return json_integer(token->integer);
    case WIRE_UNSIGNED:
        return json_real((double)token->natural);
    case WIRE_FLOAT:
        return json_real(token->number); /* NULL for NaN. */
    case WIRE_STR:
    case WIRE_BIN:
        return json_stringn((const char *)token->bytes.data, token->bytes.size);
    case WIRE_ARRAY:
        return json_array();
    case WIRE_MAP:
        return json_object();
    case WIRE_EXTENSION:
        break;
    }
    return NULL;
}

/* Adds a value to a list or an object. Takes ownership of the value, even on failure. */
static bool
add_to_container(json_t *container, struct bytes key, json_t *value)
{
    if (json_is_array(container)) {
        return json_array_append_new(container, value) == 0;
    }
    return json_object_setn_new(container, (const char *)key.data, key.size, value) == 0;
}

json_t *
json_of_messagepack(struct bytes object)
{
    struct {
        json_t *container;
        uint32_t left; /* Elements that have not been read. */
    } levels[DEPTH_MAX];
    struct wire_reader reader = wire_reader_of(object);
    json_t *root = NULL;
    uint32_t depth = 0;
    bool is_valid = true;
    do {
        struct bytes key = bytes_text("");
        if (depth > 0 && levels[depth - 1].left == 0) {
            depth--;
            continue;
        }
        if (depth > 0) {
            levels[depth - 1].left--;
            key = json_is_object(levels[depth - 1].container) ? wire_read_text(&reader) : key;
        }
        struct wire_token token = {.kind = WIRE_NIL};
        json_t *value =
            wire_next(&reader, &token) && key.data != NULL ? json_of_token(&token) : NULL;
        bool is_container = token.kind == WIRE_ARRAY || token.kind == WIRE_MAP;
        if (value == NULL || (is_container && depth == DEPTH_MAX)) {
            json_decref(value);
            is_valid = false;
        } else if (depth == 0) {
            root = value;
        } else {
            is_valid = add_to_container(levels[depth - 1].container, key, value);
        }
        if (is_valid && is_container) {
            levels[depth].container = value;
            levels[depth++].left = token.count;
        }
    } while (is_valid && depth > 0);
    if (!is_valid || !wire_reader_done(&reader)) {
        json_decref(root);
        return NULL;
    }
    return root;
}

/* Appends a value, or only the header of a list or an object. */
static void
put_value_header(json_t *value, struct buf *out)
{
    switch (json_typeof(value)) {
    case JSON_OBJECT:
        wire_put_map(out, (uint32_t)json_object_size(value));
        break;
    case JSON_ARRAY:
        wire_put_array(out, (uint32_t)json_array_size(value));
        break;
    case JSON_STRING:
        wire_put_text(out, bytes_make(json_string_value(value), json_string_length(value)));
        break;
    case JSON_INTEGER:
        wire_put_integer(out, json_integer_value(value));
        break;
    case JSON_REAL:
        wire_put_number(out, json_real_value(value)); /* jansson has no NaN and no infinity. */
        break;
    case JSON_TRUE:
    case JSON_FALSE:
        wire_put_boolean(out, json_is_true(value));
        break;
    case JSON_NULL:
        wire_put_nil(out);
        break;
    }
}

json_t *
json_next(struct json_place *place, struct bytes *key_out)
{
    json_t *container = place->container;
    bool begins = place->index++ == 0;
    *key_out = BYTES_NONE;
    if (json_is_array(container)) {
        return json_array_get(container, place->index - 1);
    }
    place->iterator =
        begins ? json_object_iter(container) : json_object_iter_next(container, place->iterator);
    if (place->iterator != NULL) {
        *key_out = bytes_make(json_object_iter_key(place->iterator),
                              json_object_iter_key_len(place->iterator));
    }
    return json_object_iter_value(place->iterator);
}

bool
json_to_messagepack(json_t *value, struct buf *out)
{
    struct json_place levels[DEPTH_MAX];
    uint32_t depth = 0;
    size_t size_before = out->size;
    while (value != NULL) {
        put_value_header(value, out);
        if (json_is_array(value) || json_is_object(value)) {
            if (depth == DEPTH_MAX) {
                out->size = size_before;
                return false;
            }
            levels[depth++] = (struct json_place){.container = value};
        }
        value = NULL;
        while (depth > 0 && value == NULL) {
            struct bytes key;
            value = json_next(&levels[depth - 1], &key);
            depth -= value == NULL ? 1 : 0;
            if (key.data != NULL) {
                wire_put_text(out, key);
            }
        }
    }
    return true;
}

void
json_normalize_line_breaks(json_t *value)
{
    const char *text = json_string_value(value), *key = NULL;
    size_t size = json_string_length(value);
    json_t *inner = NULL;
    if (text != NULL && memchr(text, '\r', size) != NULL) {
        struct buf lines = {0};
        for (size_t i = 0; i < size; i++) {
            buf_append(&lines, text + i, text[i] == '\r' && text[i + 1] == '\n' ? 0 : 1);
        }
        (void)json_string_setn_nocheck(value, (const char *)lines.data, lines.size);
        buf_free(&lines);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        json_normalize_line_breaks(json_array_get(value, i));
    }
    json_object_foreach(value, key, inner)
    {
        json_normalize_line_breaks(inner);
    }
}
