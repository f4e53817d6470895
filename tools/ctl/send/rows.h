/*
 * rows: holds all rows of a file for `order send`, and links the rows of each order. The command
 * needs them together, even if they are far apart in the file.
 *
 * Thread: main. Memory: a struct row and the compact text of each row.
 */
#ifndef CTL_SEND_ROWS_H
#define CTL_SEND_ROWS_H

#include "files/plan.h"
#include "send/row_id.h"
#include "tables/seen.h"

#define MINUTE_US INT64_C(60000000)

/* The result of comparing a row with its order's history (repeats.h). */
enum row_match {
    MATCH_UNKNOWN,   /* Not compared yet. */
    MATCH_NONE,      /* The row is new. */
    MATCH_APPLIED,   /* An earlier command has sent an equal row. */
    MATCH_DIFFERENT, /* An earlier command has sent this row with other values. */
    MATCH_UNDONE,    /* An earlier command has sent this row, and `order undo` has reverted it. */
    MATCH_SKIPPED,   /* An earlier command has skipped the row, and sent a later one. */
    MATCH_INSERTED,  /* Like MATCH_SKIPPED, but the row may have been added since. */
    MATCH_SIMILAR,   /* An event with another request id may be this row. */
    MATCH_REMOVED,   /* Retention may have removed the row's event. */
    MATCH_UNCHECKED, /* Retention has removed events, and the row has no time to compare. */
    MATCH_BLOCKED,   /* An earlier row of the order was reported as a possible repeat. */
};

/* The result of looking up the request id that the file gives a row (used_ids.h). */
struct id_use {
    enum id_status {
        ID_NEW,
        ID_WITHOUT_ORDER,
        ID_USED,
        ID_UNDONE,
        ID_OF_OTHER_EVENT,
        /* The history does not have the id, but the order may have received the row. */
        ID_HIDDEN_BY_IMPORT,
        ID_HIDDEN_BY_RETENTION,
        ID_HIDDEN_BY_EVENT,
        ID_HIDDEN_BY_FORMAT, /* An event or an earlier row has the same number in another form. */
    } status;
    enum replay_forecast { REPLAY_REFUSED, REPLAY_EXPECTED, REPLAY_UNKNOWN } replay; /* ID_USED. */
    uint64_t version; /* The event with the id, or 0. */
    int64_t at_us;    /* The time of that event, or up to which ids are hidden. */
    /* The attributes that were sent with the id, which a retry needs even if they are immutable. */
    struct attribute_set sent;
};

static inline bool
id_is_hidden(const struct id_use *use)
{
    return use->status >= ID_HIDDEN_BY_IMPORT;
}

/* The advice for a row that may be a duplicate. A later file without request ids would repeat it.
 */
#define ROW_ADVICE "send it and all later files with --request-id-column"

struct row {
    struct row_id id; /* Unless `is_carried`, repeats.h sets the ordinal. */
    struct row *next; /* The next row of the same order, or NULL. */
    struct id_use use;
    uint64_t line;
    int64_t until_us;  /* The end of the period that `id.time_us` stands for, such as a day. */
    uint64_t version;  /* The order's event that `match` refers to. */
    size_t offset;     /* In `rows->text`. */
    uint32_t size;     /* The size of the attributes as JSON. */
    uint32_t siblings; /* The other rows of the original file that may equal this one. */
    int32_t state;
    enum row_match match;
    bool is_first;    /* No row links to this one. */
    bool must_apply;  /* Skipping it could lose a payment. */
    bool is_outdated; /* It is certainly older than a row that its order reflects. */
    bool is_carried;  /* The id comes from a file of refused rows. */
    bool was_undone;  /* According to that file. */
    bool is_valid;
    bool has_values; /* The row has an attribute, such as an amount. */
    bool has_passed; /* The order has been in the row's state. */
    bool is_done;
};

struct rows {
    const struct machine *machine;
    struct row *list;
    size_t count;
    struct buf text;
    struct seen carried;           /* The ids from a file of refused rows. */
    bool has_created, has_entered; /* A row has this time. */
};

/* Reads the rest of `records`. A file of refused rows needs `keeps_source`. */
void rows_read(struct rows *rows, struct records *records, bool keeps_source);
void rows_free(struct rows *rows);

/* Returns the id of the row's order, or "". */
const char *rows_order(const struct rows *rows, const struct row *row);
/* Returns the request id that the file gives the row, or "". */
const char *rows_request_id(const struct rows *rows, const struct row *row);
/* Returns a copy of the row's record, which the caller releases. */
struct record rows_record(const struct rows *rows, const struct row *row);
/* Stores the row's id in its record, for the file of refused rows. */
void row_carry_id(const struct row *row, struct record *record);

/* Reports whether a time distinguishes the row from an equal one in a later file. */
static inline bool
row_is_dated(const struct row *row)
{
    return row->id.time_us != 0;
}

#endif
