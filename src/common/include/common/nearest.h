/*
 * nearest: suggests an existing name for a misspelt one.
 *
 *     struct nearest nearest = {.typed = bytes_text("SHIPED")};
 *     for each name: nearest_try(&nearest, name);
 *     nearest.name    "SHIPPED"; data is NULL if no name is similar
 *
 * A similar name differs by one letter that is missing, added, replaced or swapped with the next
 * one. If the typed name has 6 letters or more, two such changes are allowed, and if it has 12 or
 * more, three. If it has only 1 or 2 letters, no change is allowed. Case is ignored, and `-`, `_`,
 * `.` and space count as the same character. Among equally similar names, the first one wins.
 *
 * Thread: any; pure. Memory: the names are borrowed.
 */
#ifndef COMMON_NEAREST_H
#define COMMON_NEAREST_H

#include <stdint.h>

#include "common/bytes.h"

struct nearest {
    struct bytes typed, name;
    uint32_t distance; /* Between `typed` and `name`. */
};

void nearest_try(struct nearest *nearest, struct bytes name);

#endif
