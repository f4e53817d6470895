/*
 * values: reads values as people and spreadsheets write them. A value that cannot be read exactly
 * is rejected.
 *
 * Nothing is rounded or guessed: 12,50 is neither 12.5 nor 1250. A function that rejects a value
 * returns false and puts the reason into `why`. The reason is a phrase without a full stop, which
 * the caller prints after the name of the value. It quotes the rejected text where that helps, and
 * ends with the remedy.
 *
 * Thread: any, but only the main thread may call value_read_time() and value_time_of()
 * (tools/times.h).
 */
#ifndef TOOLS_VALUES_H
#define TOOLS_VALUES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

enum { VALUE_WHY_SIZE = 256 };

/* Checks whether the protocol allows the string: it must be UTF-8 without control characters. */
bool value_is_text(struct bytes text, char why[VALUE_WHY_SIZE]);
/* Like value_is_text(), but also allows newlines and tabs. Use it for the values of attributes and
 * for the `reason` of an event. */
bool value_is_multiline_text(struct bytes text, char why[VALUE_WHY_SIZE]);
/* Replaces full-width letters, digits and signs, which East Asian keyboards write, by ASCII.
 * Returns either `text` itself or a copy that is stored in `out`. */
struct bytes value_half_width(struct bytes text, struct buf *out);
/* Reads 12, -12 or 12.0. */
bool value_read_integer(struct bytes text, int64_t *integer_out, char why[VALUE_WHY_SIZE]);
/* Converts a double to an integer. Returns false if it has a fraction, or is too large to be
 * exact. */
bool value_integer_of(double number, int64_t *integer_out);
/* Reads 12, 12.5 or 1.25E+01. Rejects a number with more digits than a double can keep. */
bool value_read_number(struct bytes text, double *number_out, char why[VALUE_WHY_SIZE]);
/* Reads true, false, t, f, yes, no, 1 or 0, in upper or lower case. */
bool value_read_boolean(struct bytes text, bool *boolean_out, char why[VALUE_WHY_SIZE]);

/* These read a time from a string or a number, like time_read() and time_of_number()
 * (tools/times.h). */
bool value_read_time(struct bytes text, int64_t *us_out, char why[VALUE_WHY_SIZE]);
bool value_time_of(int64_t number, int64_t *us_out, char why[VALUE_WHY_SIZE]);

/* Returns whether a spreadsheet has shortened a long number, as in 1,23457E+12. The missing digits
 * are lost. */
bool value_is_shortened(struct bytes text);

/*
 * Appends a value to a table that people may open in a spreadsheet. Puts an apostrophe before the
 * text if a spreadsheet would run it as a formula: if it begins with = + - @ (also in full width),
 * a line break or a tab. An empty string gets an apostrophe too, because an empty cell means that
 * there is no value. A string that looks like a shortened number also gets one, because an import
 * would otherwise reject it. These rules ignore apostrophes that the string already begins with, so
 * '=1 becomes ''=1. value_from_sheet() removes the added apostrophe and changes no other text.
 */
void value_for_sheet(struct buf *out, struct bytes text);
struct bytes value_from_sheet(struct bytes cell);

#endif
