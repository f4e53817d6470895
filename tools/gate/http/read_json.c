/* See read_json.h. Thread: any. */
#include "read_json.h"

#include <stdbool.h>
#include <string.h>

enum { DEPTH_MAX = 16, DIGITS_MAX = 18 }; /* 18 digits always fit in json_int_t. */

struct parser {
    const uint8_t *at, *end;
};

/* Skips white space, and returns the next byte without consuming it, or 0 at the end. */
static uint8_t
peek(struct parser *parser)
{
    for (; parser->at < parser->end; parser->at++) {
        uint8_t byte = *parser->at;
        if (byte != ' ' && byte != '\n' && byte != '\t' && byte != '\r') {
            return byte;
        }
    }
    return 0;
}

/* Consumes the next byte after white space if it is `byte`. */
static bool
skip_byte(struct parser *parser, uint8_t byte)
{
    bool found = peek(parser) == byte;
    if (found) {
        parser->at++;
    }
    return found;
}

static bool
skip_word(struct parser *parser, const char *word)
{
    size_t size = strlen(word);
    bool found = (size_t)(parser->end - parser->at) >= size && memcmp(parser->at, word, size) == 0;
    if (found) {
        parser->at += size;
    }
    return found;
}

/* Returns BYTES_NONE unless a string without escapes follows. Does not check that it is UTF-8. */
static struct bytes
read_string(struct parser *parser)
{
    if (!skip_byte(parser, '"')) {
        return BYTES_NONE;
    }
    const uint8_t *begin = parser->at;
    for (const uint8_t *at = begin; at < parser->end && *at >= ' ' && *at != '\\'; at++) {
        if (*at == '"') {
            parser->at = at + 1;
            return bytes_make(begin, (size_t)(at - begin));
        }
    }
    return BYTES_NONE;
}

/* Leaves a fraction or an exponent unread, which the caller then does not accept as a separator. */
static json_t *
read_integer(struct parser *parser)
{
    bool is_negative = skip_byte(parser, '-');
    const uint8_t *begin = parser->at;
    json_int_t value = 0;
    while (parser->at < parser->end && *parser->at >= '0' && *parser->at <= '9') {
        if (parser->at - begin == DIGITS_MAX || (parser->at > begin && *begin == '0')) {
            return NULL;
        }
        value = (value * 10) + (*parser->at++ - '0');
    }
    if (parser->at == begin) {
        return NULL;
    }
    return json_integer(is_negative ? -value : value);
}

/* Reads a scalar, or the first byte of a container, which is returned empty. */
static json_t *
begin_value(struct parser *parser)
{
    struct bytes text;
    switch (peek(parser)) {
    case '"':
        text = read_string(parser);
        return json_stringn((const char *)text.data,
                            text.size); /* NULL for NULL, or if not UTF-8. */
    case '{':
        parser->at++;
        return json_object();
    case '[':
        parser->at++;
        return json_array();
    case 't':
        return skip_word(parser, "true") ? json_true() : NULL;
    case 'f':
        return skip_word(parser, "false") ? json_false() : NULL;
    case 'n':
        return skip_word(parser, "null") ? json_null() : NULL;
    default:
        return read_integer(parser);
    }
}

/* Begins the next value of a container, and adds it. Returns the borrowed value, or NULL. */
static json_t *
add_value(struct parser *parser, json_t *container)
{
    bool is_object = json_is_object(container);
    size_t count = is_object ? json_object_size(container) : json_array_size(container);
    if (count > 0 && !skip_byte(parser, ',')) {
        return NULL;
    }
    if (!is_object) {
        json_t *item = begin_value(parser);
        return json_array_append_new(container, item) == 0 ? item : NULL;
    }
    struct bytes key = read_string(parser);
    if (key.data == NULL || !skip_byte(parser, ':')) {
        return NULL;
    }
    json_t *value = begin_value(parser);
    bool is_added = json_object_setn_new(container, (const char *)key.data, key.size, value) == 0;
    return is_added && json_object_size(container) > count ? value : NULL;
}

json_t *
read_simple_json(struct bytes text)
{
    if (text.size == 0) {
        return NULL;
    }
    struct parser parser = {text.data, text.data + text.size};
    json_t *open[DEPTH_MAX];
    uint32_t depth = 0;
    json_t *root = begin_value(&parser);
    for (json_t *value = root; value != NULL; value = add_value(&parser, open[depth - 1])) {
        if (json_is_object(value) || json_is_array(value)) {
            if (depth == DEPTH_MAX) {
                break;
            }
            open[depth++] = value;
        }
        while (depth > 0 && skip_byte(&parser, json_is_object(open[depth - 1]) ? '}' : ']')) {
            depth--;
        }
        if (depth == 0) {
            (void)peek(&parser);
            if (parser.at == parser.end) {
                return root;
            }
            break;
        }
    }
    json_decref(root);
    return NULL;
}
