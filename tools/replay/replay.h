/*
 * replay: sends the events of recorded orders to a cluster, then reads every order to check the
 * result.
 *
 * A row is one order of the input (rows.h). A step is one event that a row implies (steps.h).
 *
 * Many requests are in flight at a time. Steps start in the order of their times, except that a
 * step waits until the earlier steps of its own order have ended. libquorder repeats a request with
 * the same request id until its outcome is known.
 *
 * Thread: main.
 */
#ifndef REPLAY_REPLAY_H
#define REPLAY_REPLAY_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "quorder.h"
#include "rows.h"
#include "steps.h"

enum { WORKERS_MAX = 1024 };

/* Everything that is known about the order of one row. */
struct order_state {
    bool is_busy;          /* A step is in flight. */
    uint32_t first, last;  /* The queue of steps that wait for the one in flight, or STEP_NONE. */
    uint64_t version, seq; /* From the last receipt, or 0. */
    char state[QO_NAME_MAX + 1];
    /* The first receipt showed that the order existed already. Either an earlier run had created
     * it, or libquorder had to repeat the request that created it. */
    bool existed;
    bool is_wrong;          /* An answer contradicts another one; `why` describes both. */
    bool is_read;           /* The final order.get has returned the order or `not_found`. */
    uint64_t final_version; /* From the final order.get; 0 if the order does not exist. */
    char final_state[QO_NAME_MAX + 1];
    char why[2 * STEP_WHY_SIZE];
};

struct replay_options {
    struct qo_client *client;
    const char *prefix; /* Added before each order id; may be "". */
    uint32_t workers;   /* Requests in flight at a time. */
    uint32_t rate;      /* Steps per second, or 0 for no limit. */
    FILE *acknowledged; /* Receives each acknowledgement as a line of JSON. May be NULL. */
    bool is_quiet;      /* Print no progress. */
};

/* `states` has an item for every row, initially zero. */
void replay_run(const struct replay_options *options, const struct rows *rows, struct steps *steps,
                struct order_state *states);

#endif
