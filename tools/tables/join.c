/* Joins the rows of one order in a table that a user imports. Many such tables have a row for each
 * item of an order, and only the first of these rows has the values that belong to the whole order.
 * Thread: main. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "records_state.h"
#include "tables/counts.h"
#include "tools/json.h"

/* Returns a + b, or NULL if the sum is too large. `a` may be NULL. */
static json_t *
add_numbers(json_t *a, json_t *b)
{
    json_int_t sum = 0;
    if (json_is_integer(b)) {
        bool overflows = __builtin_add_overflow(json_integer_value(a), json_integer_value(b), &sum);
        return overflows ? NULL : json_integer(sum);
    }
    /* Rounds to 15 digits of the larger term, so that 0.1 + 0.2 is 0.3, as the file means it. */
    char text[512];
    double x = json_number_value(a), y = json_number_value(b);
    (void)snprintf(text, sizeof text, "%.0e", fabs(x) > fabs(y) ? x : y);
    long decimals = 14 - strtol(strchr(text, 'e') + 1, NULL, 10);
    (void)snprintf(text, sizeof text, "%.*f", decimals > 0 ? (int)decimals : 0, x + y);
    return json_real(strtod(text, NULL));
}

/* Merges `value` into the member `name` of `object`. Returns false if they must be equal, but
 * differ. */
static bool
merge_member(struct record *record, json_t *object, struct bytes name, json_t *value, bool is_sum)
{
    json_t *first = json_object_getn(object, (const char *)name.data, name.size);
    if (first != NULL && !is_sum) {
        return json_equal(first, value) != 0;
    }
    json_t *merged = first != NULL ? add_numbers(first, value) : json_incref(value);
    if (json_object_setn_new(object, (const char *)name.data, name.size, merged) != 0) {
        (void)record_reject(record, "the sum of `%.*s` is too large", BYTES_FORMAT(name));
    }
    return true;
}

bool
records_merge(const struct records *records, struct record *record, uint16_t attribute,
              json_t *value)
{
    struct bytes name = machine_attribute_name(records->machine, attribute);
    enum machine_type type = machine_attribute_type(records->machine, attribute);
    bool is_sum = type == MACHINE_COUNTS || columns_is_sum(&records->columns, attribute);
    json_t *map = json_object_getn(record->attributes, (const char *)name.data, name.size);
    if (map == NULL || !counts_is_type(type)) {
        return merge_member(record, record->attributes, name, value, is_sum);
    }
    const char *item = NULL;
    json_t *number = NULL;
    bool agrees = true;
    json_object_foreach(value, item, number)
    {
        agrees = merge_member(record, map, bytes_text(item), number, is_sum) && agrees;
    }
    return agrees;
}

void
records_note_term(struct record *record, const struct field *field, struct bytes cell,
                  struct bytes item_name)
{
    if (!field->is_sum || !cell_is_unknown_number(cell)) {
        return;
    }
    if (record->unknown_terms == NULL) {
        record->unknown_terms = json_array();
    }
    json_add(record->unknown_terms,
             json_pack("[iIoo]", (int)field->content, (json_int_t)record->line, json_bytes(cell),
                       json_bytes(item_name)));
}

void
records_check_sums(const struct records *records, struct record *record)
{
    for (size_t i = 0; i < json_array_size(record->unknown_terms); i++) {
        int attribute = 0;
        json_int_t line = 0;
        const char *cell = NULL, *item = NULL;
        int failed = json_unpack(json_array_get(record->unknown_terms, i), "[iIss]", &attribute,
                                 &line, &cell, &item);
        QO_ASSERT(failed == 0);
        struct bytes name = machine_attribute_name(records->machine, (uint16_t)attribute);
        json_t *sum = json_object_getn(record->attributes, (const char *)name.data, name.size);
        if ((json_is_object(sum) ? json_object_get(sum, item) : sum) != NULL) {
            (void)record_reject(record,
                                "the sum `%.*s` is unknown, because line %lld has '%s'; write the "
                                "number there, or 0",
                                BYTES_FORMAT(name), (long long)line, cell);
        }
    }
}

/* Returns the first field of the attribute, which must have one. */
static const struct field *
find_field(const struct records *records, uint16_t attribute)
{
    const struct field *field = records->layout.fields;
    while (field->content != attribute) {
        field++;
        QO_ASSERT(field < records->layout.fields + records->layout.count);
    }
    return field;
}

void
records_put_sum_map(const struct records *records, uint16_t attribute, struct buf *out)
{
    const struct field *field = find_field(records, attribute);
    char rest[QO_NAME_MAX + 32];
    const char *times = field->is_negated ? "*-" : field->zeros > 0 ? "*" : "";
    (void)snprintf(rest, sizeof rest, "%s%.*s+=%.*s", times,
                   times[0] != '\0' ? field->zeros + 1 : 0,
                   field->zeros == ZEROS_OF_MONEY ? MONEY_WORD : LARGEST_FACTOR,
                   BYTES_FORMAT(machine_attribute_name(records->machine, attribute)));
    records_put_word(out, csv_title(records->csv, field->source), rest);
}

/* Rejects an order because an attribute differs in two rows of this order or of another one. */
static void
reject_item_column(const struct records *records, struct record *record, uint16_t attribute,
                   const uint64_t lines[2], bool is_own)
{
    const struct field *field = find_field(records, attribute);
    struct buf remedy = {0};
    if (field_is_number(records->machine, field) && !field->has_name) {
        buf_format(&remedy, "add up the items with --map ");
        records_put_sum_map(records, attribute, &remedy);
    } else {
        buf_format(&remedy, "correct these lines, or do not import the column");
    }
    (void)record_reject(
        record, "lines %llu and %llu of %s order have different values of `%.*s`%s; %.*s",
        (unsigned long long)lines[0], (unsigned long long)lines[1], is_own ? "the same" : "another",
        BYTES_FORMAT(machine_attribute_name(records->machine, attribute)),
        is_own ? "" : ", so its column describes items", BYTES_FORMAT(remedy));
    buf_free(&remedy);
}

/* If a column of numbers differs between the rows of any order, it describes items. Equal numbers
 * in it are then a coincidence, and must not count once. Other values cannot be meant as a sum. */
static bool
may_describe_items(const struct records *records, uint16_t attribute)
{
    enum machine_type type = machine_attribute_type(records->machine, attribute);
    return (type == MACHINE_INTEGER || type == MACHINE_NUMBER) &&
           !columns_is_sum(&records->columns, attribute);
}

bool
records_has_compared_column(const struct records *records)
{
    bool is_found = false;
    for (uint32_t i = 0; i < records->layout.count && !is_found; i++) {
        int32_t content = records->layout.fields[i].content;
        is_found = content >= 0 && may_describe_items(records, (uint16_t)content);
    }
    return is_found;
}

static void
join_attribute(struct records *records, struct record *record, const char *name, json_t *value,
               uint64_t line)
{
    uint16_t attribute = (uint16_t)machine_attribute_find(records->machine, bytes_text(name));
    struct joined_lines *joined = &records->joined[attribute];
    const uint64_t lines[2] = {record->line, line};
    bool is_compared =
        may_describe_items(records, attribute) && json_object_get(record->attributes, name) != NULL;
    bool agrees = records_merge(records, record, attribute, value);
    uint64_t *first = agrees ? joined->equal : joined->different;
    if (is_compared && first[0] == 0) {
        memcpy(first, lines, sizeof lines);
    }
    if (!agrees || (is_compared && joined->different[0] != 0)) {
        bool is_own = !agrees || joined->different[0] == record->line;
        reject_item_column(records, record, attribute, agrees ? joined->different : lines, is_own);
    }
}

/* Merges the values of one field from two rows into `*value`; 0 means that a row has no value.
 * Returns false if both rows have a value and the values differ. */
static bool
join_number(int64_t *value, int64_t more)
{
    bool agrees = *value == 0 || more == 0 || *value == more;
    *value = *value == 0 ? more : *value;
    return agrees;
}

/* Like join_number(), for `created_at`. Some shops record when each item was added. If the items
 * were added on the same day, the order was created with the first of them. */
static bool
join_created(const struct records *records, struct record *record, const struct record *more)
{
    if (record->created_us == 0) {
        record->created_day = more->created_day;
    }
    if (join_number(&record->created_us, more->created_us)) {
        return true;
    }
    if (more->created_us < record->created_us) {
        record->created_us = more->created_us;
    }
    return records->columns.items_count > 0 && record->created_day.us != 0 &&
           record->created_day.us == more->created_day.us;
}

/* Adds a row to `record->lines`. If the order already has an identical row, returns the line number
 * of that row, and otherwise 0. Looks the row up by its text, because comparing all pairs of rows
 * is too slow: an order with thousands of rows would need millions of comparisons. */
static unsigned long long
add_line(struct record *record, const json_t *source, uint64_t line)
{
    struct buf text = {0};
    for (size_t i = 0; i < json_array_size(source); i++) {
        const json_t *cell = json_array_get(source, i);
        buf_append(&text, json_string_value(cell), json_string_length(cell));
        buf_put_u8(&text, 0xff); /* The input is UTF-8 (tools/input.h), which has no such byte. */
    }
    const char *key = (const char *)text.data;
    json_int_t earlier = json_integer_value(json_object_getn(record->lines, key, text.size));
    if (earlier == 0) {
        (void)json_object_setn_new_nocheck(record->lines, key, text.size,
                                           json_integer((json_int_t)line));
    }
    buf_free(&text);
    return (unsigned long long)earlier;
}

void
records_join(struct records *records, struct record *record, struct record *more)
{
    const char *name = NULL;
    json_t *value = NULL;
    unsigned long long line = record->line, next = more->line;
    QO_PRE(record->id != NULL && more->id != NULL && strcmp(record->id, more->id) == 0);
    if (more->problem != NULL) {
        (void)record_reject(record, "line %llu of the same order: %s", next, more->problem);
    }
    if (!records->is_export && cell_is_placeholder(bytes_text(record->id))) {
        (void)record_reject(record,
                            "lines %llu and %llu have '%s' in place of an id; add their ids", line,
                            next, record->id);
    }
    if (record->unknown_terms == NULL) {
        record->unknown_terms = json_incref(more->unknown_terms);
    } else {
        (void)json_array_extend(record->unknown_terms, more->unknown_terms);
    }
    buf_append(&record->money_notes, more->money_notes.data, more->money_notes.size);
    if (record->rows == NULL) {
        record->rows = json_array();
        record->lines = json_object();
        (void)add_line(record, record->source, record->line);
    }
    unsigned long long equal = add_line(record, more->source, more->line);
    if (equal != 0 && !records->options->keeps_equal_rows) {
        (void)record_reject(record,
                            "lines %llu and %llu are equal; delete one of them, or add "
                            "--keep-equal-rows if both are items",
                            equal, next);
    }
    if (record->state >= 0 && more->state >= 0 && record->state != more->state) {
        (void)record_reject(record, "lines %llu and %llu of the same order have different states",
                            line, next);
    }
    record->state = record->state >= 0 ? record->state : more->state;
    if (!join_created(records, record, more) ||
        !join_number(&record->entered_us, more->entered_us)) {
        (void)record_reject(record, "lines %llu and %llu of the same order have different times",
                            line, next);
    }
    json_object_foreach(more->attributes, name, value)
    {
        join_attribute(records, record, name, value, more->line);
    }
    (void)json_array_append(record->rows, more->source);
}
