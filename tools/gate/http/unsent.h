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

#include "common/list.h"

/* One result or response. A zeroed struct is empty. */
struct unsent {
    struct list_link link;
    uint64_t owner; /* The hash of the owner whose share it uses, or 0. Set by the caller. */
    size_t bytes;
};

enum unsent_verdict { UNSENT_ADMITTED, UNSENT_OVER_SHARE, UNSENT_OVER_LIMIT };

/* Counts `bytes` for an empty struct, unless its owner would exceed its share, or the total would
 * exceed `limit`. A small response always fits. */
enum unsent_verdict unsent_add(struct unsent *unsent, size_t bytes, size_t limit);

void unsent_remove(struct unsent *unsent);

#endif
