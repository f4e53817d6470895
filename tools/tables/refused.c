/* Writes the file of refused records: those that are invalid or that the cluster has refused. The
 * user can correct this file and import it again. Thread: main. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "records_state.h"
#include "tables/values.h"
#include "tools/json.h"

/* Appends a cell as it was read, but puts an apostrophe before text that a spreadsheet would run as
 * a formula. Numbers need no apostrophe. A long number that a spreadsheet has shortened (1.23E+12)
 * must not get one: it has lost digits, and with an apostrophe the next import would no longer
 * reject it. */
static void
put_cell(const struct records *records, struct buf *out, const char *text, size_t size)
{
    struct buf harmless = {0};
    struct bytes cell = {(const uint8_t *)text, size};
    double number = 0;
    char why[VALUE_WHY_SIZE];
    if (size > 0 && !value_read_number(cell, &number, why) && !value_is_shortened(cell)) {
        value_for_sheet(&harmless, value_from_sheet(cell));
        cell = buf_bytes(&harmless);
    }
    csv_put(out, cell);
    buf_put_u8(out, (uint8_t)csv_delimiter(records->csv));
    buf_free(&harmless);
}

/* Returns whether the column contains the reasons or ids of records that were refused earlier. The
 * input has such a column if it is itself a corrected file of refused records. The new file omits
 * this column, and has the new reasons in its last column. */
static bool
has_old_problems(const struct records *records, uint32_t column)
{
    static const char *const names[] = {RECORD_REFUSED_BECAUSE, RECORD_REFUSED_ID};
    return csv_find_name(csv_title(records->csv, column), names,
                         records->options->has_refused_ids ? 2 : 1) >= 0;
}

void
records_read_refused_id(const struct records *records, struct record *record)
{
    static const char *const names[] = {RECORD_REFUSED_ID};
    json_t *value = json_object_get(record->source, RECORD_REFUSED_ID);
    for (uint32_t i = 0; records->csv != NULL && i < csv_columns_count(records->csv); i++) {
        if (csv_find_name(csv_title(records->csv, i), names, 1) >= 0) {
            value = json_array_get(record->source, i);
        }
    }
    if (value != NULL && !json_is_null(value)) {
        bool fits = json_is_string(value) && json_string_length(value) < RECORD_ID_SIZE;
        (void)snprintf(record->refused_id, RECORD_ID_SIZE, "%s",
                       fits ? json_string_value(value) : "?");
    }
}

void
records_put_head(const struct records *records, struct buf *out)
{
    if (records->csv == NULL) {
        return;
    }
    buf_append(out, CSV_MARK, sizeof CSV_MARK - 1);
    for (uint32_t i = 0; i < csv_columns_count(records->csv); i++) {
        struct bytes title = csv_title(records->csv, i);
        if (!has_old_problems(records, i)) {
            put_cell(records, out, (const char *)title.data, title.size);
        }
    }
    if (records->options->has_refused_ids) {
        put_cell(records, out, RECORD_REFUSED_ID, strlen(RECORD_REFUSED_ID));
    }
    buf_append(out, RECORD_REFUSED_BECAUSE "\n", sizeof RECORD_REFUSED_BECAUSE);
}

static bool
holds_numbers(const struct records *records, uint32_t column)
{
    for (uint32_t i = 0; i < records->layout.count; i++) {
        const struct field *field = &records->layout.fields[i];
        if (field->source == column && field_is_number(records->machine, field)) {
            return true;
        }
    }
    return false;
}

/* Reports whether a spreadsheet would drop leading zeros or digits of the payment's id in this
 * cell. The row would then count again when a later file has its real id. */
static bool
is_fragile_id(const struct records *records, uint32_t column, const char *cell)
{
    enum { EXACT_DIGITS_MAX = 11 }; /* Longer numbers are saved with an exponent. */
    size_t size = strlen(cell);
    bool is_id = records->options->rows_are_creations
                     ? records->layout.fields[column].content == COLUMN_ID
                     : (int32_t)column == records->request_id_column;
    return is_id && !records->layout.is_exact && size > (cell[0] == '0' ? 2 : EXACT_DIGITS_MAX) &&
           strspn(cell, "0123456789") == size;
}

/* Appends a row and the reason why it was refused. A number such as `1.250` can mean 1.25 or 1250,
 * and only other rows of the table show which (amounts.h). These rows may be missing from the new
 * file, so the number is rewritten in an unambiguous form. A row with more cells than columns keeps
 * all its cells, because their columns are unknown. */
static void
put_refused_row(const struct records *records, json_t *cells, const char *id, const char *reason,
                struct buf *out)
{
    struct buf number = {0}, narrow = {0};
    bool is_aligned = json_array_size(cells) == csv_columns_count(records->csv);
    for (uint32_t i = 0; i < json_array_size(cells); i++) {
        json_t *value = json_array_get(cells, i);
        struct bytes cell = {(const uint8_t *)json_string_value(value), json_string_length(value)};
        if (is_aligned && records->survey != NULL && cell.size > 0 && holds_numbers(records, i)) {
            cell = amount_unambiguous(&records->survey->style, amount_to_ascii(cell, &narrow),
                                      &number);
        }
        if (is_aligned && is_fragile_id(records, i, json_string_value(value))) {
            buf_put_u8(out, '\''); /* row_cell() removes it. */
        }
        if (!is_aligned || !has_old_problems(records, i)) {
            put_cell(records, out, (const char *)cell.data, cell.size);
        }
    }
    buf_free(&number);
    buf_free(&narrow);
    if (records->options->has_refused_ids) {
        put_cell(records, out, id, strlen(id));
    }
    csv_put(out, bytes_text(reason));
}

void
records_put_refused(const struct records *records, const struct record *record, struct buf *out)
{
    char reason[RECORD_WHY_SIZE + 32];
    QO_PRE(record->problem != NULL);
    (void)snprintf(reason, sizeof reason, "line %llu: %s", (unsigned long long)record->line,
                   record->problem);
    if (records->csv == NULL) {
        json_t *object = json_is_object(record->source) ? json_copy(record->source) : json_object();
        if (records->options->has_refused_ids) {
            json_set(object, RECORD_REFUSED_ID, json_text(record->refused_id));
        }
        json_set(object, RECORD_REFUSED_BECAUSE, json_text(reason));
        char *text = json_print(object, JSON_COMPACT);
        buf_append(out, text, strlen(text));
        free(text);
        json_decref(object);
    } else {
        put_refused_row(records, record->source, record->refused_id, reason, out);
        for (size_t i = 0; i < json_array_size(record->rows); i++) {
            buf_put_u8(out, '\n');
            put_refused_row(records, json_array_get(record->rows, i), record->refused_id, reason,
                            out);
        }
    }
    buf_put_u8(out, '\n');
}
