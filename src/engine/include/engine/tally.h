/*
 * tally: sums for /metrics. There is one sum for each combination of a machine, the name of an
 * event or a state, and a further label called `result`, such as an error code.
 *
 * Limit: TALLY_ROWS_MAX sums. Above that, values that would need a new sum are not counted.
 * Thread: the one that owns the tally.
 * Memory: names are borrowed and live as long as the registry of definitions.
 */
#ifndef ENGINE_TALLY_H
#define ENGINE_TALLY_H

#include <stdint.h>

#include "common/bytes.h"
#include "store/registry.h"

enum { TALLY_ROWS_MAX = 4096 };

struct tally_row {
    uint16_t machine_number;
    struct bytes machine, name;
    const char *result; /* Compared by address. May be NULL. */
    double sum;         /* The durations of stays can exceed every integer type. */
};

struct tally;

/* The caller frees the tally with mem_free(). */
struct tally *tally_new(void);
void tally_clear(struct tally *tally);

/* Adds `more` to a sum. `name` is not copied: it must be part of `definition`, or stay valid at
 * least as long. All versions of a machine share their sums. */
void tally_add(struct tally *tally, const struct definition *definition, struct bytes name,
               const char *result, double more);

/* Returns the next row, or NULL at the end. Set `*place` to 0 before the first call. */
const struct tally_row *tally_next(const struct tally *tally, uint32_t *place);

#endif
