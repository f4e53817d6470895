/* See survey.h. Thread: main. */
#include "files/survey.h"

#include <stdio.h>
#include <string.h>

#include "tools/values.h"

const char *
survey_form(const char *id, struct buf *out)
{
    size_t size = strlen(id), start = 0;
    size_t digits = strspn(id, "0123456789");
    buf_clear(out);
    if (digits > 0 && (digits == size || strcmp(id + digits, ".0") == 0)) {
        start = strspn(id, "0");
        start = start == digits ? digits - 1 : start;
        size = digits;
    }
    buf_append(out, id + start, size - start);
    buf_put_u8(out, '\0');
    return (const char *)out->data;
}

/* -- Numbers --------------------------------------------------------------------------------- */

bool
survey_is_number(const struct machine *machine, int32_t content)
{
    if (content < 0) {
        return false;
    }
    enum machine_type type = machine_attribute_type(machine, (uint16_t)content);
    return type == MACHINE_INTEGER || type == MACHINE_NUMBER;
}

/* Remembers the first cell that has decimals although its column is for whole numbers. It is not
 * known yet whether the table uses decimal points or decimal commas, so a result is kept for each
 * case. */
static void
observe_decimals(struct survey *survey, uint32_t column, struct bytes cell, uint64_t line,
                 struct buf *buf)
{
    for (uint32_t i = 0; i < 2; i++) {
        const struct amount_style style = {.has_points = i == 0, .has_commas = i == 1};
        struct survey_decimals *found = &survey->decimals[i][column];
        if (found->line == 0 && amount_has_fraction(amount_plain(&style, cell, buf))) {
            found->line = line;
            (void)snprintf(found->text, sizeof found->text, "%.*s", BYTES_FORMAT(cell));
        }
    }
}

const struct survey_decimals *
survey_decimals_of(const struct survey *survey, uint32_t column)
{
    bool has_commas = survey->style.has_commas && !survey->style.has_points;
    const struct survey_decimals *found = &survey->decimals[has_commas ? 1 : 0][column];
    return found->line != 0 ? found : NULL;
}

/* -- Rows that are not orders ---------------------------------------------------------------- */

static bool
is_total_word(struct bytes cell)
{
    static const char *const words[] = {"total", "totals",      "sum",     "sums",
                                        "summe", "gesamt",      "somme",   "totale",
                                        "suma",  "grand total", "subtotal"};
    return csv_find_name(cell, words, sizeof words / sizeof words[0]) >= 0;
}

/* Returns whether the cell is a number with a decimal point or a decimal comma. */
static bool
is_number(struct bytes cell)
{
    struct buf plain = {0};
    bool found = false;
    for (uint32_t i = 0; i < 2 && !found; i++) {
        const struct amount_style style = {.has_points = i == 0, .has_commas = i == 1};
        char unused[VALUE_WHY_SIZE];
        double number = 0;
        found = value_read_number(amount_plain(&style, cell, &plain), &number, unused);
    }
    buf_free(&plain);
    return found;
}

struct row_kind {
    bool has_id, has_state, has_total_word, has_number, has_other;
};

static struct row_kind
describe_row(const struct csv_row *row, uint32_t columns, const struct machine *machine,
             const int32_t *contents)
{
    struct row_kind kind = {.has_id = false};
    for (uint32_t i = 0; i < columns; i++) {
        struct bytes cell = row->cells[i];
        if (cell.size == 0) {
            continue;
        }
        if (is_total_word(cell)) {
            kind.has_total_word = true;
        } else if (contents[i] == COLUMN_ID) {
            kind.has_id = true;
        } else if (contents[i] == COLUMN_STATE) {
            kind.has_state = true;
        } else if (contents[i] == COLUMN_IGNORED || survey_is_number(machine, contents[i])) {
            kind.has_number = kind.has_number || is_number(cell);
        } else {
            kind.has_other = true;
        }
    }
    return kind;
}

/* -- Ids ------------------------------------------------------------------------------------- */

static void
observe_id(struct survey *survey, struct bytes cell, uint64_t line, struct buf *last,
           struct buf *form)
{
    char id[QO_ID_MAX + 1];
    if (cell.size == 0 || cell.size > QO_ID_MAX) {
        buf_clear(last); /* The rows before and after this one are not joined. */
        return;
    }
    if (last->size == cell.size && memcmp(last->data, cell.data, cell.size) == 0) {
        return; /* Another row of the same order. */
    }
    (void)snprintf(id, sizeof id, "%.*s", BYTES_FORMAT(cell));
    buf_clear(last);
    buf_append(last, cell.data, cell.size);
    uint64_t before = seen_add(&survey->ids, id, line);
    if (before != 0) {
        (void)seen_add(&survey->apart, id, line);
        return;
    }
    before = seen_add(&survey->forms, survey_form(id, form), line);
    if (before != 0) {
        (void)seen_add(&survey->similar, survey_form(id, form), line);
    }
}

bool
survey_apart(const struct survey *survey, const char *id, uint64_t lines_out[2])
{
    lines_out[0] = seen_find(&survey->ids, id);
    lines_out[1] = seen_find(&survey->apart, id);
    return lines_out[1] != 0;
}

bool
survey_similar(const struct survey *survey, const char *id, uint64_t lines_out[2])
{
    struct buf form = {0};
    lines_out[0] = seen_find(&survey->forms, survey_form(id, &form));
    lines_out[1] = seen_find(&survey->similar, (const char *)form.data);
    buf_free(&form);
    return lines_out[1] != 0;
}

/* -- Keys ------------------------------------------------------------------------------------ */

enum { COLUMN_KEY_SIZE = sizeof "4294967295/" + QO_ID_MAX };

bool
survey_is_key(const struct machine *machine, int32_t content)
{
    return content >= 0 && machine_attribute_type(machine, (uint16_t)content) == MACHINE_STRING &&
           (machine_attribute_indexed(machine, (uint16_t)content) ||
            machine_attribute_unique(machine, (uint16_t)content));
}

static size_t
count_digits(struct bytes text)
{
    size_t digits = 0;
    while (digits < text.size && text.data[digits] >= '0' && text.data[digits] <= '9') {
        digits++;
    }
    return digits;
}

bool
survey_has_added_decimal(struct bytes text)
{
    size_t digits = count_digits(text);
    return digits > 0 &&
           bytes_equal(bytes_make(text.data + digits, text.size - digits), bytes_text(".0"));
}

/* Writes "COLUMN/FORM", where FORM is the normalised cell (survey_form()). Returns false if the
 * cell is not a number, because only numbers can be written differently and still have the same
 * form, such as 007 and 7. */
static bool
make_value_form(uint32_t column, struct bytes cell, char out[COLUMN_KEY_SIZE])
{
    char text[QO_ID_MAX + 1];
    struct buf form = {0};
    if (cell.size == 0 || cell.size > QO_ID_MAX ||
        (count_digits(cell) < cell.size && !survey_has_added_decimal(cell))) {
        return false;
    }
    (void)snprintf(text, sizeof text, "%.*s", BYTES_FORMAT(cell));
    (void)snprintf(out, COLUMN_KEY_SIZE, "%u/%s", column, survey_form(text, &form));
    buf_free(&form);
    return true;
}

static void
observe_value(struct survey *survey, uint32_t column, struct bytes cell, uint64_t line)
{
    char value[COLUMN_KEY_SIZE], form[COLUMN_KEY_SIZE];
    if (!make_value_form(column, cell, form)) {
        return;
    }
    (void)snprintf(value, sizeof value, "%u/%.*s", column, BYTES_FORMAT(cell));
    if (seen_add(&survey->values, value, line) == 0 &&
        seen_add(&survey->value_forms, form, line) != 0) {
        (void)seen_add(&survey->similar_values, form, line);
    }
    struct survey_decimals *added = &survey->added_decimals[column];
    if (added->line == 0 && survey_has_added_decimal(cell)) {
        added->line = line;
        (void)snprintf(added->text, sizeof added->text, "%.*s", BYTES_FORMAT(cell));
    }
}

bool
survey_similar_value(const struct survey *survey, uint32_t column, struct bytes cell,
                     uint64_t lines_out[2])
{
    char form[COLUMN_KEY_SIZE];
    if (survey->similar_values.count == 0 || !make_value_form(column, cell, form)) {
        return false;
    }
    lines_out[0] = seen_find(&survey->value_forms, form);
    lines_out[1] = seen_find(&survey->similar_values, form);
    return lines_out[1] != 0;
}

/* -- The table ------------------------------------------------------------------------------- */

void
survey_read(struct survey *survey, struct csv *csv, const struct machine *machine,
            const int32_t *contents)
{
    struct csv_row row;
    struct buf last = {0}, form = {0}, narrow = {0};
    struct row_kind kind = {.has_id = false};
    uint32_t columns = csv_columns_count(csv);
    uint64_t rows = 0, last_line = 0;
    bool has_details = false; /* Some row has more than an id and numbers. */
    while (csv_next(csv, &row)) {
        for (uint32_t i = 0; i < columns; i++) {
            if (contents[i] == COLUMN_ID) {
                observe_id(survey, value_from_sheet(row.cells[i]), row.line, &last, &form);
            }
        }
        if (row.problem != NULL) {
            continue;
        }
        kind = describe_row(&row, columns, machine, contents);
        last_line = row.line;
        has_details = has_details || kind.has_state || kind.has_other;
        if (rows++ == 0 && !kind.has_id && !kind.has_state && !kind.has_number && !kind.has_other) {
            survey->units_line = row.line;
            continue;
        }
        for (uint32_t i = 0; i < columns; i++) {
            if (survey_is_key(machine, contents[i])) {
                observe_value(survey, i, row.cells[i], row.line);
            } else if (survey_is_number(machine, contents[i])) {
                struct bytes cell = value_half_width(value_from_sheet(row.cells[i]), &narrow);
                amount_observe(&survey->style, cell);
                if (machine_attribute_type(machine, (uint16_t)contents[i]) == MACHINE_INTEGER) {
                    observe_decimals(survey, i, cell, row.line, &form);
                }
            }
        }
    }
    /* Suppose that the last row has numbers, but no id, state or other attribute. It is a row of
     * totals if it also has a word such as `Total`, or if other rows do have a state or other
     * attributes. Otherwise it may be an order whose id is missing. */
    if (rows > 1 && !kind.has_id && !kind.has_state && !kind.has_other && kind.has_number &&
        (kind.has_total_word || has_details)) {
        survey->totals_line = last_line;
    }
    buf_free(&last);
    buf_free(&form);
    buf_free(&narrow);
}

/* -- JSON ------------------------------------------------------------------------------------ */

static void
observe_members(struct survey *survey, const struct columns *columns, const struct item *item,
                json_t *object, bool is_inner)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(object, key, value)
    {
        int32_t content = columns_of_key(columns, key, is_inner);
        int64_t integer = 0;
        if (content < 0 ||
            machine_attribute_type(columns->machine, (uint16_t)content) != MACHINE_INTEGER) {
            continue;
        }
        struct survey_decimals *found = &survey->decimals[0][content];
        if (found->line != 0) {
            continue;
        }
        if (json_is_real(value) && !value_integer_of(json_real_value(value), &integer)) {
            found->line = item->line;
            (void)snprintf(found->text, sizeof found->text, "%.15g", json_real_value(value));
        } else if (json_is_string(value) &&
                   amount_has_fraction(bytes_text(json_string_value(value)))) {
            found->line = item->line;
            (void)snprintf(found->text, sizeof found->text, "%s", json_string_value(value));
        }
    }
}

void
survey_read_items(struct survey *survey, struct items *items, const struct columns *columns)
{
    struct item item;
    while (items_next(items, &item)) {
        observe_members(survey, columns, &item, item.value, false);
        observe_members(survey, columns, &item, json_object_get(item.value, "attributes"), true);
        json_decref(item.value);
    }
}

void
survey_free(struct survey *survey)
{
    seen_free(&survey->ids);
    seen_free(&survey->forms);
    seen_free(&survey->apart);
    seen_free(&survey->similar);
    seen_free(&survey->values);
    seen_free(&survey->value_forms);
    seen_free(&survey->similar_values);
}
