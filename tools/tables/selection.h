/*
 * selection: decides which rows or JSON objects the options --where COLUMN=VALUE select. A row
 * needs one of the values of each column. Without these options, every row is selected.
 *
 * Thread: main.
 */
#ifndef TOOLS_FILES_SELECTION_H
#define TOOLS_FILES_SELECTION_H

#include "rows.h"
#include "tables/seen.h"

/* All values that the options give for one column. */
struct condition {
    char *name;
    json_t *values;
    json_t *unmatched; /* The values that selection_note_cell() has not found yet. */
    int32_t column;    /* In a table; -1 if it has no such column. */
    /* The orders that have one of the values, and those that have another one. */
    struct seen matching, differing;
};

struct selection {
    struct condition conditions[RECORD_WHERES_MAX];
    uint32_t count;
    const struct layout *layout;
    int32_t id_column; /* -1 until selection_read_orders(). */
    bool has_items;
};

void selection_make(struct selection *selection, const struct record_options *options,
                    const struct layout *layout);
void selection_free(struct selection *selection);

/* Call this before passing any row of the table. */
void selection_find_columns(struct selection *selection, const struct csv *csv);
/* Reads all rows of a table whose orders can have several. Shops write an order's status only in
 * its first row, so from now on, an empty cell stands for the value in the order's other rows. */
void selection_read_orders(struct selection *selection, struct csv *csv, uint32_t id_column);

/* Case and surrounding spaces are ignored. */
bool selection_allows(const struct condition *condition, struct bytes text);
/* Removes the values that equal the text from `unmatched`. */
void selection_note_cell(struct condition *condition, struct bytes text);
/* Reports whether the row meets one condition. */
bool selection_row_meets(const struct selection *selection, const struct condition *condition,
                         const struct csv_row *row);
bool selection_has_row(const struct selection *selection, const struct csv_row *row);
/* Reports whether the result of selection_has_row() depends on the order's other rows. */
bool selection_follows_order(const struct selection *selection, const struct csv_row *row);
/* An invalid value, which may be NULL, is selected, so that it is reported. */
bool selection_has_object(const struct selection *selection, json_t *object);

/* These two functions return the text that is compared. The second returns a new string, or NULL if
 * the object does not have the key or path. */
struct bytes selection_cell(const struct selection *selection, const struct csv_row *row,
                            uint32_t column);
json_t *selection_member(json_t *object, const char *name);

#endif
