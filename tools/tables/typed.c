/* See tables/typed.h. Thread: main. */
#include "tables/typed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tables/counts.h"
#include "tools/json.h"
#include "tools/times.h"

enum { SHOWN_MAX = 48 };

static bool
check_controls(struct bytes text, char why[VALUE_WHY_SIZE])
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < ' ' && text.data[i] != '\n' && text.data[i] != '\t') {
            return value_is_text(bytes_text(text.data[i] == '\r' ? "\r" : "\x01"), why);
        }
    }
    return true;
}

bool /* NOLINTNEXTLINE(misc-no-recursion): the parsers limit the depth. */
typed_strings_are_valid(json_t *value, char why[VALUE_WHY_SIZE])
{
    if (json_is_string(value)) {
        return check_controls(bytes_make(json_string_value(value), json_string_length(value)), why);
    }
    struct json_place place = {.container = value};
    bool is_valid = true;
    for (struct bytes key; is_valid && (value = json_next(&place, &key)) != NULL;) {
        is_valid = check_controls(key, why) && typed_strings_are_valid(value, why);
    }
    return is_valid;
}

const char *
typed_name(enum machine_type type)
{
    switch (type) {
    case MACHINE_STRING:
        return "a string";
    case MACHINE_INTEGER:
        return "a whole number";
    case MACHINE_NUMBER:
        return "a number";
    case MACHINE_BOOLEAN:
        return "true or false";
    case MACHINE_TIMESTAMP:
        return "a time";
    case MACHINE_ENUM:
        return "one of its declared values";
    case MACHINE_LIST:
        return "a list";
    case MACHINE_MAP:
        return "a map";
    case MACHINE_COUNTS:
        return "a map of counts, such as {\"mug\": 2}";
    case MACHINE_AMOUNTS:
        return "a map of whole amounts, such as {\"mug\": 950}";
    }
    return "of another type";
}

static bool
has_type(json_t *value, enum machine_type type)
{
    switch (type) {
    case MACHINE_STRING:
    case MACHINE_ENUM:
        return json_is_string(value);
    case MACHINE_INTEGER:
    case MACHINE_TIMESTAMP:
        return json_is_integer(value);
    case MACHINE_NUMBER:
        return json_is_number(value);
    case MACHINE_BOOLEAN:
        return json_is_boolean(value);
    case MACHINE_LIST:
        return json_is_array(value);
    case MACHINE_MAP:
    case MACHINE_COUNTS:
    case MACHINE_AMOUNTS:
        return json_is_object(value);
    }
    return false;
}

/* -- Amounts of money ------------------------------------------------------------------------ */

/* Returns whether `text` has decimals and the attribute's name ends with `_cents`. */
static bool
is_decimal_of_cents(const struct machine *machine, uint16_t attribute, struct bytes text)
{
    const struct bytes ending = bytes_text("_cents");
    struct bytes name = machine_attribute_name(machine, attribute);
    size_t marks = 0;
    for (size_t i = 0; i < text.size; i++) {
        bool is_mark = text.data[i] == '.' || text.data[i] == ',';
        bool is_sign = text.data[i] == '+' || text.data[i] == '-';
        if (!is_mark && !is_sign && (text.data[i] < '0' || text.data[i] > '9')) {
            return false;
        }
        marks += is_mark ? 1 : 0;
    }
    return marks > 0 && name.size > ending.size &&
           bytes_equal(bytes_make(name.data + name.size - ending.size, ending.size), ending);
}

/* Returns whether the number has exactly two decimals, which marks it as an amount in euros or
 * dollars. For example, "12.00" is a whole number, but must not be read as 12 cents. A single
 * decimal is no such sign, because spreadsheets write the integer 1250 as 1250.0. */
static bool
has_two_decimals(struct bytes text)
{
    return text.size > 3 && (text.data[text.size - 3] == '.' || text.data[text.size - 3] == ',');
}

/* Explains why an amount with decimals is rejected for an attribute that counts cents. The amount
 * is not converted automatically, because a comma in it could be a decimal mark or a thousands
 * separator. */
static void
explain_cents(struct bytes text, char why[VALUE_WHY_SIZE])
{
    (void)snprintf(why, VALUE_WHY_SIZE,
                   "must be a whole number of cents, such as 1250 for 12.50, not '%.*s'",
                   text.size > SHOWN_MAX ? SHOWN_MAX : (int)text.size, (const char *)text.data);
}

/* -- JSON ------------------------------------------------------------------------------------ */

static void
explain_type(json_t *value, const struct machine *machine, uint16_t attribute,
             char why[VALUE_WHY_SIZE])
{
    enum machine_type type = machine_attribute_type(machine, attribute);
    char *shown = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT | JSON_REAL_PRECISION(15));
    double number = 0;
    int64_t integer = 0;
    struct bytes text = bytes_text(json_is_string(value) ? json_string_value(value) : shown);
    const char *hint = "";
    if (type == MACHINE_STRING && json_is_number(value)) {
        hint = "; put it in quotes";
    } else if (json_is_string(value) &&
               ((type == MACHINE_INTEGER && value_read_integer(text, &integer, why)) ||
                (type == MACHINE_NUMBER && value_read_number(text, &number, why)))) {
        hint = "; remove the quotes";
    }
    if (type == MACHINE_INTEGER && hint[0] == '\0' &&
        is_decimal_of_cents(machine, attribute, text)) {
        explain_cents(text, why);
    } else {
        (void)snprintf(why, VALUE_WHY_SIZE, "must be %s, not %.60s%s", typed_name(type), shown,
                       hint);
    }
    free(shown);
}

static void
replace_by_integer(json_t **value, int64_t integer)
{
    json_decref(*value);
    *value = json_integer(integer);
}

static bool
convert_time(json_t **value, char why[VALUE_WHY_SIZE])
{
    int64_t us = 0;
    bool valid = json_is_string(*value)
                     ? value_read_time(bytes_text(json_string_value(*value)), &us, why)
                     : value_time_of(json_integer_value(*value), &us, why);
    if (valid) {
        replace_by_integer(value, us);
    }
    return valid;
}

/* Converts a string that contains a number. If the attribute is an integer, a string with decimals
 * is not converted, and has_type() rejects it later. This applies even to "20.00", which is
 * probably an amount of money and must not be read as 20 cents. */
static void
convert_quoted_number(json_t **value, enum machine_type type)
{
    struct bytes text = bytes_text(json_string_value(*value));
    int64_t integer = 0;
    double number = 0;
    char unused[VALUE_WHY_SIZE];
    if (type == MACHINE_INTEGER && memchr(text.data, '.', text.size) == NULL &&
        value_read_integer(text, &integer, unused)) {
        replace_by_integer(value, integer);
    } else if (type == MACHINE_NUMBER && value_read_number(text, &number, unused)) {
        json_decref(*value);
        *value = json_real(number);
    }
}

static bool
convert_counts(enum machine_type type, json_t **value, char why[VALUE_WHY_SIZE])
{
    json_t *counts = counts_read(type, bytes_text(json_string_value(*value)), why);
    if (counts != NULL) {
        json_decref(*value);
        *value = counts;
    }
    return counts != NULL;
}

/* Converts counts such as 2.0 to integers. Returns false if a value of the map is not whole. */
static bool
convert_whole_counts(json_t *counts)
{
    const char *name = NULL;
    json_t *count = NULL;
    json_object_foreach(counts, name, count)
    {
        int64_t integer = 0;
        if (json_is_real(count) && value_integer_of(json_real_value(count), &integer)) {
            (void)json_object_iter_set_new(counts, json_object_key_to_iter(name),
                                           json_integer(integer));
        } else if (!json_is_integer(count)) {
            return false;
        }
    }
    return true;
}

bool
typed_convert(const struct machine *machine, const char *name, json_t **value,
              char why[VALUE_WHY_SIZE])
{
    int64_t integer = 0;
    int32_t attribute = machine_attribute_find(machine, bytes_text(name));
    if (!typed_strings_are_valid(*value, why)) {
        return false;
    }
    if (attribute < 0 || json_is_null(*value)) {
        return true;
    }
    enum machine_type type = machine_attribute_type(machine, (uint16_t)attribute);
    bool whole = type == MACHINE_INTEGER || type == MACHINE_TIMESTAMP;
    if (whole && json_is_real(*value) && value_integer_of(json_real_value(*value), &integer)) {
        replace_by_integer(value, integer);
    }
    if (type == MACHINE_TIMESTAMP && (json_is_string(*value) || json_is_integer(*value))) {
        return convert_time(value, why);
    }
    if (json_is_string(*value)) {
        convert_quoted_number(value, type);
    }
    if (counts_is_type(type) && json_is_string(*value)) {
        return convert_counts(type, value, why);
    }
    if (!has_type(*value, type) || (counts_is_type(type) && !convert_whole_counts(*value))) {
        explain_type(*value, machine, (uint16_t)attribute, why);
        return false;
    }
    return true;
}

/* -- Cells of a table ------------------------------------------------------------------------ */

/* Reads a list or a map, which a cell contains as JSON. */
static json_t *
read_json_cell(struct bytes cell, enum machine_type type, char why[VALUE_WHY_SIZE])
{
    json_error_t error;
    json_t *value = json_loadb((const char *)cell.data, cell.size, JSON_REJECT_DUPLICATES, &error);
    if (value == NULL || !has_type(value, type)) {
        (void)snprintf(why, VALUE_WHY_SIZE, "must be %s, written as JSON: %s", typed_name(type),
                       type == MACHINE_LIST ? "[\"a\", 1]" : "{\"a\": 1}");
        json_decref(value);
        return NULL;
    }
    if (!typed_strings_are_valid(value, why)) {
        json_decref(value);
        return NULL;
    }
    return value;
}

static json_t *
read_integer_cell(const struct machine *machine, uint16_t attribute, struct bytes cell,
                  char why[VALUE_WHY_SIZE])
{
    int64_t integer = 0;
    bool has_decimals = is_decimal_of_cents(machine, attribute, cell);
    if (!(has_decimals && has_two_decimals(cell)) && value_read_integer(cell, &integer, why)) {
        return json_integer(integer);
    }
    if (has_decimals) {
        explain_cents(cell, why);
    }
    return NULL;
}

json_t *
typed_read_cell(const struct machine *machine, uint16_t attribute, struct bytes cell,
                char why[VALUE_WHY_SIZE])
{
    int64_t integer = 0;
    double number = 0;
    bool boolean = false;
    enum machine_type type = machine_attribute_type(machine, attribute);
    cell = value_from_sheet(cell);
    switch (type) {
    case MACHINE_STRING:
    case MACHINE_ENUM:
        return value_is_multiline_text(cell, why) ? json_stringn((const char *)cell.data, cell.size)
                                                  : NULL;
    case MACHINE_INTEGER:
        return read_integer_cell(machine, attribute, cell, why);
    case MACHINE_NUMBER:
        return value_read_number(cell, &number, why) ? json_real(number) : NULL;
    case MACHINE_BOOLEAN:
        return value_read_boolean(cell, &boolean, why) ? json_boolean(boolean) : NULL;
    case MACHINE_TIMESTAMP:
        return value_read_time(cell, &integer, why) ? json_integer(integer) : NULL;
    case MACHINE_LIST:
    case MACHINE_MAP:
        return read_json_cell(cell, type, why);
    case MACHINE_COUNTS:
    case MACHINE_AMOUNTS:
        return value_is_multiline_text(cell, why) ? counts_read(type, cell, why) : NULL;
    }
    return NULL;
}

/* -- Times for people ------------------------------------------------------------------------ */

json_t *
typed_format_time(json_t *us)
{
    char text[TIME_TEXT_SIZE];
    time_to_short_text(json_integer_value(us), text);
    return json_string(text);
}

void
typed_format_times(const struct machine *machine, json_t *attributes)
{
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(attributes, name, value)
    {
        int32_t attribute = machine_attribute_find(machine, bytes_text(name));
        if (attribute >= 0 && json_is_integer(value) &&
            machine_attribute_type(machine, (uint16_t)attribute) == MACHINE_TIMESTAMP) {
            json_set(attributes, name, typed_format_time(value));
        }
    }
}
