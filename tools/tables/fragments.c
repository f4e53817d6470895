/* Rejects the rows of a table that would give an order only some of its values, or those of another
 * order. Thread: main. */
#include <stdio.h>

#include "records_state.h"

static uint64_t
find_stray_quote(const struct records *records, const struct csv_row *row)
{
    return records->is_export ? 0 : row->stray_quote_line;
}

/* Returns the line of a row that --where excludes from this row's selected order, or 0. */
static uint64_t
find_split(const struct records *records, const struct csv_row *row)
{
    const struct selection *selection = &records->selection;
    char id[QO_ID_MAX + 1];
    if (records->exclusions.result.split == 0 || records->options->rows_are_resources) {
        return 0;
    }
    struct bytes cell = selection_cell(selection, row, (uint32_t)selection->id_column);
    (void)snprintf(id, sizeof id, "%.*s", BYTES_FORMAT(cell));
    return seen_find(&records->exclusions.split, id);
}

bool
records_is_fragment(const struct records *records, const struct csv_row *row)
{
    return find_stray_quote(records, row) != 0 || find_split(records, row) != 0;
}

bool
records_reject_fragment(struct records *records, struct record *record, const struct csv_row *row)
{
    unsigned long long quote = find_stray_quote(records, row), previous = records->stray_quote_line;
    unsigned long long split = find_split(records, row);
    records->stray_quote_line = quote;
    if (quote != 0) {
        (void)record_reject(record,
                            "the quote in line %llu is closed only in a later row; remove it, or "
                            "if the cell really has these lines, use a JSON file",
                            quote);
    } else if (previous != 0 && previous < row->line && records->columns.items_count > 0) {
        (void)record_reject(record, "the quote in line %llu may hide items of this order",
                            previous);
    } else if (split != 0) {
        (void)record_reject(
            record,
            "--where excludes line %llu, which is part of this order; select all of "
            "its rows, or delete those that it should not have",
            split);
    }
    return record->problem != NULL;
}
