/*
 * rows: recognises the rows of a table that are not orders, and the cells that are not values.
 *
 * Thread: main.
 */
#ifndef TOOLS_FILES_ROWS_H
#define TOOLS_FILES_ROWS_H

#include "columns.h"
#include "tables/csv.h"

enum { FIELDS_MAX = (int)CSV_COLUMNS_MAX + (int)RECORD_MAPS_MAX };

/* The meaning of a table's columns. Field n is column n. The fields of item maps (columns.h) follow
 * them, because a column can be in several of these maps. */
struct layout {
    const struct machine *machine;
    struct field fields[FIELDS_MAX];
    uint32_t count;
    bool has_resources;
    bool is_exact; /* Every cell is a value, as in the tables of `order export`. */
};

enum row_role {
    ROW_ORDER,
    ROW_UNITS_OR_ORDER,  /* No id, state, number or other value; units if it is the first row. */
    ROW_TOTALS_OR_ORDER, /* Only numbers; totals if it is the last row. */
    ROW_TOTALS,
    ROW_DOUBTFUL_TOTALS, /* The id is a word such as `Total`, but the row has more than numbers. */
    ROW_HEADER,          /* The header again, as in two files that were concatenated. */
    ROW_OTHER_HEADER,    /* A header with other columns, or in another sequence. */
    ROW_FOOTER,
    ROW_RULE, /* Only dashes or the like. */
};

/* `has_details_out` is set if the row has more than an id and numbers. */
enum row_role row_role(const struct layout *layout, const struct csv *csv,
                       const struct csv_row *row, bool *has_details_out);

/* Returns the cell of a column without the marks that protect digits from a spreadsheet ('01067,
 * ="01067"). Returns an empty cell for a database's NULL. `content` is that of the column. */
struct bytes row_cell(const struct layout *layout, const struct csv_row *row, uint32_t column,
                      int32_t content);

/* If the row has no name for a map such as `Qty=goods[SKU?]`, returns the field of this map, and
 * otherwise NULL. Such a row is not an item, and is not part of any sum. */
const struct field *row_find_unnamed(const struct layout *layout, const struct csv_row *row);

/* Returns whether the cell is the error of a formula, such as #REF! or #BEZUG!. */
bool cell_is_error(struct bytes cell);
/* Returns whether the cell is a line such as `---`. */
bool cell_is_rule(struct bytes cell);
/* Returns whether a program may have written the cell in place of a missing value. Unlike NULL,
 * such a cell may also be a real string. */
bool cell_is_placeholder(struct bytes cell);
/* Also recognises the placeholders of banks. Several payments would share such an id, and all but
 * the first would count as duplicates. */
bool cell_is_missing_reference(struct bytes cell);
/* Returns whether the cell stands for a number that is not known, as `n/a` does. A dash, `none` and
 * NULL often stand for 0. */
bool cell_is_unknown_number(struct bytes cell);

#endif
