/*
 * canonical: converts values of attributes to their canonical form.
 *
 * Every value has exactly one canonical encoding (include/PROTOCOL.md, "Values"). Integers have
 * their shortest form and are at most 2^63-1. Floats are finite binary64 numbers, and never -0.
 * Both bin and str become str, which must be UTF-8 without control characters other than newlines
 * and tabs. Maps at every depth have unique string keys, sorted by their
 * bytes. Extension types are rejected, and so is a value with more than QO_NESTING_MAX containers
 * inside one another.
 *
 * Private to wire.
 */
#ifndef WIRE_CANONICAL_H
#define WIRE_CANONICAL_H

#include <math.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/attributes.h"
#include "wire/reader.h"
#include "wire/request.h"

/* Why a value is invalid. */
struct canonical_fault {
    /* The part of the error message after the value's name, such as "must not contain a
     * newline". */
    char predicate[80];
    bool has_limit;
    int64_t limit;
    /* Set by canonical_attributes(): the name of the invalid attribute, or BYTES_NONE if the fault
     * concerns the whole map. */
    struct bytes attribute;
};

/* Reports whether a float equals an integer from -2^53 to 2^53. In this range, no two integers have
 * the same binary64. */
static inline bool
canonical_whole(double number)
{
    return number >= -9007199254740992.0 && number <= 9007199254740992.0 && number == trunc(number);
}

/*
 * Reads one object and appends its canonical form to decoder->values. If the value is invalid or
 * longer than QO_ATTRIBUTES_MAX, it returns false, fills `fault` and leaves a part of the value in
 * the buffer. The buffer may exceed the limit by one string.
 */
bool canonical_value(struct wire_decoder *decoder, struct wire_reader *reader,
                     enum value_type *type_out, struct canonical_fault *fault);

/* Converts the last value in decoder->values, which begins at `start`, to an
 * integer if it is a float that equals one. For example, 3.0 becomes 3. That is safe even if the
 * machine declares the attribute as a `number`. That type treats 3 and 3.0 as the same value, and
 * it cannot be declared `unique`, so no unique index depends on the encoding. */
void canonical_make_whole(struct wire_decoder *decoder, size_t start, enum value_type *type);

/* Reads a map of `pairs` attributes into a canonical list in the arena. */
bool canonical_attributes(struct wire_decoder *decoder, struct wire_reader *reader, uint32_t pairs,
                          struct arena *arena, struct bytes *list_out,
                          struct canonical_fault *fault);

#endif
