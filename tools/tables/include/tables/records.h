/*
 * records: reads orders from a user's file, which is a table (CSV) or JSON.
 *
 * Each row or object is a record: an id, a state, attributes of one machine, and optionally the
 * times at which the order was created and entered its state. Columns are found by name; the option
 * `maps` assigns columns that have other names to attributes. An invalid record is returned with
 * its problem, so that the caller can report it and continue with the next one. Successive rows of
 * a table with the same id are joined into one record. This is not done in JSON, or if the option
 * `columns_are_fixed` is set. In these two cases, a record is invalid if an earlier valid one has
 * the same id. A file can also list resources instead of orders; then the name of a resource serves
 * as its id.
 *
 * Thread: main. Memory: one record at a time, which belongs to the caller until record_release().
 * With maps of items, the rows of an order need not be adjacent; such rows are kept in memory.
 */
#ifndef TOOLS_RECORDS_H
#define TOOLS_RECORDS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "machine/machine.h"
#include "tables/dates.h"
#include "tools/options.h"
#include "tools/times.h"

enum {
    RECORD_WHY_SIZE = 1024,
    RECORD_MAPS_MAX = 256,
    RECORD_WHERES_MAX = 256,
    RECORD_ID_SIZE = 80
};
/* Records that are invalid, or that the cluster refuses, can be written to a file of refused
 * records. This is the name of the column or JSON key that contains the reason in such a file. */
#define RECORD_REFUSED_BECAUSE "refused_because"
/* With `has_refused_ids`, this column or key identifies the record even after a correction. */
#define RECORD_REFUSED_ID "refused_request_id"

struct record_options {
    const char *program;       /* The program's name, which begins each message. */
    const char *path;          /* "-" for standard input. */
    const char *encoding;      /* NULL for UTF-8 (tools/input.h). */
    const char *const *maps;   /* COLUMN=ATTRIBUTE, as for --map of `order import`. */
    const char *const *states; /* OLD=NEW renames a state; STATE alone is the default state. */
    const char *const *wheres; /* COLUMN=VALUE selects rows; see records_check_wheres(). */
    uint32_t maps_count, states_count, wheres_count;
    char decimal_mark; /* For numbers in a table: '.' or ','; 0 to detect it. */
    enum date_order date_order;
    bool keeps_equal_rows; /* Identical rows of an order are separate items, not duplicates. */
    /* Set by programs that do not have the options --map and --state. Then every column in `maps`
     * is required, other columns are ignored, and messages do not suggest the options. */
    bool columns_are_fixed;
    /* Rows may repeat an id, for example to list several events for one order. Each row is returned
     * as a record of its own. */
    bool rows_are_steps;
    /* With `rows_are_steps`: each row needs a request id in this column or key, but no state. May
     * be NULL. */
    const char *request_id_column;
    bool rows_are_creations; /* With `rows_are_steps`: a row needs neither of these. */
    bool checks_status;      /* A status column that is not used is an error. */
    bool has_refused_ids;    /* Reads and writes RECORD_REFUSED_ID. */
    bool rows_are_resources; /* The id is in the column `name`, and rows may repeat it. */
    /* If set, each record is read with the version in its `machine_version`. The function returns
     * NULL if that is not available. The file must be JSON, and there must be no `maps`. */
    const struct machine *(*find_version)(void *context, const char *name, uint64_t version);
    void *context;
};

struct record {
    uint64_t line;                  /* In the file, from 1. */
    char *id;                       /* NULL if it is missing. */
    const struct machine *machine;  /* The version with which the record was read. */
    int64_t file_version;           /* The `machine_version` of a JSON object, or 0. */
    int32_t state;                  /* Index in the machine; -1 if missing or unknown. */
    int64_t created_us, entered_us; /* When the order was created and entered its state, or 0. */
    json_t *attributes;             /* By name, with the types that the machine declares. */
    json_t *source;                 /* The record as read: a list of cells, or an object. */
    json_t *rows;                   /* Further rows of the same order, or NULL. */
    json_t *lines;                  /* If `rows` is set, maps each row's text to its line. */
    json_t *unknown_terms;          /* Cells such as n/a in sums, or NULL. */
    struct buf money_notes;         /* For record_convert_money(). */
    bool is_skipped;                /* A resource without a name, with the map `SKU=name?`. */
    bool is_foreign;                /* The record names another machine. */
    char *problem;                  /* A phrase without a full stop; NULL if the record is valid. */

    /* The calendar dates of `created_us` and `entered_us` as written in the file, ignoring any
     * offset from UTC. */
    struct time_day created_day, entered_day;
    char refused_id[RECORD_ID_SIZE];        /* The value of RECORD_REFUSED_ID, or "". */
    char request_id[QO_REQUEST_ID_MAX + 1]; /* The value of `request_id_column`, or "". */
};
void record_release(struct record *record);
/* Sets the problem of the record, unless it already has one. Returns false. */
bool record_reject(struct record *record, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Checks the amounts against the `money` of their attributes, and completes the factor `*money`.
 * Returns false if the record has a problem. records_next() does this, except with
 * `rows_are_steps`: the currency may then be in `stored`, the attributes of the existing order. */
bool record_convert_money(struct record *record, json_t *stored);
/* Rejects a record that is too large (tables/sizes.h). Returns false if it has a problem. */
bool record_check_sizes(struct record *record);

struct records;

/* Returns false after printing a malformed --where. records_open() needs valid ones. */
bool records_check_wheres(const struct record_options *options);
/* Opens the file. On failure, prints the reason and returns NULL. The options must outlive the
 * records. */
struct records *records_open(const struct record_options *options);
void records_close(struct records *records); /* NULL is allowed. */
/* Returns the machine that the first record names, or "" if it names none. Call before
 * records_begin(). */
const char *records_machine_name(struct records *records);
/* Copies the id of the first record; "" if it has none. Call before records_begin(). */
void records_first_id(struct records *records, char out[QO_ID_MAX + 1]);
/* Matches the file's columns with the attributes of `machine`, which must outlive `records`.
 * Returns EXIT_OK, or another exit status after printing the problem. */
int records_begin(struct records *records, const struct machine *machine);

/* Reads the next record. Returns false at the end, or if the rest of the file is unreadable.
 * records_failure() then returns NULL in the first case, and the reason without a full stop in the
 * second. */
bool records_next(struct records *records, struct record *record_out);
const char *records_failure(const struct records *records);
/* Returns false if no record is in a state with timeouts, so that a pass to check them can be
 * omitted. Returns true if the table has ignored rows, which that pass prints before any result. */
bool records_need_deadline_check(const struct records *records);
/* Returns to the first record, after records_next() has returned false. The ignored rows are not
 * printed again. */
void records_rewind(struct records *records);

/* The rows of the whole file that `wheres` excludes. */
struct record_exclusions {
    uint64_t rows;
    /* Their most frequent values: a list of {column, value, rows}. NULL without `wheres`. A row
     * counts for the first column that excludes it. */
    json_t *values;
    uint64_t split;         /* Orders or resources that have both selected and excluded rows. */
    struct buf split_names; /* The first of them, for a message. */
};
const struct record_exclusions *records_excluded(const struct records *records);

/* Returns the fraction of the file that has been read, from 0 to 1. */
double records_fraction_read(const struct records *records);

/* These functions build a file of refused records. The first appends its header, and the second
 * appends one record with its problem. The new file has the same format as the input, so the user
 * can correct it with the same editor or spreadsheet, and import it again. */
void records_put_head(const struct records *records, struct buf *out);
void records_put_refused(const struct records *records, const struct record *record,
                         struct buf *out);

#endif
