/*
 * pending: lets one thread have many requests in flight and wait for their results.
 *
 *     struct pending pending = {.result = NULL};
 *     if (qo_call_async(client, &request, pending_complete, &pending) == QO_CODE_OK) {
 *         struct qo_result *result = pending_wait(&pending);
 *
 * To wait for whichever request completes first, point the field `arrivals` of all requests to one
 * `struct arrivals`. pending_next() then returns the requests in the order in which their results
 * arrive.
 *
 * Thread: any; one thread for each `struct arrivals`. Memory: results belong to the caller.
 */
#ifndef TOOLS_PENDING_H
#define TOOLS_PENDING_H

#include <stdint.h>

#include "quorder.h"

/* Completed requests that pending_next() has not returned yet. */
struct arrivals {
    struct pending *first, *last;
};

struct pending {
    struct qo_result *result;  /* Set by another thread, so poll it only with pending_look(). */
    struct arrivals *arrivals; /* NULL if the caller waits with pending_wait(). */
    struct pending *next;      /* The next request in `arrivals`. */
};

/* The callback to pass to qo_call_async(), with a `struct pending` as its context. */
void pending_complete(struct qo_result *result, void *pending);

/* Waits for the result. */
struct qo_result *pending_wait(struct pending *pending);
/* Returns the result, or NULL if it has not arrived yet. */
struct qo_result *pending_look(const struct pending *pending);

/* Removes the next completed request from `arrivals` and returns it. Returns NULL if none has
 * arrived by `until_us`, a time of clock_monotonic_us(). */
struct pending *pending_next(struct arrivals *arrivals, int64_t until_us);

#endif
