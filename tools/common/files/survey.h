/*
 * survey: reads a whole table of orders before its first row is used, and finds problems that are
 * visible only when rows are compared.
 *
 *   - Numbers: finds the decimal mark of the table (amounts.h). If a cell has decimals, but its
 *     column is for whole numbers such as cents, all cells of the column are rejected: next to
 *     19.99, the cell 20 means 20.00 and not 20 cents.
 *   - Ids: finds orders with several rows that do not follow each other, and ids that differ only
 *     in how a program has written them, such as 000123 and 123. Compares the values of
 *     *keys* in the same way. A key is a string attribute that is indexed or unique.
 *   - Rows that are not orders: finds a row of units below the header, and a row of totals at the
 *     end.
 *
 * Thread: main. Memory: about 150 bytes for each order, and for each number in the column of a key.
 */
#ifndef TOOLS_FILES_SURVEY_H
#define TOOLS_FILES_SURVEY_H

#include "common/bytes.h"
#include "files/amounts.h"
#include "files/columns.h"
#include "tools/csv.h"
#include "tools/items.h"
#include "tools/seen.h"

enum { SURVEY_SHOWN_MAX = 24 };

/* A cell with decimals, in a column for whole numbers or in a column that contains a key. */
struct survey_decimals {
    uint64_t line; /* 0 if there is no such line. */
    char text[SURVEY_SHOWN_MAX + 1];
};

struct survey {
    struct amount_style style;
    /* The first cell with decimals in each column. The first array is valid if the table has
     * decimal points, the second one if it has decimal commas. */
    struct survey_decimals decimals[2][CSV_COLUMNS_MAX];
    uint64_t units_line, totals_line; /* 0 if there is no such line. */
    /* All ids, and their normalised forms. For example, survey_form() normalises 000123 to 123. */
    struct seen ids, forms;
    /* `apart`: ids whose rows are not adjacent. `similar`: normalised forms that several different
     * ids share. */
    struct seen apart, similar;
    /* Like `ids`, `forms` and `similar`, for the numbers in the columns of keys. */
    struct seen values, value_forms, similar_values;
    /* For the column of each key, the first cell such as 2001.0. */
    struct survey_decimals added_decimals[CSV_COLUMNS_MAX];
};

/* Reads all rows of `csv`. `contents` says what each column contains: the index of an attribute, or
 * a constant such as COLUMN_ID (columns.h). */
void survey_read(struct survey *survey, struct csv *csv, const struct machine *machine,
                 const int32_t *contents);
void survey_free(struct survey *survey);

/* Reads all objects of a JSON file, and finds decimals in attributes for whole numbers. The results
 * are stored in `decimals[0]`, which is then indexed by attribute and not by column. */
void survey_read_items(struct survey *survey, struct items *items, const struct columns *columns);

/* Returns the first cell with decimals in the column. Returns NULL if there is none, or if the
 * column is not for whole numbers. */
const struct survey_decimals *survey_decimals_of(const struct survey *survey, uint32_t column);

/* If the rows of the order do not follow each other, returns true with the lines of two of them. */
bool survey_apart(const struct survey *survey, const char *id, uint64_t lines_out[2]);
/* If another id has the same form (survey_form()), returns true with the lines of the first two ids
 * that have it. */
bool survey_similar(const struct survey *survey, const char *id, uint64_t lines_out[2]);
/* Like survey_similar(), but compares a cell with the other cells in the column of a key. */
bool survey_similar_value(const struct survey *survey, uint32_t column, struct bytes cell,
                          uint64_t lines_out[2]);
/* `content` is an element of the `contents` of survey_read(). survey_is_number() returns whether
 * such a column holds a numeric attribute, and survey_is_key() whether it holds a key. */
bool survey_is_number(const struct machine *machine, int32_t content);
bool survey_is_key(const struct machine *machine, int32_t content);
/* Returns whether the text is an integer to which a program may have added a decimal, as in 2001.0.
 */
bool survey_has_added_decimal(struct bytes text);

/* Returns the normalised form of an id, which ignores the changes that spreadsheets and scripts
 * make to numbers: `000123` and `123.0` both become `123`. The result is in `out`. */
const char *survey_form(const char *id, struct buf *out);

#endif
