/* Joins the rows of one order in a table that a user imports. Many such tables have a row for each
 * item of an order, and only the first of these rows has the values that belong to the whole order.
 * Thread: main. */
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "files/records_state.h"
#include "tools/json.h"

static void
add_counts(json_t *counts, json_t *more)
{
    const char *name = NULL;
    json_t *count = NULL;
    json_object_foreach(more, name, count)
    {
        json_int_t sum =
            json_integer_value(json_object_get(counts, name)) + json_integer_value(count);
        json_set(counts, name, json_integer(sum));
    }
}

/* Adds the amounts of another row. Returns false if a name has a different amount there. */
static bool
join_amounts(json_t *amounts, json_t *more)
{
    const char *name = NULL;
    json_t *amount = NULL;
    json_object_foreach(more, name, amount)
    {
        json_t *first = json_object_get(amounts, name);
        if (first != NULL && json_equal(first, amount) == 0) {
            return false;
        }
        (void)json_object_set(amounts, name, amount);
    }
    return true;
}

static bool
has_type(const struct records *records, const char *name, enum machine_type type)
{
    int32_t attribute = machine_attribute_find(records->machine, bytes_text(name));
    return attribute >= 0 && machine_attribute_type(records->machine, (uint16_t)attribute) == type;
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

/* Adds a row to `record->lines`. If the order already has an identical row, returns the line number
 * of that row, and otherwise 0. Looks the row up by its text, because comparing all pairs of rows
 * is too slow: an order with thousands of rows would need millions of comparisons. */
static unsigned long long
add_line(struct record *record, const json_t *source, uint64_t line)
{
    char *text = json_dumps(source, JSON_COMPACT);
    QO_ASSERT(text != NULL); /* The input is valid UTF-8 (tools/input.h). */
    json_int_t earlier = json_integer_value(json_object_get(record->lines, text));
    if (earlier == 0) {
        json_set(record->lines, text, json_integer((json_int_t)line));
    }
    free(text);
    return (unsigned long long)earlier;
}

void
records_join(const struct records *records, struct record *record, struct record *more)
{
    const char *name = NULL;
    json_t *value = NULL;
    unsigned long long line = record->line, next = more->line;
    QO_PRE(record->id != NULL && more->id != NULL && strcmp(record->id, more->id) == 0);
    if (more->problem != NULL) {
        (void)record_reject(record, "line %llu of the same order: %s", next, more->problem);
    }
    if (record->rows == NULL) {
        record->rows = json_array();
        record->lines = json_object();
        (void)add_line(record, record->source, record->line);
    }
    unsigned long long equal = add_line(record, more->source, more->line);
    if (equal != 0) {
        (void)record_reject(record,
                            "lines %llu and %llu are equal; delete one of them, or add up "
                            "their counts",
                            equal, next);
    }
    if (record->state >= 0 && more->state >= 0 && record->state != more->state) {
        (void)record_reject(record, "lines %llu and %llu of the same order have different states",
                            line, next);
    }
    record->state = record->state >= 0 ? record->state : more->state;
    if (!join_number(&record->created_us, more->created_us) ||
        !join_number(&record->entered_us, more->entered_us)) {
        (void)record_reject(record, "lines %llu and %llu of the same order have different times",
                            line, next);
    }
    json_object_foreach(more->attributes, name, value)
    {
        json_t *first = json_object_get(record->attributes, name);
        if (first == NULL) {
            (void)json_object_set(record->attributes, name, value);
        } else if (has_type(records, name, MACHINE_COUNTS)) {
            add_counts(first, value);
        } else if (has_type(records, name, MACHINE_AMOUNTS) ? !join_amounts(first, value)
                                                            : json_equal(first, value) == 0) {
            (void)record_reject(record,
                                "lines %llu and %llu of the same order have different values of "
                                "`%s`",
                                line, next, name);
        }
    }
    (void)json_array_append(record->rows, more->source);
}
