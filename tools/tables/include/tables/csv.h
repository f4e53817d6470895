/*
 * csv: reads the rows of a CSV file.
 *
 * Accepts RFC 4180 and the usual deviations of spreadsheets and people: commas, semicolons, tabs or
 * bars between cells, unnecessary quotes, every kind of line break, blank rows, spaces around
 * cells, and extra lines above the header row. Columns can be in any order. A column's *title*, its
 * cell in the header, is matched loosely: `Order Id` and `order-id` both match the name `order_id`.
 * Quoted text is kept unchanged.
 *
 * Thread: one at a time. Memory: one row of at most CSV_ROW_MAX bytes.
 */
#ifndef TOOLS_CSV_H
#define TOOLS_CSV_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "tools/input.h"

/* The byte-order mark. Spreadsheets read a table as UTF-8 only if it begins with one. */
#define CSV_MARK "\xef\xbb\xbf"

/* Begins the title of each column that a file of refused rows adds. */
#define CSV_ADDED_PREFIX "refused_"

enum { CSV_ROW_MAX = 1024 * 1024, CSV_COLUMNS_MAX = 1024, CSV_WHY_SIZE = 512 };

struct csv;

struct csv_row {
    uint64_t line;       /* The line in which the row begins, from 1. */
    const char *problem; /* Why the row is invalid, without a full stop; NULL if it is valid. */
    const struct bytes *cells; /* `data` is never NULL. */
    uint32_t count; /* The number of cells: one for each column, or more in an invalid row. */
    /* The line of a quote that seems to be stray, because its cell holds whole rows; or 0. */
    uint64_t stray_quote_line;
};

/*
 * Opens a table and finds its header: the row, among the first 1,000, that contains the most of the
 * `count` strings in `names`. If no row contains any of them, the header is the row with the most
 * non-empty cells. Returns NULL and fills `why` if the table is empty or two columns have the same
 * name. `why` completes a sentence that begins with the name of the file, without a full stop.
 * Borrows `input` until csv_close(); `names` is not used after the return.
 */
struct csv *csv_open(struct input *input, const char *const *names, uint32_t count,
                     char why[CSV_WHY_SIZE]);
void csv_close(struct csv *csv); /* `csv` may be NULL. */

/* Returns the column, from 0, whose title matches `names[name]` of csv_open(). Returns -1 if there
 * is none. */
int32_t csv_column(const struct csv *csv, uint32_t name);
/* Like csv_column(), for any name. Prefers an exact match. */
int32_t csv_find_column(const struct csv *csv, const char *name);
/* Returns the first and the last line with text above the header. Both are 0 if there is none. */
const uint64_t *csv_lines_above(const struct csv *csv);
char csv_delimiter(const struct csv *csv);
uint32_t csv_columns_count(const struct csv *csv);
/* Returns a cell of the header, unchanged. */
struct bytes csv_title(const struct csv *csv, uint32_t column);

/* Reads the next row that is not blank; it is valid until the next call. Returns false at the end
 * and after a failure, see csv_failure(). */
bool csv_next(struct csv *csv, struct csv_row *row_out);
/* Returns to the first row below the header. */
void csv_rewind(struct csv *csv);
/* Returns why the rest of the table cannot be read, without a full stop, or NULL. */
const char *csv_failure(const struct csv *csv);

/* Returns the index in `names` of the name that matches `title`. An exact match is preferred.
 * Without one, only letters and digits are compared, case is ignored, and full-width (East Asian)
 * characters count as ASCII. Returns -1 if no name or several names match in this way. */
int32_t csv_find_name(struct bytes title, const char *const *names, uint32_t count);

/* Appends a cell. Quotes it where necessary, so that it is valid with any of the four
 * delimiters. */
void csv_put(struct buf *out, struct bytes cell);

#endif
