/* See tools/yaml.h. Thread: any. Does not use libyaml's emitter, because this file would still have
 * to decide which strings need quotes. */
#include "tools/yaml.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/assert.h"
#include "common/limits.h"
#include "tools/json.h"
#include "tools/text.h"

/* QO_NESTING_MAX limits the nesting depth of an attribute's value. The output needs more levels,
 * because the value may be inside an order, which is in a list, which is in a page of results. */
enum { DEPTH_MAX = QO_NESTING_MAX + 8 };

struct level {
    struct json_place place;
    int indent;
    bool on_line; /* The next entry continues the line, after the `- ` of the surrounding list. */
};

static void
put_string(struct buf *out, const char *text)
{
    buf_append(out, text, strlen(text));
}

/* Returns whether a string needs no quotes: it begins with a letter, does not end with a space, has
 * no syntax characters and is not a keyword of YAML or of yaml_read(). */
static bool
is_plain(const char *text)
{
    static const char allowed[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-./ ";
    static const char *const words[] = {"true", "false", "yes", "no", "on",
                                        "off",  "null",  "nil", "y",  "n"};
    size_t size = strlen(text);
    if (strcspn(text, "0123456789_-./ ") == 0 || strspn(text, allowed) < size ||
        text[size - 1] == ' ') {
        return false;
    }
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcasecmp(text, words[i]) == 0) {
            return false;
        }
    }
    return true;
}

static void
put_quoted_text(struct buf *out, struct bytes text)
{
    if (text.size > 0 && is_plain((const char *)text.data)) {
        buf_append(out, text.data, text.size);
        return;
    }
    put_string(out, "\"");
    for (size_t at = 0; at < text.size;) {
        size_t begin = at;
        bool hidden = false;
        uint32_t character = text_next(text, &at, &hidden);
        if (hidden) {
            char escape[16];
            (void)snprintf(escape, sizeof escape, "\\U%08x", character);
            put_string(out, character == '\n' ? "\\n" : escape);
        } else {
            put_string(out, character == '"' || character == '\\' ? "\\" : "");
            buf_append(out, text.data + begin, at - begin);
        }
    }
    put_string(out, "\"");
}

/* Appends a value and a line break. If the value is a non-empty list or map, appends nothing and
 * returns false. */
static bool
put_scalar(struct buf *out, json_t *value)
{
    if (json_array_size(value) > 0 || json_object_size(value) > 0) {
        return false;
    }
    if (json_is_string(value)) {
        put_quoted_text(out, bytes_make(json_string_value(value), json_string_length(value)));
    } else {
        char *text = json_print(value, JSON_COMPACT);
        put_string(out, text);
        free(text);
    }
    put_string(out, "\n");
    return true;
}

/* Appends the indentation and key of the next entry, and returns its value, or NULL at the end. */
static json_t *
put_next_key(struct buf *out, struct level *level)
{
    struct bytes key;
    json_t *value = json_next(&level->place, &key);
    for (int i = 0; value != NULL && i < level->indent && !level->on_line; i++) {
        put_string(out, " ");
    }
    level->on_line = false;
    if (key.data != NULL) {
        put_quoted_text(out, key);
    }
    put_string(out, value == NULL ? "" : key.data != NULL ? ":" : "- ");
    return value;
}

void
yaml_put(struct buf *out, json_t *value)
{
    struct level levels[DEPTH_MAX];
    uint32_t depth = 0;
    if (put_scalar(out, value)) {
        return;
    }
    levels[depth++] = (struct level){.place = {.container = value}};
    while (depth > 0) {
        struct level *level = &levels[depth - 1];
        json_t *entry = put_next_key(out, level);
        if (entry == NULL) {
            depth--;
            continue;
        }
        bool has_key = json_is_object(level->place.container);
        bool is_container = json_array_size(entry) > 0 || json_object_size(entry) > 0;
        put_string(out, !has_key ? "" : is_container ? "\n" : " ");
        if (!put_scalar(out, entry)) {
            QO_ASSERT(depth < DEPTH_MAX);
            levels[depth++] = (struct level){
                .place = {.container = entry}, .indent = level->indent + 2, .on_line = !has_key};
        }
    }
}

/* -- On one line ------------------------------------------------------------------------------- */

/* Appends a value. If it is a non-empty container, appends only the opening bracket and returns
 * true; the caller must then append the entries. */
static bool
put_yaml_value(struct buf *out, json_t *value)
{
    if (json_array_size(value) > 0 || json_object_size(value) > 0) {
        put_string(out, json_is_array(value) ? "[" : "{");
        return true;
    }
    if (json_is_null(value)) {
        put_string(out, "nil");
    } else {
        (void)put_scalar(out, value);
        out->size--; /* Removes the line break. */
    }
    return false;
}

/* Appends the separator and key of the next entry, and returns its value. Returns NULL after
 * closing the container. */
static json_t *
put_next_inline_key(struct buf *out, struct json_place *place)
{
    struct bytes key;
    bool is_first = place->index == 0;
    json_t *value = json_next(place, &key);
    if (value == NULL) {
        put_string(out, json_is_array(place->container) ? "]" : "}");
    } else if (!is_first) {
        put_string(out, ", ");
    }
    if (key.data != NULL) {
        put_quoted_text(out, key);
        put_string(out, ": ");
    }
    return value;
}

void
yaml_put_line(struct buf *out, json_t *value)
{
    struct json_place levels[DEPTH_MAX];
    uint32_t depth = 0;
    while (value != NULL || depth > 0) {
        if (value != NULL && put_yaml_value(out, value)) {
            QO_ASSERT(depth < DEPTH_MAX);
            levels[depth++] = (struct json_place){.container = value};
        }
        value = depth > 0 ? put_next_inline_key(out, &levels[depth - 1]) : NULL;
        depth -= value == NULL && depth > 0 ? 1 : 0;
    }
}
