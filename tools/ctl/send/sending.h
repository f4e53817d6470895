/*
 * sending: the state of one `order send`, and the functions that its files share.
 *
 * Thread: main.
 */
#ifndef CTL_SEND_SENDING_H
#define CTL_SEND_SENDING_H

#include "files/forecast.h"
#include "files/refused.h"
#include "send/rows.h"
#include "send/versions.h"
#include "tables/seen.h"

/* The maximum size, as JSON, of the attributes in one batch. It is well below the limit of a
 * message, because `1.0,` has 4 bytes in JSON but 9 in MessagePack, and rows have other fields. */
enum { BATCH_BYTES_MAX = (int)QO_MESSAGE_MAX / 4, BATCH_ROWS_MAX = (int)QO_IDS_MAX };

struct sending {
    struct ctl *ctl;
    struct versions versions;
    struct records *records;
    struct rows rows;
    json_t *actor; /* The actor that the conditions of events see; a string or null. */
    struct refused_rows refused;
    struct forecast *forecast; /* NULL unless this is a dry run. */
    struct seen warnings;      /* The warnings that have been printed. */
    json_t *events;            /* The number of moved rows, by event. */
    uint64_t moved, unchanged;
    uint64_t outdated, outdated_line; /* Rows skipped as outdated, and the first one. */
    uint64_t early;                   /* Moved rows with `is_early`. */
    uint64_t assumed;                 /* Moved rows that needed --assume-new. */
    int64_t clock_offset_us;          /* The cluster's time minus that of this host. */
};

/* The plan for one row. The row is refused if its record has a problem. */
struct step {
    struct row *row;
    struct record record;
    struct qo_attributes *attributes; /* NULL if no event is sent. */
    char event[QO_NAME_MAX + 1];
    char from[QO_NAME_MAX + 1]; /* In another state, the event could lead somewhere else. */
    char request_id[QO_REQUEST_ID_MAX + 1];
    uint64_t expect_version; /* Not 0 if the plan depends on the previous step. */
    int64_t since_us;        /* When the order entered the state of the row, or 0 for now. */
    bool is_early;           /* `since_us` is before the order entered its present state. */
    bool has_passed;         /* The order is known to have been in the state of the row. */
    bool is_outdated;        /* The row is skipped, because its order reflects a later one. */
    bool blocks_order;       /* The row may be a repeat, so the later rows are in doubt too. */
};

/* -- steps.c -- */

/* Reports whether --event allows the event. */
bool sending_allows(const struct sending *sending, struct bytes event);
/* Prints a warning, unless it was printed for an earlier line. */
void sending_warn(struct sending *sending, uint64_t line, const char *text);
/* Decides whether the row is sent, skipped or refused. `order` is null if it does not exist. */
void step_plan(struct sending *sending, struct step *step, json_t *order);
/* Changes `order` as the step's event will. Returns whether it then has a timeout that may fire
 * before the command ends. */
bool step_predict(const struct sending *sending, const struct step *step, json_t *order);

/* -- reads.c; `int` is an exit status -- */

/* Returns the time up to which retention may have removed events, or INT64_MIN without `keep`. */
int64_t sending_expired_us(const struct sending *sending);
/* Appends the orders of up to QO_IDS_MAX rows to `orders`, with null for each missing one. */
int sending_read_orders(struct sending *sending, struct row *const *rows, uint32_t count,
                        json_t *orders);
/* Reads the histories of up to QO_IDS_MAX rows' orders, and calls `visit` with the index of each
 * row and its events. Skips the rows that are NULL. */
typedef void history_visitor(void *context, uint32_t index, json_t *history);
int sending_read_histories(struct sending *sending, struct row **rows, uint32_t count,
                           history_visitor *visit, void *context);
/* Compares the rows of the next QO_IDS_MAX orders with their histories, from the row `first` on. */
int sending_look_up(struct sending *sending, struct row *first);

/* -- batches.c -- */

/* Sends all rows, or predicts their results. Returns an exit status. */
int sending_run(struct sending *sending);

/* -- transitions.c -- */

/* Like sending_run(), with --request-id-column. */
int sending_run_transitions(struct sending *sending);

/* -- creations.c -- */

/* Like sending_run(), with --event create. */
int sending_run_creations(struct sending *sending);

#endif
