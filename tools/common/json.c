/* See tools/json.h. Thread: any. */
#include "tools/json.h"

#include <string.h>

#include "common/assert.h"
#include "tools/print.h"
#include "wire/reader.h"
#include "wire/writer.h"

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

json_int_t
json_integer_at(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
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

/* Returns NULL if JSON cannot express the value. `depth` counts the lists and maps around it. */
static json_t * /* NOLINTNEXTLINE(misc-no-recursion): at most PRINT_DEPTH_MAX deep. */
read_tree(struct wire_reader *reader, uint32_t depth)
{
    struct wire_token token = {.kind = WIRE_EXTENSION};
    (void)wire_next(reader, &token);
    switch (token.kind) {
    case WIRE_NIL:
        return json_null();
    case WIRE_BOOLEAN:
        return json_boolean(token.boolean);
    case WIRE_INTEGER:
        return json_integer(token.integer);
    case WIRE_UNSIGNED:
        return json_real((double)token.natural);
    case WIRE_FLOAT:
        return json_real(token.number);
    case WIRE_STR:
    case WIRE_BIN:
        return json_stringn((const char *)token.bytes.data, token.bytes.size);
    case WIRE_EXTENSION:
        return NULL;
    case WIRE_ARRAY:
    case WIRE_MAP:
        break;
    }
    bool is_map = token.kind == WIRE_MAP, is_valid = depth < PRINT_DEPTH_MAX;
    json_t *tree = is_map ? json_object() : json_array();
    for (uint32_t i = 0; i < token.count && is_valid; i++) {
        struct bytes key = is_map ? wire_read_text(reader) : BYTES_NONE;
        json_t *value = read_tree(reader, depth + 1);
        is_valid = (is_map ? json_object_setn_new(tree, (const char *)key.data, key.size, value)
                           : json_array_append_new(tree, value)) == 0 &&
                   (!is_map || memchr(key.data, '\0', key.size) == NULL);
    }
    if (!is_valid) {
        json_decref(tree);
    }
    return is_valid ? tree : NULL;
}

json_t *
json_of_messagepack(struct bytes object)
{
    struct wire_reader reader = wire_reader_of(object);
    json_t *tree = read_tree(&reader, 0);
    if (!wire_reader_done(&reader)) {
        json_decref(tree);
        return NULL;
    }
    return tree;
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
    struct json_place levels[PRINT_DEPTH_MAX];
    uint32_t depth = 0;
    size_t size_before = out->size;
    while (value != NULL) {
        put_value_header(value, out);
        if (json_is_array(value) || json_is_object(value)) {
            if (depth == PRINT_DEPTH_MAX) {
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
    const char *text = json_string_value(value);
    size_t size = json_string_length(value);
    if (text != NULL && memchr(text, '\r', size) != NULL) {
        struct buf lines = {0};
        for (size_t i = 0; i < size; i++) {
            buf_append(&lines, text + i, text[i] == '\r' && text[i + 1] == '\n' ? 0 : 1);
        }
        (void)json_string_setn_nocheck(value, (const char *)lines.data, lines.size);
        buf_free(&lines);
    }
    struct json_place place = {.container = value};
    for (struct bytes key; (value = json_next(&place, &key)) != NULL;) {
        json_normalize_line_breaks(value);
    }
}
