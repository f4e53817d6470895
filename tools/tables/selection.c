/* See selection.h. Thread: main. */
#include "selection.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/assert.h"
#include "members.h"
#include "tables/values.h"
#include "tools/json.h"

static struct condition *
use_condition(struct selection *selection, struct bytes name)
{
    struct condition *condition = selection->conditions;
    for (; condition < selection->conditions + selection->count; condition++) {
        if (csv_find_name(name, (const char *const *)&condition->name, 1) >= 0) {
            return condition;
        }
    }
    selection->count++;
    condition->name = memcpy(mem_zalloc(name.size + 1), name.data, name.size);
    condition->values = json_array();
    condition->unmatched = json_array();
    return condition;
}

bool
records_check_wheres(const struct record_options *options)
{
    for (uint32_t i = 0; i < options->wheres_count; i++) {
        const char *where = options->wheres[i];
        size_t size = strcspn(where, "=");
        /* Titles match without their punctuation, so `Status!=Failed` would select the failures. */
        if (size == 0 || where[size] == '\0' || where[size + 1] == '=' ||
            strcspn(where, "!<>~^") < size) {
            fprintf(stderr, "--where takes COLUMN=VALUE, not '%s'; repeat it for each value.\n",
                    where);
            return false;
        }
    }
    return true;
}

void
selection_make(struct selection *selection, const struct record_options *options,
               const struct layout *layout)
{
    QO_PRE(options->wheres_count <= RECORD_WHERES_MAX);
    *selection = (struct selection){.layout = layout, .id_column = -1};
    for (uint32_t i = 0; i < options->wheres_count; i++) {
        const char *where = options->wheres[i], *equals = strchr(where, '=');
        QO_PRE(equals != NULL);
        struct condition *condition =
            use_condition(selection, bytes_make(where, (size_t)(equals - where)));
        json_add(condition->values, json_string_nocheck(equals + 1));
        json_add(condition->unmatched, json_string_nocheck(equals + 1));
    }
}

void
selection_free(struct selection *selection)
{
    while (selection->count > 0) {
        struct condition *condition = &selection->conditions[--selection->count];
        mem_free(condition->name);
        json_decref(condition->values);
        json_decref(condition->unmatched);
        seen_free(&condition->matching);
        seen_free(&condition->differing);
    }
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

/* Returns the index of the first value that equals the text, or -1. */
static int32_t
find_value(json_t *values, struct bytes text)
{
    struct buf narrow_text = {0}, narrow_value = {0};
    int32_t found = -1;
    text = trim_spaces(value_half_width(text, &narrow_text));
    for (size_t i = 0; i < json_array_size(values) && found < 0; i++) {
        struct bytes value = bytes_text(json_string_value(json_array_get(values, i)));
        value = trim_spaces(value_half_width(value, &narrow_value));
        if (value.size == text.size &&
            strncasecmp((const char *)value.data, (const char *)text.data, text.size) == 0) {
            found = (int32_t)i;
        }
    }
    buf_free(&narrow_text);
    buf_free(&narrow_value);
    return found;
}

bool
selection_allows(const struct condition *condition, struct bytes text)
{
    return find_value(condition->values, text) >= 0;
}

void
selection_note_cell(struct condition *condition, struct bytes text)
{
    int32_t index = 0;
    while ((index = find_value(condition->unmatched, text)) >= 0) {
        (void)json_array_remove(condition->unmatched, (size_t)index);
    }
}

/* -- Tables ---------------------------------------------------------------------------------- */

void
selection_find_columns(struct selection *selection, const struct csv *csv)
{
    for (uint32_t i = 0; i < selection->count; i++) {
        selection->conditions[i].column = csv_find_column(csv, selection->conditions[i].name);
    }
}

struct bytes
selection_cell(const struct selection *selection, const struct csv_row *row, uint32_t column)
{
    return value_from_sheet(row_cell(selection->layout, row, column, COLUMN_ID));
}

static void
copy_order_id(const struct selection *selection, const struct csv_row *row, char out[QO_ID_MAX + 1])
{
    struct bytes id = selection_cell(selection, row, (uint32_t)selection->id_column);
    (void)snprintf(out, QO_ID_MAX + 1, "%.*s", BYTES_FORMAT(id));
}

void
selection_read_orders(struct selection *selection, struct csv *csv, uint32_t id_column)
{
    struct csv_row row;
    char id[QO_ID_MAX + 1];
    selection->id_column = (int32_t)id_column;
    selection->has_items = selection->layout->count > csv_columns_count(csv);
    while (csv_next(csv, &row)) {
        copy_order_id(selection, &row, id);
        for (uint32_t i = 0; i < selection->count && row.problem == NULL && id[0] != '\0'; i++) {
            struct condition *one = &selection->conditions[i];
            struct bytes cell = selection_cell(selection, &row, (uint32_t)one->column);
            if (cell.size > 0) {
                (void)seen_add(selection_allows(one, cell) ? &one->matching : &one->differing, id,
                               row.line);
            }
        }
    }
}

/* The cells of a malformed row may have shifted. If any has the value, the row is selected, so that
 * it is reported. */
static bool
matches_alone(const struct selection *selection, const struct condition *condition,
              const struct csv_row *row)
{
    for (uint32_t i = 0; i < row->count; i++) {
        if ((row->problem != NULL || (int32_t)i == condition->column) &&
            selection_allows(condition, selection_cell(selection, row, i))) {
            return true;
        }
    }
    return false;
}

bool
selection_row_meets(const struct selection *selection, const struct condition *condition,
                    const struct csv_row *row)
{
    char id[QO_ID_MAX + 1];
    bool matches = matches_alone(selection, condition, row);
    if (selection->id_column < 0 ||
        (row->problem == NULL &&
         selection_cell(selection, row, (uint32_t)condition->column).size > 0)) {
        return matches;
    }
    copy_order_id(selection, row, id);
    if (id[0] == '\0') {
        return matches || selection->has_items; /* It may be an item of an adjacent order. */
    }
    bool has_match = seen_find(&condition->matching, id) != 0;
    bool has_other = seen_find(&condition->differing, id) != 0;
    return row->problem != NULL     ? matches || has_match
           : has_match != has_other ? has_match
                                    : matches;
}

bool
selection_has_row(const struct selection *selection, const struct csv_row *row)
{
    bool matches = true;
    for (uint32_t i = 0; i < selection->count && matches; i++) {
        matches = selection_row_meets(selection, &selection->conditions[i], row);
    }
    return matches;
}

bool
selection_follows_order(const struct selection *selection, const struct csv_row *row)
{
    bool matches = true;
    for (uint32_t i = 0; i < selection->count && matches; i++) {
        matches = matches_alone(selection, &selection->conditions[i], row);
    }
    return matches != selection_has_row(selection, row);
}

/* -- JSON ------------------------------------------------------------------------------------ */

json_t *
selection_member(json_t *object, const char *name)
{
    json_t *value = members_find(object, name);
    value = value != NULL ? value : members_find(json_object_get(object, "attributes"), name);
    if (value == NULL || json_is_string(value)) {
        return json_incref(value);
    }
    char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT | JSON_REAL_PRECISION(15));
    json_t *string = json_string(json_is_null(value) ? "" : text);
    free(text);
    return string;
}

bool
selection_has_object(const struct selection *selection, json_t *object)
{
    bool matches = true;
    for (uint32_t i = 0; i < selection->count && matches && json_is_object(object); i++) {
        json_t *text = selection_member(object, selection->conditions[i].name);
        matches = selection_allows(&selection->conditions[i],
                                   bytes_text(text != NULL ? json_string_value(text) : ""));
        json_decref(text);
    }
    return matches;
}
