/* See tables/values.h. Thread: any. */
#include "tables/values.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "tools/text.h"
#include "tools/times.h"

enum { NUMBER_SIZE_MAX = 400, SHOWN_MAX = 48 };

/* Returns how many bytes of a value are shown in messages. */
static int
shown_size(struct bytes text)
{
    return text.size > SHOWN_MAX ? SHOWN_MAX : (int)text.size;
}

/* -- Strings --------------------------------------------------------------------------------- */

static bool
check_characters(struct bytes text, bool may_have_lines, char why[VALUE_WHY_SIZE])
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        if (byte == '\r' && may_have_lines) {
            (void)snprintf(why, VALUE_WHY_SIZE,
                           "contains a line break with a carriage return; use only a line feed");
            return false;
        }
        if (byte < 0x20 && !(may_have_lines && (byte == '\n' || byte == '\t'))) {
            const char *what = byte == '\n' || byte == '\r' ? "a line break"
                               : byte == '\t'               ? "a tab"
                               : byte == '\0'               ? "a NUL"
                                                            : "a control character";
            (void)snprintf(why, VALUE_WHY_SIZE,
                           "contains %s, which is not allowed here; use a space instead", what);
            return false;
        }
    }
    bool hidden = false;
    for (size_t at = 0; at < text.size;) {
        if (text_next(text, &at, &hidden) == UINT32_MAX) {
            (void)snprintf(why, VALUE_WHY_SIZE, "is not valid UTF-8");
            return false;
        }
    }
    return true;
}

bool
value_is_text(struct bytes text, char why[VALUE_WHY_SIZE])
{
    return check_characters(text, false, why);
}

bool
value_is_multiline_text(struct bytes text, char why[VALUE_WHY_SIZE])
{
    return check_characters(text, true, why);
}

struct bytes
value_half_width(struct bytes text, struct buf *out)
{
    if (text.size < 3 || memchr(text.data, 0xef, text.size) == NULL) {
        return text;
    }
    bool hidden = false;
    buf_clear(out);
    for (size_t at = 0; at < text.size;) {
        size_t start = at;
        uint32_t character = text_next(text, &at, &hidden);
        if (character >= 0xff01 && character <= 0xff5e) {
            buf_put_u8(out, (uint8_t)(character - 0xff01 + '!'));
        } else {
            buf_append(out, text.data + start, at - start);
        }
    }
    return buf_bytes(out);
}

/* -- Numbers --------------------------------------------------------------------------------- */

/* A decimal number. `digits` has no leading zeros. */
struct decimal {
    bool negative, has_point, has_exponent;
    size_t digits_size;
    char digits[NUMBER_SIZE_MAX];
    bool is_whole; /* There are only zeros after the point. */
    size_t decimals_size;
    int64_t exponent;
};

/* Reads the digits at `*at` and moves past them. Returns their number. */
static size_t
read_decimal_digits(struct bytes text, size_t *at, struct decimal *decimal)
{
    size_t count = 0;
    while (*at < text.size && text.data[*at] >= '0' && text.data[*at] <= '9') {
        if (decimal->digits_size > 0 || text.data[*at] != '0') {
            decimal->digits[decimal->digits_size++] = (char)text.data[*at];
        }
        decimal->is_whole = decimal->is_whole && (!decimal->has_point || text.data[*at] == '0');
        (*at)++;
        count++;
    }
    return count;
}

/* Reads [-+] digits [. digits] [e [-+] digits]. Returns false if the text is anything else. */
static bool
read_decimal(struct bytes text, struct decimal *decimal)
{
    size_t at = 0;
    *decimal = (struct decimal){.is_whole = true};
    if (text.size == 0 || text.size >= NUMBER_SIZE_MAX) {
        return false;
    }
    if (text.data[0] == '-' || text.data[0] == '+') {
        decimal->negative = text.data[0] == '-';
        at++;
    }
    if (read_decimal_digits(text, &at, decimal) == 0) {
        return false;
    }
    if (at < text.size && text.data[at] == '.') {
        at++;
        decimal->has_point = true;
        decimal->decimals_size = read_decimal_digits(text, &at, decimal);
        if (decimal->decimals_size == 0) {
            return false;
        }
    }
    if (at < text.size && (text.data[at] | 0x20) == 'e') {
        struct decimal exponent = {.is_whole = true};
        at++;
        decimal->has_exponent = true;
        bool is_negative = at < text.size && text.data[at] == '-';
        if (is_negative || (at < text.size && text.data[at] == '+')) {
            at++;
        }
        if (read_decimal_digits(text, &at, &exponent) == 0 || exponent.digits_size > 3) {
            return false;
        }
        for (size_t i = 0; i < exponent.digits_size; i++) {
            decimal->exponent = 10 * decimal->exponent + exponent.digits[i] - '0';
        }
        decimal->exponent *= is_negative ? -1 : 1;
    }
    return at == text.size;
}

/* Explains why the value is not a number. */
static void
explain_number(struct bytes text, bool whole, char why[VALUE_WHY_SIZE])
{
    bool comma = memchr(text.data, ',', text.size) != NULL;
    bool digit = strcspn((const char[]){text.size > 0 ? (char)text.data[0] : 'x', '\0'},
                         "0123456789-+") == 0;
    const char *hint = "";
    if (digit && comma) {
        hint = whole ? "; write only digits, without decimals and thousands separators"
                     : "; write a point before the decimals, and no thousands separators";
    } else if (digit) {
        hint = "; write only digits, without a currency, a unit or spaces";
    }
    (void)snprintf(why, VALUE_WHY_SIZE, "must be a %snumber, not '%.*s'%s", whole ? "whole " : "",
                   shown_size(text), (const char *)text.data, hint);
}

bool
value_integer_of(double number, int64_t *integer_out)
{
    /* Up to 2^53 a double represents every integer exactly. */
    if (!(fabs(number) <= 9007199254740992.0) || (double)(int64_t)number != number) {
        return false;
    }
    *integer_out = (int64_t)number;
    return true;
}

/* Converts a number with an exponent to an integer, but only if every digit of the integer is
 * written out. For example, 1.2500E+04 gives 12500. Returns false for 1.25E+04, because a
 * spreadsheet may have rounded 12512 to this form. */
static bool
read_complete_exponent(const struct decimal *decimal, int64_t *integer_out)
{
    if (decimal->exponent < 0 || (size_t)decimal->exponent > decimal->decimals_size ||
        decimal->digits_size > 18) {
        return false;
    }
    int64_t integer = 0;
    size_t fraction = decimal->decimals_size - (size_t)decimal->exponent;
    for (size_t i = 0; i < decimal->digits_size; i++) {
        bool is_fraction = i + fraction >= decimal->digits_size;
        if (is_fraction && decimal->digits[i] != '0') {
            return false;
        }
        integer = is_fraction ? integer : 10 * integer + decimal->digits[i] - '0';
    }
    *integer_out = decimal->negative ? -integer : integer;
    return true;
}

/* Explains a number such as 8.9E+12. A spreadsheet can show all digits again only if it has stored
 * them. In a longer number, it would show zeros in place of the last ones. */
static void
explain_cut_digits(struct bytes text, const struct decimal *decimal, char why[VALUE_WHY_SIZE])
{
    enum { SPREADSHEET_DIGITS = 15 };
    int64_t digits = (int64_t)(decimal->digits_size - decimal->decimals_size) + decimal->exponent;
    (void)snprintf(why, VALUE_WHY_SIZE,
                   "must be a whole number; a spreadsheet has cut digits off '%.*s'%s",
                   shown_size(text), (const char *)text.data,
                   digits > SPREADSHEET_DIGITS
                       ? " and keeps only 15, so export the data from its source again, and open "
                         "this column only as text"
                       : ", so show the column of the original sheet as a number without decimals "
                         "and save it again");
}

bool
value_read_integer(struct bytes text, int64_t *integer_out, char why[VALUE_WHY_SIZE])
{
    struct decimal decimal;
    char digits[NUMBER_SIZE_MAX + 1];
    if (!read_decimal(text, &decimal)) {
        explain_number(text, true, why);
        return false;
    }
    if (decimal.has_exponent && read_complete_exponent(&decimal, integer_out)) {
        return true;
    }
    if (decimal.exponent > (int64_t)decimal.decimals_size) {
        explain_cut_digits(text, &decimal, why);
        return false;
    }
    if (!decimal.is_whole || decimal.has_exponent) {
        (void)snprintf(why, VALUE_WHY_SIZE, "must be a whole number, not '%.*s'",
                       BYTES_FORMAT(text));
        return false;
    }
    size_t size = decimal.has_point
                      ? (size_t)((const uint8_t *)memchr(text.data, '.', text.size) - text.data)
                      : text.size;
    memcpy(digits, text.data, size);
    digits[size] = '\0';
    errno = 0;
    *integer_out = strtoll(digits, NULL, 10);
    if (errno != 0) {
        (void)snprintf(why, VALUE_WHY_SIZE,
                       "must be a whole number of at most 19 digits, not '%.*s'",
                       BYTES_FORMAT(text));
        return false;
    }
    return true;
}

/* Returns whether no digit was lost when `decimal` was converted to the double `number`. To find
 * out, prints `number` with as many significant digits as `decimal` has, and compares the
 * digits. */
static bool
keeps_digits(const struct decimal *decimal, double number)
{
    char written[2 * NUMBER_SIZE_MAX];
    size_t size = decimal->digits_size;
    while (size > 0 && decimal->digits[size - 1] == '0') {
        size--;
    }
    if (size == 0) {
        return number == 0.0;
    }
    (void)snprintf(written, sizeof written, "%.*e", (int)size - 1, fabs(number));
    return written[0] == decimal->digits[0] &&
           (size == 1 || strncmp(written + 2, decimal->digits + 1, size - 1) == 0);
}

bool
value_read_number(struct bytes text, double *number_out, char why[VALUE_WHY_SIZE])
{
    struct decimal decimal;
    char copy[NUMBER_SIZE_MAX];
    if (!read_decimal(text, &decimal)) {
        explain_number(text, false, why);
        return false;
    }
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    *number_out = strtod(copy, NULL); /* LC_NUMERIC is C in all tools. */
    if (!isfinite(*number_out)) {
        (void)snprintf(why, VALUE_WHY_SIZE, "must be a number below 1.7e308, not '%.*s'",
                       shown_size(text), (const char *)text.data);
        return false;
    }
    if (!keeps_digits(&decimal, *number_out)) {
        (void)snprintf(why, VALUE_WHY_SIZE, "must be a number of at most 15 digits, not '%.*s'",
                       shown_size(text), (const char *)text.data);
        return false;
    }
    return true;
}

bool
value_read_boolean(struct bytes text, bool *boolean_out, char why[VALUE_WHY_SIZE])
{
    static const struct {
        const char *word;
        bool boolean;
    } words[] = {{"true", true}, {"false", false}, {"yes", true}, {"no", false},
                 {"1", true},    {"0", false},     {"t", true},   {"f", false}};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        size_t size = strlen(words[i].word);
        if (text.size == size && strncasecmp((const char *)text.data, words[i].word, size) == 0) {
            *boolean_out = words[i].boolean;
            return true;
        }
    }
    (void)snprintf(why, VALUE_WHY_SIZE, "must be true or false, not '%.*s'", shown_size(text),
                   (const char *)text.data);
    return false;
}

/* -- Times ----------------------------------------------------------------------------------- */

bool
value_read_time(struct bytes text, int64_t *us_out, char why[VALUE_WHY_SIZE])
{
    char reason[TIME_WHY_SIZE];
    if (time_read(text, us_out, reason)) {
        return true;
    }
    (void)snprintf(why, VALUE_WHY_SIZE, "must be a time: %s", reason);
    return false;
}

bool
value_time_of(int64_t number, int64_t *us_out, char why[VALUE_WHY_SIZE])
{
    char reason[TIME_WHY_SIZE];
    if (time_of_number(number, us_out, reason)) {
        return true;
    }
    (void)snprintf(why, VALUE_WHY_SIZE, "must be a time: %s", reason);
    return false;
}

/* -- Spreadsheets ---------------------------------------------------------------------------- */

/* Returns whether a spreadsheet could take the text for a formula because of its first character.
 * The list includes the full-width forms of = + - @, which East Asian keyboards produce. */
static bool
begins_formula(struct bytes text)
{
    static const char *const signs[] = {"=",
                                        "+",
                                        "-",
                                        "@",
                                        "\t",
                                        "\r",
                                        "\n",
                                        "\xef\xbc\x9d",
                                        "\xef\xbc\x8b",
                                        "\xef\xbc\x8d",
                                        "\xef\xbc\xa0"};
    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++) {
        size_t size = strlen(signs[i]);
        if (text.size >= size && memcmp(text.data, signs[i], size) == 0) {
            return true;
        }
    }
    return false;
}

bool
value_is_shortened(struct bytes text)
{
    static const char digits[] = "0123456789";
    char copy[32] = "";
    if (text.size > 0 && text.size < sizeof copy) {
        memcpy(copy, text.data, text.size);
    }
    size_t size = strspn(copy, digits) == 1 ? 1 : 0;
    if (size > 0 && (copy[size] == '.' || copy[size] == ',')) {
        size += 1 + strspn(copy + size + 1, digits);
    }
    bool has_power = size > 0 && (copy[size] == 'E' || copy[size] == 'e') && copy[size + 1] == '+';
    size_t power = has_power ? strspn(copy + size + 2, digits) : 0;
    return power >= 2 && size + 2 + power == text.size;
}

/* Returns whether the text needs a leading apostrophe, which makes a spreadsheet treat it as plain
 * text. Skips any apostrophes that the text already begins with. Then returns true if the rest is
 * empty, begins like a formula, or looks like a number that a spreadsheet has shortened, such as
 * 1,23457E+12. */
static bool
needs_apostrophe(struct bytes text)
{
    size_t at = 0;
    while (at < text.size && text.data[at] == '\'') {
        at++;
    }
    if (at == text.size) {
        return true;
    }
    struct bytes rest = bytes_make(text.data + at, text.size - at);
    return begins_formula(rest) || value_is_shortened(rest);
}

void
value_for_sheet(struct buf *out, struct bytes text)
{
    if (needs_apostrophe(text)) {
        buf_put_u8(out, '\'');
    }
    buf_append(out, text.data, text.size);
}

struct bytes
value_from_sheet(struct bytes cell)
{
    bool is_escaped = cell.size > 0 && cell.data[0] == '\'' &&
                      needs_apostrophe(bytes_make(cell.data + 1, cell.size - 1));
    return is_escaped ? bytes_make(cell.data + 1, cell.size - 1) : cell;
}
