/*
 * stays: measures, for /metrics, how long orders stay in each state. A stay is counted when the
 * order leaves the state.
 *
 * Each state of each definition has two sums: the number of stays and their total duration. So
 * counting a stay takes only two additions. stays_tally() adds up the sums of all versions of a
 * machine. Memory: 16 bytes for each state of a definition, allocated when its first stay is
 * counted.
 *
 * Thread: loop.
 */
#ifndef ENGINE_STAYS_H
#define ENGINE_STAYS_H

#include <stdint.h>

#include "common/limits.h"
#include "engine/engine.h"

struct stay {
    uint64_t count;
    double sum_us; /* An int64_t would overflow after 300,000 stays of a year. */
};

/* A zeroed struct is valid: no order was counted. */
struct stays {
    /* For each definition, an array with one item per state, or NULL if no order was counted. */
    struct stay *states[QO_DEFINITIONS_MAX];
};

/* Counts an order that has left `state` of the definition. A negative `stayed_us` means that the
 * order has not left the state, and is ignored. */
void stays_add(struct stays *stays, const struct definition *definition, uint16_t state,
               int64_t stayed_us);

/* Adds two rows to `tally` for each state of each published definition: the number of stays (the
 * row's `result` is ENGINE_STAYS_COUNT) and their total duration (ENGINE_STAYS_US). A state that no
 * order has left gets rows with zeros, unless it is a final state, which is omitted. */
void stays_tally(const struct stays *stays, const struct registry *registry, struct tally *tally);

#endif
