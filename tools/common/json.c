/* See tools/json.h. Thread: any. */
#include "tools/json.h"

#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "tools/print.h"
#include "tools/text.h"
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

/* Takes a result of json_dumps(), and replaces its control characters and invisible characters by
 * \u escapes. This does not change the JSON value, because these characters occur only inside
 * strings. Takes ownership of `text`. */
static char *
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
        text_put_json_escape(&out, character);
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

json_t *
json_of_messagepack(struct bytes object)
{
    struct buf text = {0};
    json_t *value = NULL;
    if (print_messagepack(&text, object, (struct print_options){0})) {
        value =
            json_loadb((const char *)text.data, text.size, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    }
    buf_free(&text);
    return value;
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
