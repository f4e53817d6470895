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
 *   - Dates and currencies: collects the evidence of each column (tables/dates.h), and finds
 *     attributes with amounts in two currencies.
 *   - Rows that are not orders (rows.h): finds a row of units below the header, a row of totals at
 *     the end, and a second header with other columns.
 *
 * Thread: main. Memory: about 150 bytes for each order, and for each number in the column of a key.
 */
#ifndef TOOLS_FILES_SURVEY_H
#define TOOLS_FILES_SURVEY_H

#include "amounts.h"
#include "columns.h"
#include "common/bytes.h"
#include "rows.h"
#include "selection.h"
#include "tables/csv.h"
#include "tables/dates.h"
#include "tables/items.h"
#include "tables/seen.h"

enum { SURVEY_SHOWN_MAX = 24 };

/* A cell with decimals, in a column for whole numbers or in a column that contains a key. */
struct survey_decimals {
    uint64_t line; /* 0 if there is no such line. */
    char text[SURVEY_SHOWN_MAX + 1];
};

/* The first currency of an attribute's values, and the first one that differs from it. */
struct survey_currencies {
    uint64_t lines[2]; /* 0 if there is no such currency. */
    char names[2][AMOUNT_CURRENCY_SIZE];
};

/* Rows or JSON items in which a column or key has no value. */
struct survey_gaps {
    uint64_t count;
    uint64_t line;   /* Of the first one. */
    uint32_t source; /* The column or key of the first one, as in `struct field`. */
};

struct survey {
    /* Set by the caller. The survey ignores the rows that are not selected. */
    const struct selection *selection;
    const struct input *input; /* Set by the caller, for progress messages. */
    int64_t progress_due_us;   /* When the next one is due; 0 before the first row. */
    struct amount_style style;
    /* The first cell with decimals in each column. The first array is valid if the table has
     * decimal points, the second one if it has decimal commas. */
    struct survey_decimals decimals[2][FIELDS_MAX];
    /* The first cell such as 20.00 or $20 in each column for whole numbers. */
    struct survey_decimals money[FIELDS_MAX];
    struct survey_currencies currencies[QO_DECLARED_ATTRIBUTES_MAX];
    struct date_style
        dates[(int)QO_DECLARED_ATTRIBUTES_MAX - COLUMN_ENTERED]; /* See survey_dates(). */
    /* The lines of the rows described above, and of the first NULL. 0 if there is no such line. */
    uint64_t units_line, totals_line, header_line, null_line;
    /* The first cell such as None or #REF! in a column of strings, ids or names of items. */
    struct survey_decimals placeholder;
    struct survey_gaps unnamed_items,
        empty_terms;           /* `empty_terms`: in a column that is added up. */
    bool has_joins;            /* An order has several adjacent rows. */
    bool has_repeated_header;  /* The table consists of several files. */
    bool needs_deadline_check; /* See records_need_deadline_check(). */
    /* For JSON, as the keys of objects: the unknown keys, and the keys and paths of the others. */
    json_t *unknown_keys, *known_keys;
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

/* Reads all rows of `csv`. */
void survey_read(struct survey *survey, struct csv *csv, const struct layout *layout,
                 const struct columns *columns);
void survey_free(struct survey *survey);

/* Reads all objects of a JSON file. `decimals[0]` and `money` are then indexed by attribute. */
void survey_read_items(struct survey *survey, struct items *items, const struct columns *columns);

/* Returns the first cell with a fraction in a field for whole numbers. Without one, returns the
 * first cell that looks like money if `with_money` is set. Otherwise returns NULL. */
const struct survey_decimals *survey_decimals_of(const struct survey *survey, uint32_t field,
                                                 bool with_money);
/* `content` is an attribute, COLUMN_CREATED or COLUMN_ENTERED. */
const struct date_style *survey_dates(const struct survey *survey, int32_t content);

/* If the rows of the order do not follow each other, returns true with the lines of two of them. */
bool survey_apart(const struct survey *survey, const char *id, uint64_t lines_out[2]);
/* If another id has the same form (survey_form()), returns true with the lines of the first two ids
 * that have it. */
bool survey_similar(const struct survey *survey, const char *id, uint64_t lines_out[2]);
/* Like survey_similar(), but compares a cell with the other cells in the column of a key. */
bool survey_similar_value(const struct survey *survey, uint32_t column, struct bytes cell,
                          uint64_t lines_out[2]);
/* Returns whether a column with this content holds a key. */
bool survey_is_key(const struct machine *machine, int32_t content);
/* Returns whether the text is an integer to which a program may have added a decimal, as in 2001.0.
 */
bool survey_has_added_decimal(struct bytes text);

/* Returns the normalised form of an id, which ignores the changes that spreadsheets and scripts
 * make to numbers: `000123` and `123.0` both become `123`. The result is in `out`. */
const char *survey_form(const char *id, struct buf *out);

#endif
