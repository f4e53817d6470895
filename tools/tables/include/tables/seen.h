/*
 * seen: finds repeated ids in a file of orders that may be too large for memory. It stores and
 * compares only a 128-bit hash of each id.
 *
 * Thread: one at a time. Memory: 48 to 96 bytes for each order.
 */
#ifndef TOOLS_SEEN_H
#define TOOLS_SEEN_H

#include <stdint.h>

#include "common/hash.h"

struct seen {
    struct seen_id *slots;
    uint64_t count, capacity;
};

/* Adds an id with its line number, which counts from 1. Returns 0 if the id is new, and otherwise
 * the line where it was added before. */
uint64_t seen_add(struct seen *seen, const char *id, uint64_t line);
/* Returns the line where the id was added, or 0. */
uint64_t seen_find(const struct seen *seen, const char *id);
void seen_free(struct seen *seen);

#endif
