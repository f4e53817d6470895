/*
 * forecast: predicts how the cluster would answer a series of writes, for a dry run.
 *
 * The code of a node decodes and executes each write in a local copy of the cluster (mirror.h), so
 * a write sees the effects of those before it. The cluster receives only reads. Timeouts do not
 * fire, and access control does not apply. If the copy cannot be made, all further writes count as
 * accepted. forecast_print_gaps() reports each of these cases.
 *
 * A *write* is a list of operations as in order.batch, which succeed or fail together. The caller
 * must have checked that the orders that it creates do not exist in the cluster.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_FORECAST_H
#define CTL_FILES_FORECAST_H

#include <jansson.h>

#include "ctl.h"

struct forecast;

/* Keeps the log of the local store out of standard error, unless the user has asked for the log of
 * the client. Call it before the client is opened, because that starts a thread. */
void forecast_limit_log(void);

/* `level` is that of the cluster. The client must be open. */
struct forecast *forecast_open(struct ctl *ctl, int64_t level);
void forecast_close(struct forecast *forecast); /* NULL is allowed. */

/* Reads everything that a list of writes needs, with few round trips. This only saves time. Returns
 * an exit status. */
int forecast_prepare(struct forecast *forecast, json_t *writes);

struct prediction {
    int status;        /* Not EXIT_OK if a read got no answer; the error is printed. */
    enum qo_code code; /* QO_CODE_OK if the cluster would accept the write. */
    char message[QO_ERROR_MESSAGE_MAX + 1];
};
struct prediction forecast_decide(struct forecast *forecast, json_t *write);

/* Returns the `id`, `machine`, `machine_version`, `state` and `attributes` that an order has after
 * the writes so far. Returns NULL if they have not touched the order. The caller owns the map. */
json_t *forecast_order(struct forecast *forecast, const char *id);

/* Prints a line to standard error for each thing that may make the real run differ. */
void forecast_print_gaps(const struct forecast *forecast);

#endif
