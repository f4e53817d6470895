/*
 * amounts: reads numbers with decimal commas and thousands separators.
 *
 * `1.250` is 1.25 in one table and 1250 in another. So the caller passes all numbers of a table to
 * amount_observe() before it converts any of them: `12,50` or `1.250,5` show that the table has
 * decimal commas, `12.50` or `1,250.5` that it has decimal points. A *mark* is a point or a comma.
 * If no number of the table reveals the decimal mark, a number with a single mark followed by three
 * digits stays ambiguous.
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
    /* Numbers that reveal a decimal mark, and ambiguous numbers with a point and with a comma. */
    uint64_t clear_count, unclear_counts[2];
    bool has_groups;  /* A number such as 1.250,5 proves the thousands separator. */
    bool is_doubtful; /* The evidence is too weak for ambiguous numbers (amount_weigh()). */
};

enum { AMOUNT_CURRENCY_SIZE = 24 };

/* Replaces full-width characters and the minus sign U+2212 by ASCII. A changed cell is stored in
 * `out`. */
struct bytes amount_to_ascii(struct bytes cell, struct buf *out);

/* Removes a currency sign or code before or after a number, and copies it to `currency_out`, which
 * is "" if there is none. A changed cell is stored in `out`. */
struct bytes amount_cut_currency(struct bytes cell, char currency_out[AMOUNT_CURRENCY_SIZE],
                                 struct buf *out);

/* Call after the last amount_observe(). One mistyped `0,5` must not turn `1.250` into 1250. So such
 * numbers stay ambiguous, unless at least as many numbers, and at least two, show the decimal
 * mark. With `needs_majority`, a tie is not enough. */
void amount_weigh(struct amount_style *style, bool needs_majority);

/* Returns whether a result of amount_plain() has decimals as amounts of money do: 20.00 or 20.0000.
 * Programs write whole numbers as 20.0, and quantities as 20.000. */
bool amount_looks_like_money(struct bytes plain);

/* If the cell is a number that reveals the decimal mark, records this mark in `style`. */
void amount_observe(struct amount_style *style, struct bytes cell);

/* Returns whether the only mark of a number could be either a decimal mark or a thousands
 * separator, as in `1.250`, and the table does not show which. */
bool amount_is_ambiguous(const struct amount_style *style, struct bytes cell);

/* Returns the number with a decimal point and without thousands separators. A changed number is
 * stored in `out`. Returns the cell itself if it is ambiguous or not a number. */
struct bytes amount_plain(const struct amount_style *style, struct bytes cell, struct buf *out);

/* Rewrites a number such as `1.250` so that it has the same meaning in every table. It becomes
 * `1250` if this table has decimal commas, and `1.2500` if it has decimal points. The result is
 * stored in `out`. Returns other cells unchanged. */
struct bytes amount_unambiguous(const struct amount_style *style, struct bytes cell,
                                struct buf *out);

/* Multiplies a result of amount_plain() by 10^zeros, exactly. An exponent is kept. Returns
 * the text unchanged if it is not a number. */
struct bytes amount_shift(struct bytes plain, uint32_t zeros, struct buf *out);

/* Returns whether a result of amount_plain() has a digit other than 0 after its decimal point. */
bool amount_has_fraction(struct bytes plain);

/* Returns whether a cell stands for a missing number: `n/a`, `-` and the like. */
bool amount_is_missing(struct bytes cell);

#endif
