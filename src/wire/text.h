/*
 * text: checks that strings are UTF-8 with only the allowed control characters.
 *
 * Private to wire. Thread: any; pure.
 */
#ifndef WIRE_TEXT_H
#define WIRE_TEXT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

/* Sets of control characters that a string may contain. Bit n stands for the character with the
 * code n. */
#define TEXT_ONE_LINE UINT32_C(0)
#define TEXT_LINES (UINT32_C(1) << '\n' | UINT32_C(1) << '\t')
#define TEXT_ANYTHING UINT32_MAX

enum { TEXT_PREDICATE_SIZE = 64 };

/* Reports whether `text` is UTF-8 and has no control characters except those in `allowed`. */
bool text_is_valid(struct bytes text, uint32_t allowed);
/* Describes the first error in an invalid string, and appends `where` to the description. For
 * example, if `where` is " in a key", the result may be "must not contain a newline in a key". */
void text_fault(struct bytes text, uint32_t allowed, const char *where,
                char predicate_out[TEXT_PREDICATE_SIZE]);

#endif
