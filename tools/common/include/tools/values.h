/*
 * values: reads values as people and spreadsheets write them, exactly or not at all.
 *
 * Nothing is rounded or guessed: 12,50 is neither 12.5 nor 1250. Functions that return false put a
 * phrase without a full stop into `why`. It continues a sentence that begins with the name of the
 * value, quotes the text where that helps, and ends with the remedy.
 *
 * Thread: any, except for times (tools/times.h): main.
 */
#ifndef TOOLS_VALUES_H
#define TOOLS_VALUES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

enum { VALUE_WHY_SIZE = 256 };

/* Checks whether the protocol allows the string: it must be UTF-8 without control characters. */
bool value_is_text(struct bytes text, char why[VALUE_WHY_SIZE]);
/* The same for values of attributes and for `reason`, which may contain newlines and tabs. */
bool value_is_note(struct bytes text, char why[VALUE_WHY_SIZE]);
/* Replaces full-width letters, digits and signs, which East Asian keyboards write, by ASCII. The
 * result is the text itself, or in `out`. */
struct bytes value_half_width(struct bytes text, struct buf *out);
/* Reads 12, -12 or 12.0. */
bool value_read_integer(struct bytes text, int64_t *integer_out, char why[VALUE_WHY_SIZE]);
/* Converts a number. Returns false if it has a fraction, or is too large to be exact. */
bool value_integer_of(double number, int64_t *integer_out);
/* Reads 12, 12.5 or 1.25E+01, with no more digits than a double keeps. */
bool value_read_number(struct bytes text, double *number_out, char why[VALUE_WHY_SIZE]);
/* Reads true, false, yes, no, 1 or 0, in upper or lower case. */
bool value_read_boolean(struct bytes text, bool *boolean_out, char why[VALUE_WHY_SIZE]);

/* Read a time from a text or a number, as time_read() and time_of_number() (tools/times.h). */
bool value_read_time(struct bytes text, int64_t *us_out, char why[VALUE_WHY_SIZE]);
bool value_time_of(int64_t number, int64_t *us_out, char why[VALUE_WHY_SIZE]);

/* Returns whether a spreadsheet has shortened a long number, as in 1,23457E+12. The missing digits
 * are lost. */
bool value_is_shortened(struct bytes text);

/*
 * Appends a value to a table that people may open in a spreadsheet. The text gets an apostrophe in
 * front if a spreadsheet would run it as a formula (= + - @, also in full width, or a line break or
 * tab), or if it already has such an apostrophe. An empty string gets one too, because an empty
 * cell means that there is no value. So does a text that only looks like a shortened number.
 * value_from_sheet() removes this apostrophe and changes no other text.
 */
void value_for_sheet(struct buf *out, struct bytes text);
struct bytes value_from_sheet(struct bytes cell);

#endif
