/*
 * stays: how long orders were in the states that they left, for /metrics.
 *
 * Each definition has its own sums, so counting an order takes only two additions. stays_tally()
 * adds up the sums of all versions of a machine. Memory: 16 bytes for each state of a definition
 * for which an order was counted.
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
    int64_t sum_us;
};

/* A zeroed struct is valid: no order was counted. */
struct stays {
    /* For each definition, an array with one item per state, or NULL if no order was counted. */
    struct stay *states[QO_DEFINITIONS_MAX];
};

/* Counts an order that has left `state` of the definition. Does nothing if `stayed_us` is
 * negative. */
void stays_add(struct stays *stays, const struct definition *definition, uint16_t state,
               int64_t stayed_us);

/* Adds the sums of all published definitions to `tally`, as rows whose `result` is
 * ENGINE_STAYS_COUNT or ENGINE_STAYS_US. If no order has left a state, its rows contain zeros. If
 * such a state is final, it gets no rows. */
void stays_tally(const struct stays *stays, const struct registry *registry, struct tally *tally);

void stays_free(struct stays *stays);

#endif
