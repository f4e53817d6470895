/*
 * columns: collects rows as one array for each column, in PostgreSQL's binary format. A statement
 * gets the arrays as its parameters, and turns them into rows with unnest(). So values are never
 * part of the SQL, and need no quoting.
 *
 * Start with a zeroed struct. Each function adds the next value of the current row. Every row must
 * have the same types. Thread: any, one at a time.
 */
#ifndef RELAY_POSTGRES_COLUMNS_H
#define RELAY_POSTGRES_COLUMNS_H

#include "common/bytes.h"
#include "quorder.h"

enum { COLUMNS_MAX = 13 };

struct columns {
    struct buf arrays[COLUMNS_MAX];
    uint32_t count, rows;
    uint32_t next; /* The column of the next value. */
};

void columns_text(struct columns *columns, const char *text); /* NULL is null. */
void columns_bigint(struct columns *columns, uint64_t value);
void columns_boolean(struct columns *columns, bool value);
void columns_time(struct columns *columns, int64_t us);         /* 0 is null. */
void columns_jsonb(struct columns *columns, struct bytes json); /* An empty slice is null. */
void columns_end_row(struct columns *columns);

struct bytes columns_array(struct columns *columns, uint32_t column);
void columns_free(struct columns *columns);

/* These append JSON for columns_jsonb(). Unlike the JSON of the other tools, it has \u escapes only
 * for control characters, because a database with the encoding SQL_ASCII rejects all others. */
void jsonb_append_value(struct buf *out, const struct qo_value *value);
/* `out` must end with the opening brace of an object, or with a member. */
void jsonb_append_member(struct buf *out, const struct qo_attribute *attribute);

#endif
