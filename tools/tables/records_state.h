/*
 * records_state: the fields of `struct records`, for the files that implement tables/records.h.
 *
 * A survey is a first pass over the user's whole file (survey.h). It finds problems that no single
 * record shows, such as two ids that differ only in their leading zeros.
 *
 * Thread: main.
 */
#ifndef TOOLS_FILES_RECORDS_STATE_H
#define TOOLS_FILES_RECORDS_STATE_H

#include "columns.h"
#include "exclusions.h"
#include "members.h"
#include "survey.h"
#include "tables/csv.h"
#include "tables/items.h"
#include "tables/records.h"
#include "tables/seen.h"

/* The first two rows of one order that have different values of an attribute, and the first two
 * that have equal values. The lines are 0 if there are no such rows. */
struct joined_lines {
    uint64_t different[2], equal[2];
};

struct records {
    const struct record_options *options;
    struct input *input;
    struct csv *csv;     /* NULL if the file is JSON. */
    struct items *items; /* NULL if the file is a table. */
    const struct machine *machine;
    char machine_name[QO_NAME_MAX + 1];

    struct selection selection;
    struct exclusions exclusions;
    uint64_t stray_quote_line; /* That of the previous row (csv.h), or 0. */

    struct columns columns;
    struct layout layout;        /* Of a table. */
    int32_t request_id_column;   /* Of a table; -1 if it has none. */
    struct seen seen;            /* Ids of valid records. Not used if `survey` is set. */
    struct survey *survey;       /* Survey of a table; NULL if `columns_are_fixed`. */
    struct survey *items_survey; /* Survey of a JSON file, or NULL. */
    struct record next;          /* The first row of the next order, if `has_next`. */
    bool has_next;
    bool follows_missing_id; /* The row before `next` has no id. */
    bool is_comparing;       /* A pass before the last one is running, and prints no rows. */
    bool is_rewound;
    /* For each id, the rows that are not adjacent to the order's first rows. Each is the JSON text
     * of [line, problem, cells], which is smaller than the values. NULL if they are not joined. */
    json_t *distant_rows;
    struct joined_lines joined[QO_DECLARED_ATTRIBUTES_MAX];
    /* The table, or the current JSON object, was written by `order export`. Its ids and strings
     * come from a cluster, so they are valid even if they look as if a spreadsheet had changed
     * them, such as the id `12.0`. */
    bool is_export;
};

/* Sets the machine for the following records. Returns false after printing an invalid map. */
bool records_use_machine(struct records *records, const struct machine *machine);
/* Switches to the version that a JSON object names, or rejects its record. */
void records_use_file_version(struct records *records, struct record *record, json_t *object);
/* Returns the default state, which is given to records that have no state. Returns NULL if the
 * options set no default. */
const char *records_default_state(const struct record_options *options);
/* Appends `text`, which comes from the user's file, followed by `rest`, and quotes them together as
 * one shell word. Messages use this to suggest an option that the user can paste into a command
 * line. */
void records_put_word(struct buf *out, struct bytes text, const char *rest);
/* Rejects the record if its id, `text`, appears to have been changed by a program such as a
 * spreadsheet, for example from `12` to `12.0`. For a table, `text` is the raw cell, including any
 * apostrophe that value_for_sheet() has added. `word` names the id in messages. */
void records_check_id(const struct records *records, struct record *record, const char *word,
                      struct bytes text);
/* These two functions set an attribute of the record, from the cell of a field (rows.h) or from a
 * JSON value. If the value is invalid, they set the record's problem instead. `item_name` is used
 * only for a map such as `Qty=goods[SKU]`. */
void records_read_cell(const struct records *records, struct record *record, uint32_t index,
                       struct bytes cell, struct bytes item_name);
void records_read_member(const struct records *records, struct record *record,
                         const struct member *member);
/* Remembers a cell such as n/a if its field is added up. */
void records_note_term(struct record *record, const struct field *field, struct bytes cell,
                       struct bytes item_name);
/* Remembers the factor and the currency of a value that was read from `text`, if it is money. */
void records_note_money(const struct records *records, struct record *record,
                        const struct field *field, struct bytes text, json_t *value);
/* Rejects a complete order if one of its sums has both numbers and such a cell. */
void records_check_sums(const struct records *records, struct record *record);
/* Reads a time for an attribute, COLUMN_CREATED or COLUMN_ENTERED. */
bool records_read_time(const struct records *records, int32_t content, struct bytes text,
                       int64_t *us_out, struct time_day *day_out, char why[TIME_WHY_SIZE]);
/* Adds a value to the attribute, which may have one from another item. Counts and sums are added
 * up. Returns false if the values must be equal, but differ. Borrows `value`. */
bool records_merge(const struct records *records, struct record *record, uint16_t attribute,
                   json_t *value);
/* Sets the record's `refused_id` from its source. */
void records_read_refused_id(const struct records *records, struct record *record);
/* These two functions set the record's `request_id`. With `request_id_column`, they reject a record
 * without a valid one. */
void records_read_request_id_cell(const struct records *records, struct record *record,
                                  const struct csv_row *row);
void records_read_request_id_member(const struct records *records, struct record *record);
/* Returns false after printing that --where names an unknown column, or must name the status
 * column. `id_column` is -1 for JSON. A table must be at its first row, and is there again
 * afterwards. */
bool records_check_selection(struct records *records, int32_t id_column);
/* Reports whether the row has a stray quote, or belongs to an order that --where splits. Such a row
 * is read even if it is excluded: the quote may hide selected rows, and the file of refused rows
 * needs the whole order. */
bool records_is_fragment(const struct records *records, const struct csv_row *row);
/* Rejects such a row, and an item that follows a stray quote. Call it for each row in sequence.
 * Returns whether the record has a problem. */
bool records_reject_fragment(struct records *records, struct record *record,
                             const struct csv_row *row);
/* Merges `more`, which is the next row of the same order, into `record`. */
void records_join(struct records *records, struct record *record, struct record *more);
/* Reads the rest of the table to fill `distant_rows`. */
void records_collect_distant_rows(struct records *records);
/* Reports whether the table has a column for which `joined` is filled. */
bool records_has_compared_column(const struct records *records);
/* Reads the rest of the table to fill `joined`, and prints the columns that may need a sum. */
void records_compare_rows(struct records *records);
/* Appends the --map that adds up the column of an attribute. */
void records_put_sum_map(const struct records *records, uint16_t attribute, struct buf *out);
/* Prints the names of ignored columns or keys. `word` is "columns" or "keys". */
void records_report_ignored(const struct records *records, const char *word, struct bytes names);
/* Prints the missing values and the items without a name that the survey has found. */
void records_report_missing_values(const struct records *records, const struct survey *survey);
/* Returns false, after printing the problem, if a --map names a column or key that is missing.
 * `is_present` has an element for each name of a map (columns.h). */
bool records_check_maps(const struct records *records, const char *word, const bool *is_present);
/* Begins a pass over a JSON file. */
struct items *records_open_items(const struct records *records);
/* Opens the table and finds out what each column contains. Returns EXIT_OK, or another exit status
 * after printing the problem. */
int records_open_table(struct records *records);

#endif
