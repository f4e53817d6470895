/* See tables/counts.h. Thread: any. */
#include "tables/counts.h"

#include <stdio.h>
#include <string.h>

#include "amounts.h"
#include "common/limits.h"
#include "tools/json.h"
#include "tools/yaml.h"

const char *
counts_example(enum machine_type type)
{
    return type == MACHINE_COUNTS ? "counts, such as mug=2,tea=1"
                                  : "amounts in whole numbers, such as mug=950,gift=0";
}

bool
counts_likely(struct bytes text)
{
    return text.size > 0 && (text.data[0] == '{' || memchr(text.data, '=', text.size) != NULL);
}

static struct bytes
trim_spaces(struct bytes text)
{
    while (text.size > 0 && text.data[0] == ' ') {
        text = bytes_make(text.data + 1, text.size - 1);
    }
    while (text.size > 0 && text.data[text.size - 1] == ' ') {
        text.size--;
    }
    return text;
}

/* Returns the text before the next comma or semicolon, and advances `*rest` past that separator. */
static struct bytes
cut_part(struct bytes *rest)
{
    size_t size = 0;
    while (size < rest->size && rest->data[size] != ',' && rest->data[size] != ';') {
        size++;
    }
    size_t taken = size < rest->size ? size + 1 : size;
    struct bytes part = trim_spaces(bytes_make(rest->data, size));
    *rest = bytes_make(rest->data + taken, rest->size - taken);
    return part;
}

/* Adds a part such as `mug=2`. Returns false if it is invalid, or if its name is already in
 * `counts`. */
static bool
add_count(enum machine_type type, json_t *counts, struct bytes part)
{
    char unused[VALUE_WHY_SIZE];
    int64_t count = 0;
    size_t size = part.size;
    while (size > 0 && part.data[size - 1] != '=') {
        size--;
    }
    struct bytes name = trim_spaces(bytes_make(part.data, size > 0 ? size - 1 : 0));
    struct bytes number = trim_spaces(bytes_make(part.data + size, part.size - size));
    const struct amount_style unknown = {.has_points = false};
    /* A price of 12.00 must not be read as 12 cents. */
    bool has_decimals =
        type == MACHINE_AMOUNTS && number.size > 3 && number.data[number.size - 3] == '.';
    if (name.size == 0 || has_decimals || amount_is_ambiguous(&unknown, number) ||
        !value_read_integer(number, &count, unused)) {
        return false;
    }
    return json_object_getn(counts, (const char *)name.data, name.size) == NULL &&
           json_object_setn_new(counts, (const char *)name.data, name.size, json_integer(count)) ==
               0;
}

static bool
are_counts(json_t *value)
{
    const char *name = NULL;
    json_t *count = NULL;
    json_object_foreach(value, name, count)
    {
        if (!json_is_integer(count)) {
            return false;
        }
    }
    return json_is_object(value);
}

bool
counts_explain_limit(enum machine_type type, json_t *counts, char why[VALUE_WHY_SIZE])
{
    const char *name = NULL;
    json_t *count = NULL;
    if (!are_counts(counts)) {
        return false;
    }
    json_object_foreach(counts, name, count)
    {
        if (type == MACHINE_AMOUNTS && json_integer_value(count) < 0) {
            (void)snprintf(why, VALUE_WHY_SIZE, "has %lld for '%.48s'; an amount must be 0 or more",
                           (long long)json_integer_value(count), name);
            return true;
        }
        if (type == MACHINE_COUNTS && json_integer_value(count) < 1) {
            (void)snprintf(
                why, VALUE_WHY_SIZE,
                "has %lld of '%.48s'; a count must be at least 1, so correct or omit this one",
                (long long)json_integer_value(count), name);
            return true;
        }
    }
    return false;
}

json_t *
counts_read(enum machine_type type, struct bytes text, char why[VALUE_WHY_SIZE])
{
    char unused[YAML_WHY_SIZE];
    bool braces = text.size > 0 && text.data[0] == '{';
    json_t *counts = braces ? yaml_read(text, unused) : json_object();
    bool valid = true;
    for (struct bytes rest = text; !braces && valid && rest.size > 0;) {
        valid = add_count(type, counts, cut_part(&rest));
    }
    valid = valid && are_counts(counts);
    if (valid && !counts_explain_limit(type, counts, why)) {
        return counts;
    }
    if (valid) {
        json_decref(counts);
        return NULL;
    }
    (void)snprintf(why, VALUE_WHY_SIZE, "must be %s, not '%.*s'", counts_example(type),
                   text.size > 48 ? 48 : (int)text.size, (const char *)text.data);
    json_decref(counts);
    return NULL;
}
