/*
 * scalars: recognises unquoted strings that YAML reads as values of another type.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_LANGUAGE_SCALARS_H
#define MACHINE_LANGUAGE_SCALARS_H

#include <stdbool.h>

#include "common/bytes.h"

/* Whether YAML, or a person who knows YAML, reads the unquoted `text` as something other than a
 * string: true, false, yes, no, on, off, null (in any case), ~, a number, or an empty string. */
bool scalar_is_ambiguous(struct bytes text);
/* Whether Quorder reads `text` as a string, but some YAML parsers do not: `y`, `n`, or a date. */
bool scalar_is_doubtful(struct bytes text);

#endif
