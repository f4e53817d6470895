/*
 * counts: reads attributes of the types `counts` and `amounts`, which map names to numbers, in the
 * form that people type: mug=2, tea=1.
 *
 * Thread: any.
 */
#ifndef TOOLS_COUNTS_H
#define TOOLS_COUNTS_H

#include <jansson.h>
#include <stdbool.h>

#include "common/bytes.h"
#include "machine/types.h"
#include "tables/values.h"

static inline bool
counts_is_type(enum machine_type type)
{
    return type == MACHINE_COUNTS || type == MACHINE_AMOUNTS;
}

/* Returns "counts, such as mug=2,tea=1", or the same for amounts. */
const char *counts_example(enum machine_type type);

/* Returns whether the text looks like counts. This is a guess for callers that do not know the type
 * of the attribute, which is in the machine's definition. */
bool counts_likely(struct bytes text);

/* Reads `mug=2, tea=1` or `{mug: 2, tea: 1}` into a map. If the text is invalid, returns NULL and
 * writes the problem to `why`, worded so that the caller can put the attribute's name in front of
 * it. */
json_t *counts_read(enum machine_type type, struct bytes text, char why[VALUE_WHY_SIZE]);

/* If a map of integers has a number that is too low, returns true and writes the problem to `why`,
 * in the same form as counts_read(). Returns false for any other value. tables/sizes.h checks the
 * number of names. */
bool counts_explain_limit(enum machine_type type, json_t *counts, char why[VALUE_WHY_SIZE]);

#endif
