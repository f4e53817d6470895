/*
 * table: prints JSON objects as a table.
 *
 * Strings are escaped as described in tools/text.h, so that each row is one line. On a terminal
 * with colours, headers are bold and problems are red.
 *
 * Thread: any.
 */
#ifndef TOOLS_TABLE_H
#define TOOLS_TABLE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

enum table_kind {
    TABLE_PLAIN,  /* Strings without quotes, other values as JSON, null as "-". */
    TABLE_TIME,   /* Microseconds as a time; 0 as "-". */
    TABLE_SPAN,   /* Microseconds as a duration: 3d4h, 2m13s, 1.25s, 40ms. */
    TABLE_STATE,  /* State of a member, in colour. */
    TABLE_HEALTH, /* Health of a cluster, in colour: "healthy: ..." or a problem. */
};

struct table_column {
    const char *title, *key;
    enum table_kind kind;
};
enum { TABLE_COLUMNS_MAX = 16, SPAN_TEXT_SIZE = 64 };

/* Formats a duration, which must not be negative, with its two largest units. */
void span_to_text(int64_t us, char out[SPAN_TEXT_SIZE]);

/* Prints a header and one line for each object in `rows`. */
void table_print(FILE *out, json_t *rows, const struct table_column *columns, uint32_t count);

/* Prints a table page by page. Only the first page has a header. `widths` keeps the widths of the
 * columns between calls. It has TABLE_COLUMNS_MAX items, which must be 0 before the first page. A
 * later page can make columns wider. */
void table_print_page(FILE *out, json_t *rows, const struct table_column *columns, uint32_t count,
                      size_t *widths);

/* Prints one row with two spaces between cells. Use it for rows that are printed as they arrive,
 * when the widths of the columns are not known yet. */
void table_row(FILE *out, json_t *row, const struct table_column *columns, uint32_t count);

/* Prints one object with a line for each column: `title  value`, the title in lower case. */
void table_object(FILE *out, json_t *object, const struct table_column *columns, uint32_t count);

#endif
