/*
 * quantity: parses the numbers and durations in definitions. The results do not depend on the
 * processor or the locale.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_LANGUAGE_QUANTITY_H
#define MACHINE_LANGUAGE_QUANTITY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/bytes.h"

/* Parses a duration from 1ms to 3650d: a whole number without leading zeros, followed by the unit
 * ms, s, m, h, d or w. */
bool quantity_timeout(struct bytes text, int64_t *us_out);
/* Like quantity_timeout(), but rejects weeks: in an expression, `1w` can be an enum value. */
bool quantity_duration(struct bytes text, int64_t *us_out);

/* Like quantity_timeout(), but for `keep` and `forget`, whose range is 1s to 36500d. */
bool quantity_period(struct bytes text, int64_t *us_out);
/* Returns the spelling of a valid period for the compiled form. Weeks become days, because every
 * member parses this string again, and 0.9.0 has no unit w. */
struct bytes quantity_stored_period(struct arena *arena, struct bytes text, int64_t us);
/* Parses a result of quantity_stored_period(). */
bool quantity_keep(struct bytes text, int64_t *us_out);

/* Whether `text` consists of an optional minus, digits, and an optional fraction. */
bool quantity_looks_like_number(struct bytes text);
/* Parses a signed whole number of 64 bits without leading zeros. */
bool quantity_integer(struct bytes text, int64_t *integer_out);
/* Parses a number of at most 15 digits, with or without a fraction. */
bool quantity_number(struct bytes text, double *number_out);

#endif
