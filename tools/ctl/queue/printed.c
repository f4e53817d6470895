/* See printed.h. Thread: any. */
#include "queue/printed.h"

#include <stdio.h>
#include <string.h>

#include "tools/text.h"

/* Returns how many successive bytes, starting at `at`, are in `set`. */
static size_t
count_in_set(struct bytes text, size_t at, const char *set)
{
    size_t end = at;
    while (end < text.size && text.data[end] != '\0' && strchr(set, text.data[end]) != NULL) {
        end++;
    }
    return end - at;
}

/* Returns the start of the next line. */
static size_t
find_next_line(struct bytes text, size_t at)
{
    const uint8_t *end = memchr(text.data + at, '\n', text.size - at);
    return end != NULL ? (size_t)(end - text.data) + 1 : text.size;
}

/* Reads the JSON list or object at `*at`, and moves `*at` to the line after it. Returns NULL with
 * an error if the value is invalid, or if more text follows on its last line. */
static json_t *
read_value(struct bytes text, size_t *at, json_error_t *error)
{
    json_t *value = json_loadb((const char *)text.data + *at, text.size - *at,
                               JSON_REJECT_DUPLICATES | JSON_DISABLE_EOF_CHECK, error);
    size_t end = value != NULL ? *at + (size_t)error->position : text.size;
    end += count_in_set(text, end, " \t\r");
    if (end < text.size && text.data[end] != '\n') {
        (void)snprintf(error->text, sizeof error->text, "text after the object");
        json_decref(value);
        return NULL;
    }
    *at = value != NULL ? find_next_line(text, end) : *at;
    return value;
}

struct bytes
printed_last_line(struct bytes text)
{
    while (text.size > 0 && strchr(" \t\r\n", text.data[text.size - 1]) != NULL) {
        text.size--;
    }
    size_t start = text.size;
    while (start > 0 && text.data[start - 1] != '\n') {
        start--;
    }
    start += count_in_set(text, start, " \t\r");
    return bytes_make(text.data + start, text.size - start);
}

void
printed_copy_line(struct bytes line, char *out, size_t capacity)
{
    size_t size = 0;
    for (size_t begin = 0, at = 0; at < line.size; begin = at) {
        bool hidden = false;
        uint32_t character = text_next(line, &at, &hidden);
        if (size + (at - begin) >= capacity) {
            break;
        }
        if (character != UINT32_MAX && (character >= ' ' || character == '\t')) {
            memcpy(out + size, line.data + begin, at - begin);
            size += at - begin;
        }
    }
    out[size] = '\0';
}

void
printed_read(struct bytes text, struct printed *out)
{
    json_error_t error = {.text = ""};
    *out = (struct printed){.before = text, .after = bytes_make(text.data, 0)};
    for (size_t at = 0; at < text.size;) {
        size_t line = at;
        at += count_in_set(text, at, " \t\r");
        char first = at < text.size ? (char)text.data[at] : '\n';
        /* Only an object can be the result. A list is parsed too, so that an object inside it is
         * not mistaken for the result. */
        json_t *value = first == '{' || first == '[' ? read_value(text, &at, &error) : NULL;
        if (json_is_object(value)) {
            json_decref(out->result);
            out->result = json_incref(value);
            out->before = bytes_make(text.data, line);
            out->after = bytes_make(text.data + at, text.size - at);
            out->error[0] = '\0';
        } else if (value == NULL) {
            at = find_next_line(text, at);
            if (first == '{') {
                (void)snprintf(out->error, sizeof out->error, "%s", error.text);
            }
        }
        json_decref(value);
    }
}
