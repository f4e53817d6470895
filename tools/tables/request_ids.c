/* Reads the request id of a record from the option `request_id_column`. Thread: main. */
#include <stdio.h>
#include <string.h>

#include "records_state.h"
#include "tables/values.h"

/* `raw` is the id before value_from_sheet(). */
static void
set_request_id(const struct records *records, struct record *record, struct bytes raw,
               struct bytes id)
{
    char why[VALUE_WHY_SIZE];
    bool is_text = value_is_text(id, why);
    if (is_text && id.size <= QO_REQUEST_ID_MAX) {
        (void)snprintf(record->request_id, sizeof record->request_id, "%.*s", BYTES_FORMAT(id));
    }
    if (id.size > QO_REQUEST_ID_MAX) {
        (void)record_reject(record, "the request id is longer than %u bytes", QO_REQUEST_ID_MAX);
    } else if (!is_text) {
        (void)record_reject(record, "the request id %s", why);
    } else if (strspn(record->request_id, " ") == id.size) {
        (void)record_reject(record, "the request id in '%s' is missing",
                            records->options->request_id_column);
    } else if (cell_is_missing_reference(raw)) {
        (void)record_reject(record, "the request id '%s' is a placeholder; write the real value",
                            record->request_id);
    } else if (id.data[0] == ' ' || id.data[id.size - 1] == ' ') {
        (void)record_reject(record, "the request id begins or ends with a space; remove it");
    } else {
        records_check_id(records, record, "request id", raw);
    }
}

void
records_read_request_id_cell(const struct records *records, struct record *record,
                             const struct csv_row *row)
{
    if (records->request_id_column >= 0 && row->problem == NULL) {
        struct bytes cell =
            row_cell(&records->layout, row, (uint32_t)records->request_id_column, COLUMN_ID);
        set_request_id(records, record, cell, value_from_sheet(cell));
    }
}

void
records_read_request_id_member(const struct records *records, struct record *record)
{
    const char *name = records->options->request_id_column;
    if (name == NULL) {
        return;
    }
    char digits[sizeof "-9223372036854775808"] = "";
    json_t *value = members_find(record->source, name);
    if (json_is_integer(value)) {
        (void)snprintf(digits, sizeof digits, "%lld", (long long)json_integer_value(value));
    } else if (value != NULL && !json_is_null(value) && !json_is_string(value)) {
        (void)record_reject(record, "the request id in '%s' must be a string", name);
    }
    struct bytes id = json_is_string(value)
                          ? bytes_make(json_string_value(value), json_string_length(value))
                          : bytes_text(digits);
    set_request_id(records, record, id, id);
}
