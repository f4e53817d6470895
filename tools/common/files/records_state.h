/*
 * records_state: the fields of `struct records`, for records.c, table.c, cells.c, join.c and
 * refused.c.
 *
 * A survey is a first pass over the user's whole file (survey.h). It finds problems that no single
 * record shows, such as two ids that differ only in their leading zeros.
 *
 * Thread: main.
 */
#ifndef TOOLS_FILES_RECORDS_STATE_H
#define TOOLS_FILES_RECORDS_STATE_H

#include "files/columns.h"
#include "files/survey.h"
#include "tools/csv.h"
#include "tools/items.h"
#include "tools/records.h"
#include "tools/seen.h"

struct records {
    const struct record_options *options;
    struct input *input;
    struct csv *csv;     /* NULL if the file is JSON. */
    struct items *items; /* NULL if the file is a table. */
    const struct machine *machine;
    char machine_name[QO_NAME_MAX + 1];

    struct columns columns;
    /* What each column contains: the index of an attribute, or a constant such as COLUMN_ID. */
    int32_t contents[CSV_COLUMNS_MAX];
    uint8_t zeros[CSV_COLUMNS_MAX]; /* By column: numbers are multiplied by 10^zeros. */
    char *states[QO_STATES_MAX];    /* Names of the machine's states. */
    struct seen seen;               /* Ids of valid records. Not used if `survey` is set. */
    struct survey *survey;          /* Survey of a table; NULL if `columns_are_fixed`. */
    struct survey *items_survey;    /* Survey of a JSON file; NULL if `columns_are_fixed`. */
    struct record next;             /* The first row of the next order, if `has_next`. */
    bool has_next;
    /* The table, or the current JSON object, was written by `order export`. Its ids and strings
     * come from a cluster, so they are valid even if they look as if a spreadsheet had changed
     * them, such as the id `12.0`. */
    bool is_export;
};

/* Returns the default state, which is given to records that have no state. Returns NULL if the
 * options set no default. */
const char *records_default_state(const struct record_options *options);
/* Appends `text`, which comes from the user's file, followed by `rest`, and quotes them together as
 * one shell word. Messages use this to suggest an option that the user can paste into a command
 * line. */
void records_put_word(struct buf *out, struct bytes text, const char *rest);
/* Rejects the record if its id, `text`, appears to have been changed by a program such as a
 * spreadsheet, for example from `12` to `12.0`. For a table, `text` is the raw cell, including any
 * apostrophe that value_for_sheet() has added. */
void records_check_id(const struct records *records, struct record *record, struct bytes text);
/* These two functions set an attribute of the record, from a cell or from a JSON value. If the
 * value is invalid, they set the record's problem instead. A numeric value is multiplied by
 * 10^zeros. For example, `zeros` is 2 for `--map Total*100=cents`. */
void records_read_cell(const struct records *records, struct record *record, uint32_t column,
                       struct bytes cell);
void records_read_member(const struct records *records, struct record *record, uint16_t attribute,
                         json_t *value, uint32_t zeros);
/* Merges `more`, which is the next row of the same order, into `record`. */
void records_join(const struct records *records, struct record *record, struct record *more);
/* Opens the table and finds out what each column contains. Returns EXIT_OK, or another exit status
 * after printing the problem. */
int records_open_table(struct records *records);

#endif
