/*
 * rows: the input of a replay. Each row describes one order of the machine `marketplace`. Rows are
 * read from a file, or generated to resemble real data.
 *
 * A row is a record (tables/records.h) whose attributes include the times of the order's steps:
 * purchase, approval, handover to the carrier, and delivery. The file has the columns order_id,
 * customer_id, status, purchased_at, approved_at, carrier_at, delivered_at and estimated_at, in any
 * sequence, and may have others. A time is empty if the step did not happen. An invalid row is kept
 * together with the reason why it is invalid, so that the report can mention it.
 *
 * Thread: main. Memory: rows_free() releases the records; the machine is borrowed until then.
 */
#ifndef REPLAY_ROWS_H
#define REPLAY_ROWS_H

#include <stdbool.h>
#include <stdint.h>

#include "tables/records.h"

enum row_time { TIME_PURCHASED, TIME_APPROVED, TIME_CARRIER, TIME_DELIVERED, TIME_ESTIMATED };
enum { ROW_TIMES = 5, ROW_STEPS = 4 /* The estimated delivery is not a step. */ };
/* Returns the name of the attribute that stores this time. */
const char *row_time_name(enum row_time time);

/* An order's id consists of the option --prefix and the row's id, so the two share QO_ID_MAX. */
enum { ROW_ID_MAX = 95, ROW_PREFIX_MAX = (int)QO_ID_MAX - ROW_ID_MAX - 1, ROWS_MAX = 10000000 };

struct rows {
    const struct machine *machine;
    struct record *items;
    uint32_t count, capacity;
};

/* Checks that the machine has the attributes and states of `marketplace`. Returns false after
 * printing which one is missing. */
bool rows_check_machine(const struct machine *machine);

/* Reads a file. Returns false after printing why it is unreadable. `encoding` is a name such as
 * windows-1252, or NULL for UTF-8. */
bool rows_read(struct rows *rows_out, const struct machine *machine, const char *path,
               const char *encoding);
/* Makes `count` rows. Their statuses, the intervals between their times, and the share of rows with
 * times in the wrong sequence are similar to those of real data. The same seed makes the same
 * rows. */
void rows_make(struct rows *rows_out, const struct machine *machine, uint32_t count, uint64_t seed);
void rows_free(struct rows *rows);

/* row_time() returns a time of a row, or ROW_NEVER if the row does not have it. */
#define ROW_NEVER INT64_MIN
int64_t row_time(const struct record *row, enum row_time time);

#endif
