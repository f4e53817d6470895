/*
 * unsent: limits the memory of large responses to reads until they are sent. That covers the
 * results that wait for their loop, and the printed responses that wait for their clients.
 *
 * Thread: any, but only one at a time for each struct.
 */
#ifndef GATE_HTTP_UNSENT_H
#define GATE_HTTP_UNSENT_H

#include <stdbool.h>
#include <stddef.h>

/* One result or response. A zeroed struct is empty. */
struct unsent {
    size_t bytes;
};

/* Counts `bytes` for an empty struct. Returns false, and counts nothing, if the total would exceed
 * `limit`. A small response always fits. */
bool unsent_add(struct unsent *unsent, size_t bytes, size_t limit);

void unsent_remove(struct unsent *unsent);

#endif
