/*
 * forecast: predicts how the cluster would answer a series of writes, for a dry run.
 *
 * Each write is decoded and executed by the same code as on a node, but in a local copy of the
 * cluster's data (mirror.h). So a write sees the effects of earlier writes. The cluster receives
 * only reads. Timeouts do not fire, and access control does not apply. If the data cannot be
 * copied, all further writes are predicted to succeed. forecast_print_gaps() warns the user about
 * each of these three limitations if it applies.
 *
 * A *write* is a list of operations as in order.batch, which succeed or fail together. If a write
 * creates an order, the caller must have checked that the cluster has no order with that id.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_FORECAST_H
#define CTL_FILES_FORECAST_H

#include <jansson.h>

#include "ctl.h"

struct forecast;

/* Suppresses the informational log messages of the local store, unless the user has set
 * QUORDER_LOG. Call it before the libquorder client is opened, because the log level must be set
 * before the client's thread starts. */
void forecast_limit_log(void);

/* The client must be open. */
struct forecast *forecast_open(struct ctl *ctl);
void forecast_close(struct forecast *forecast); /* NULL is allowed. */

/* Copies all data that a list of writes needs from the cluster in advance, with few round trips.
 * This call is optional and only saves time. Returns an exit status. */
int forecast_prepare(struct forecast *forecast, json_t *writes);

struct prediction {
    int status;        /* EXIT_OK, unless a read got no answer. That error was printed. */
    enum qo_code code; /* QO_CODE_OK if the cluster would accept the write. */
    char message[QO_ERROR_MESSAGE_MAX + 1];
};
struct prediction forecast_decide(struct forecast *forecast, json_t *write);

/* Returns the `id`, `machine`, `machine_version`, `version`, `state`, `entered_at` and `attributes`
 * that an order has after the writes so far. Returns NULL if no write has touched the order. The
 * caller owns the result. */
json_t *forecast_order(struct forecast *forecast, const char *id);

/* Notes a gap if an order that was read from the cluster has a timeout that is due soon. */
void forecast_note_deadline(struct forecast *forecast, json_t *order);

/* Prints a line to standard error for each thing that may make the real run differ. */
void forecast_print_gaps(const struct forecast *forecast);

#endif
