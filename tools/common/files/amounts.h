/*
 * amounts: reads numbers with decimal commas and thousands separators.
 *
 * `1.250` is 1.25 in one table and 1250 in another. So all numbers of a table are observed before
 * the first is used: `12,50` or `1.250,5` show that the table has decimal commas, `12.50` or
 * `1,250.5` that it has decimal points. Without such a number, a mark before three digits stays
 * ambiguous.
 *
 * Thread: any; pure.
 */
#ifndef TOOLS_FILES_AMOUNTS_H
#define TOOLS_FILES_AMOUNTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

struct amount_style {
    bool has_points, has_commas; /* Decimal marks found. With both, the table contradicts itself. */
};

/* Notes the decimal mark that a cell shows, if it is a number. */
void amount_observe(struct amount_style *style, struct bytes cell);

/* Returns whether the only mark of a number can be decimal or separate thousands, as in `1.250`,
 * and the table does not show which. */
bool amount_is_ambiguous(const struct amount_style *style, struct bytes cell);

/* Returns the number with a decimal point and without thousands separators, in `out` if it changes.
 * Returns the cell itself if it is not a number, or ambiguous. */
struct bytes amount_plain(const struct amount_style *style, struct bytes cell, struct buf *out);

/* Returns a number such as `1.250` in a form that has the same meaning in every table, in `out`:
 * `1250`, or `1.2500` if the table has decimal points. Returns other cells unchanged. */
struct bytes amount_unambiguous(const struct amount_style *style, struct bytes cell,
                                struct buf *out);

/* Multiplies a result of amount_plain() by 10^zeros, exactly. An exponent is kept. Returns
 * the text unchanged if it is not a number. */
struct bytes amount_shift(struct bytes plain, uint32_t zeros, struct buf *out);

/* Returns whether a plain number has a digit other than 0 after its decimal point. */
bool amount_has_fraction(struct bytes plain);

/* Returns whether a cell stands for a missing number: `n/a`, `-` and the like. */
bool amount_is_missing(struct bytes cell);

#endif
