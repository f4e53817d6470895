/*
 * lists: creates encoded attributes from strings such as "total=5 note=x". Include support/test.h
 * first.
 */
#ifndef SUPPORT_LISTS_H
#define SUPPORT_LISTS_H

#include <stdlib.h>
#include <string.h>

#include "common/attributes.h"

/* Encodes `word` as a MessagePack value in `out`. `word` is nil, true, an integer, a number with a
 * decimal point, [] or {} (empty list and map), or a short string. Returns the size of the
 * encoding. */
static inline size_t
encode_value(const char *word, enum value_type *type_out, uint8_t *out)
{
    size_t size = strlen(word);
    char *end;
    if (strcmp(word, "nil") == 0) {
        *type_out = VALUE_NIL;
        out[0] = 0xc0;
        return 1;
    }
    if (strcmp(word, "true") == 0) {
        *type_out = VALUE_BOOLEAN;
        out[0] = 0xc3;
        return 1;
    }
    if (strcmp(word, "[]") == 0 || strcmp(word, "{}") == 0) {
        *type_out = word[0] == '[' ? VALUE_LIST : VALUE_MAP;
        out[0] = word[0] == '[' ? 0x90 : 0x80;
        return 1;
    }
    long long integer = strtoll(word, &end, 10);
    if (size > 0 && *end == '\0') {
        *type_out = VALUE_INTEGER;
        if (integer >= 0 && integer < 128) {
            out[0] = (uint8_t)integer;
            return 1;
        }
        /* This is not the shortest encoding, but the engine accepts it. */
        out[0] = integer >= 0 ? 0xcf : 0xd3;
        put_be64(out + 1, (uint64_t)integer);
        return 9;
    }
    double number = strtod(word, &end);
    if (size > 0 && *end == '\0' && strchr(word, '.') != NULL) {
        *type_out = VALUE_NUMBER;
        value_put_number(out, number);
        return 9;
    }
    assert_true(size < 32);
    *type_out = VALUE_TEXT;
    out[0] = (uint8_t)(0xa0 | size);
    memcpy(out + 1, word, size);
    return size + 1;
}

/* Appends the attributes of a string like "name=value name=value", which must be sorted by name.
 * Commas can be used instead of spaces. */
static inline void
put_list(struct buf *out, const char *words)
{
    char copy[1024];
    assert_true(strlen(words) < sizeof copy);
    (void)snprintf(copy, sizeof copy, "%s", words);
    struct attributes_builder builder = attributes_build(out);
    char *rest = copy;
    for (char *word = strtok_r(rest, " ,", &rest); word != NULL;
         word = strtok_r(rest, " ,", &rest)) {
        char *equals = strchr(word, '=');
        assert_non_null(equals);
        *equals = '\0';
        enum value_type type;
        uint8_t value[64];
        size_t size = encode_value(equals + 1, &type, value);
        attributes_append(&builder, bytes_text(word), type, bytes_make(value, size));
    }
    assert_true(attributes_valid(attributes_built(&builder)));
}

#endif
