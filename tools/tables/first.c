/* Reads the first record of a file before its machine is known. Thread: main. */
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "records_state.h"

static void
read_first_member(const struct records *records, const char *name, char *out, size_t out_size)
{
    struct items *items = items_open(records->input);
    struct item item;
    bool is_selected = false;
    while (!is_selected && items_next(items, &item)) {
        const char *text = json_string_value(json_object_get(item.value, name));
        is_selected = selection_has_object(&records->selection, item.value);
        if (text != NULL && (is_selected || out[0] == '\0')) {
            (void)snprintf(out, out_size, "%s", text);
        }
        json_decref(item.value);
    }
    items_close(items);
}

static void
read_first_cell(struct records *records, const char *name, char *out, size_t out_size)
{
    char why[CSV_WHY_SIZE];
    struct csv *csv = csv_open(records->input, &name, 1, why);
    struct csv_row row;
    bool is_selected = false;
    if (csv == NULL) {
        return;
    }
    selection_find_columns(&records->selection, csv);
    while (!is_selected && csv_column(csv, 0) >= 0 && csv_next(csv, &row)) {
        is_selected = selection_has_row(&records->selection, &row);
        if (is_selected || out[0] == '\0') {
            (void)snprintf(out, out_size, "%.*s", BYTES_FORMAT(row.cells[csv_column(csv, 0)]));
        }
    }
    csv_close(csv);
}

/* Copies to `out` the string that the first selected record has in the column or key `name`, or "".
 * If no record is selected, uses another one, so that records_begin() can report the cause. */
static void
read_first(struct records *records, const char *name, char *out, size_t out_size)
{
    QO_PRE(records->machine == NULL);
    out[0] = '\0';
    if (items_look_like_json(records->input)) {
        read_first_member(records, name, out, out_size);
    } else {
        read_first_cell(records, name, out, out_size);
    }
}

const char *
records_machine_name(struct records *records)
{
    read_first(records, "machine", records->machine_name, sizeof records->machine_name);
    return records->machine_name;
}

void
records_first_id(struct records *records, char out[QO_ID_MAX + 1])
{
    char name[QO_ID_MAX + 1] = "id";
    for (uint32_t i = 0; i < records->options->maps_count; i++) {
        const char *map = records->options->maps[i];
        const char *equals = strrchr(map, '=');
        if (equals != NULL && strcmp(equals, "=id") == 0) {
            (void)snprintf(name, sizeof name, "%.*s", (int)(equals - map), map);
        }
    }
    read_first(records, name, out, QO_ID_MAX + 1);
}
