/* See amounts.h. Thread: any; pure. */
#include "amounts.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "tables/values.h"

#define MINUS_SIGN "\xe2\x88\x92"

enum { AMOUNT_SIZE_MAX = 64 };

/* A number, split into its parts: digits in groups, and the separators between them. */
struct amount {
    bool is_negative;
    char digits[AMOUNT_SIZE_MAX];
    uint32_t digits_count;
    uint32_t marks_count;  /* The number of marks (points and commas). */
    char first, last;      /* The first and the last mark. */
    uint32_t after_last;   /* Digits after the last mark. */
    uint32_t before_first; /* Digits before the first separator of any kind. */
    bool is_grouped;       /* The separators are three digits apart. */
    bool has_spaces;       /* Spaces or apostrophes separate thousands. */
};

struct bytes
amount_to_ascii(struct bytes cell, struct buf *out)
{
    const size_t size = strlen(MINUS_SIGN);
    cell = value_half_width(cell, out);
    size_t at = 0;
    while (at + size <= cell.size && memcmp(cell.data + at, MINUS_SIGN, size) != 0) {
        at++;
    }
    if (at + size > cell.size) {
        return cell;
    }
    struct buf ascii = {0}; /* Not `out`, which may contain `cell`. */
    buf_append(&ascii, cell.data, at);
    buf_put_u8(&ascii, '-');
    buf_append(&ascii, cell.data + at + size, cell.size - at - size);
    buf_free(out);
    *out = ascii;
    return buf_bytes(out);
}

/* Returns the size of a space or an apostrophe at the beginning of the text, or 0. */
static size_t
gap_size(struct bytes text)
{
    static const char *const gaps[] = {
        " ", "'", "\xc2\xa0", "\xe2\x80\xaf", "\xe2\x80\x89", "\xe2\x80\x99"};
    for (size_t i = 0; i < sizeof gaps / sizeof gaps[0]; i++) {
        size_t size = strlen(gaps[i]);
        if (text.size >= size && memcmp(text.data, gaps[i], size) == 0) {
            return size;
        }
    }
    return 0;
}

/* Returns false if the text is not digits with separators. */
static bool
read_amount(struct bytes text, struct amount *amount)
{
    *amount = (struct amount){.is_grouped = true};
    size_t at = 0;
    uint32_t group = 0, separators = 0;
    if (text.size == 0 || text.size >= AMOUNT_SIZE_MAX) {
        return false;
    }
    if (text.data[0] == '-' || text.data[0] == '+') {
        amount->is_negative = text.data[0] == '-';
        at = 1;
    }
    while (at < text.size) {
        char byte = (char)text.data[at];
        if (byte >= '0' && byte <= '9') {
            amount->digits[amount->digits_count++] = byte;
            group++;
            at++;
            continue;
        }
        size_t gap = gap_size(bytes_make(text.data + at, text.size - at));
        bool is_mark = byte == '.' || byte == ',';
        if ((!is_mark && gap == 0) || group == 0) {
            return false;
        }
        amount->is_grouped = amount->is_grouped && (separators == 0 ? group <= 3 : group == 3);
        amount->before_first = separators == 0 ? group : amount->before_first;
        separators++;
        if (amount->first != amount->last) {
            return false; /* A separator after the decimal mark. */
        }
        if (is_mark) {
            amount->first = amount->marks_count == 0 ? byte : amount->first;
            amount->last = byte;
            amount->marks_count++;
        } else if (amount->marks_count > 0) {
            return false; /* A space or an apostrophe after a point or a comma. */
        }
        amount->has_spaces = amount->has_spaces || !is_mark;
        group = 0;
        at += is_mark ? 1 : gap;
    }
    amount->after_last = group;
    /* A repeated mark separates thousands, so the last group is not a fraction. */
    if (amount->marks_count > 1 && amount->first == amount->last && group != 3) {
        amount->is_grouped = false;
    }
    return group > 0 && (!amount->has_spaces || amount->marks_count > 0 || group == 3);
}

/* Returns the decimal mark, '.' or ',', that this number implies. Returns 0 if the number alone
 * does not determine it, as with `1,250`. */
static char
implied_decimal_mark(const struct amount *amount)
{
    if (amount->marks_count == 0 || !amount->is_grouped) {
        bool is_long = amount->marks_count == 1 && amount->before_first > 3;
        return is_long ? amount->last : 0;
    }
    if (amount->first != amount->last) {
        return amount->last; /* 1.250,5 */
    }
    if (amount->marks_count > 1) {
        return amount->last == ',' ? '.' : ','; /* 1,250,000 */
    }
    bool is_decimal = amount->after_last != 3 || amount->has_spaces || amount->digits[0] == '0';
    return is_decimal ? amount->last : 0;
}

void
amount_observe(struct amount_style *style, struct bytes cell)
{
    struct amount amount;
    if (read_amount(cell, &amount)) {
        char mark = implied_decimal_mark(&amount);
        style->has_points = style->has_points || mark == '.';
        style->has_commas = style->has_commas || mark == ',';
        style->clear_count += mark != 0 ? 1 : 0;
        style->has_groups = style->has_groups || (mark != 0 && amount.marks_count > 1);
        if (mark == 0 && amount.marks_count == 1 && amount.is_grouped) {
            style->unclear_counts[amount.last == ',' ? 1 : 0]++;
        }
    }
}

void
amount_weigh(struct amount_style *style, bool needs_majority)
{
    uint64_t thousands = style->unclear_counts[style->has_commas ? 0 : 1];
    style->is_doubtful =
        style->has_points != style->has_commas && !style->has_groups && thousands > 0 &&
        (style->clear_count < 2 || style->clear_count < thousands + (needs_majority ? 1 : 0));
}

/* Returns the decimal mark of a table, or 0 if it is unknown. */
static char
mark_of_style(const struct amount_style *style)
{
    return style->has_points == style->has_commas ? 0 : style->has_commas ? ',' : '.';
}

bool
amount_is_ambiguous(const struct amount_style *style, struct bytes cell)
{
    struct amount amount;
    return (mark_of_style(style) == 0 || style->is_doubtful) && read_amount(cell, &amount) &&
           amount.marks_count == 1 && amount.is_grouped && implied_decimal_mark(&amount) == 0;
}

struct bytes
amount_plain(const struct amount_style *style, struct bytes cell, struct buf *out)
{
    struct amount amount;
    if (!read_amount(cell, &amount) || (amount.marks_count == 0 && !amount.has_spaces)) {
        return cell;
    }
    char mark = mark_of_style(style), shown = implied_decimal_mark(&amount);
    if (mark == 0 && style->has_points) {
        return cell; /* The table has both decimal marks. */
    }
    mark = mark != 0 ? mark : amount.last == '.' && amount.marks_count == 1 ? '.' : 0;
    if (amount.marks_count > 0 && (mark == 0 || (shown != 0 && shown != mark))) {
        return cell;
    }
    bool has_decimals = amount.marks_count > 0 && amount.last == mark;
    uint32_t whole = amount.digits_count - (has_decimals ? amount.after_last : 0);
    uint32_t groups = amount.marks_count - (has_decimals ? 1 : 0);
    if ((groups > 0 || amount.has_spaces) && !amount.is_grouped) {
        return cell;
    }
    buf_clear(out);
    buf_append(out, "-", amount.is_negative ? 1 : 0);
    buf_append(out, amount.digits, whole);
    if (has_decimals) {
        buf_put_u8(out, '.');
        buf_append(out, amount.digits + whole, amount.after_last);
    }
    return buf_bytes(out);
}

struct bytes
amount_unambiguous(const struct amount_style *style, struct bytes cell, struct buf *out)
{
    const struct amount_style unknown = {.has_points = false};
    if (mark_of_style(style) == 0 || style->is_doubtful || !amount_is_ambiguous(&unknown, cell)) {
        return cell;
    }
    buf_clear(out);
    struct bytes plain = amount_plain(style, cell, out);
    uint8_t *point = out->size > 0 ? memchr(out->data, '.', out->size) : NULL;
    if (point == NULL) {
        return plain;
    }
    *point = (uint8_t)mark_of_style(style);
    buf_put_u8(out, '0');
    return buf_bytes(out);
}

static bool
begins_exponent(struct bytes text, size_t at)
{
    return at + 1 < text.size && (text.data[at] | 0x20) == 'e' &&
           memchr("+-0123456789", text.data[at + 1], 12) != NULL;
}

struct bytes
amount_shift(struct bytes plain, uint32_t zeros, struct buf *out)
{
    struct amount amount;
    size_t size = 0; /* The length of `plain` without its exponent. */
    while (size < plain.size && !begins_exponent(plain, size)) {
        size++;
    }
    if (zeros == 0 || !read_amount(bytes_make(plain.data, size), &amount) || amount.has_spaces ||
        amount.marks_count > 1 || amount.last == ',') {
        return plain;
    }
    uint32_t decimals = amount.marks_count == 1 ? amount.after_last : 0;
    struct buf shifted = {0}; /* Not `out`, which may contain `plain`. */
    buf_append(&shifted, "-", amount.is_negative ? 1 : 0);
    for (uint32_t i = 0; i < amount.digits_count || i < amount.digits_count - decimals + zeros;
         i++) {
        if (i == amount.digits_count - decimals + zeros) {
            buf_put_u8(&shifted, '.');
        }
        buf_put_u8(&shifted, i < amount.digits_count ? (uint8_t)amount.digits[i] : '0');
    }
    buf_append(&shifted, plain.data + size, plain.size - size);
    buf_clear(out);
    buf_append(out, shifted.data, shifted.size);
    buf_free(&shifted);
    return buf_bytes(out);
}

bool
amount_has_fraction(struct bytes plain)
{
    const uint8_t *point = memchr(plain.data, '.', plain.size);
    struct amount amount;
    if (point == NULL || !read_amount(plain, &amount) || amount.marks_count != 1) {
        return false;
    }
    for (const uint8_t *at = point + 1; at < plain.data + plain.size; at++) {
        if (*at != '0') {
            return true;
        }
    }
    return false;
}

bool
amount_is_missing(struct bytes cell)
{
    static const char *const words[] = {"n/a", "na",   "#n/a", "null",         "none",
                                        "-",   "--",   ".",    "\xe2\x80\x93", "\xe2\x80\x94",
                                        "nil", "n.a.", "k.A.", MINUS_SIGN};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (cell.size == strlen(words[i]) &&
            strncasecmp((const char *)cell.data, words[i], cell.size) == 0) {
            return true;
        }
    }
    return false;
}

bool
amount_looks_like_money(struct bytes plain)
{
    struct amount amount;
    return read_amount(plain, &amount) && amount.marks_count == 1 && amount.last == '.' &&
           (amount.after_last == 2 || amount.after_last >= 4);
}

/* -- Currencies ------------------------------------------------------------------------------ */

/* Appends the currency that `text` names to `out`, as its code if the sign has only one. Returns
 * false if the text is neither empty nor a currency. Codes are listed, so that a unit such as PCS
 * is not taken for one. */
static bool
add_currency(struct bytes text, char out[AMOUNT_CURRENCY_SIZE])
{
    static const char known[] =
        " $ A$ AU$ C$ CA$ HK$ MX$ NT$ NZ$ R$ S$ Ft kr kr. Fr. lei Rs Rs. Rp RM "
        "£ ¥ ￥ 円 元 ₹ ₩ ₽ ₺ ₪ ₫ ₱ ₴ ₦ ฿ zł Kč "
        "AED ARS AUD BDT BGN BHD BRL CAD CHF CLP CNY COP CZK DKK EGP EUR GBP HKD HUF IDR ILS "
        "INR ISK JOD JPY KES KRW KWD MAD MXN MYR NGN NOK NZD OMR PEN PHP PKR PLN QAR RON RSD "
        "RUB SAR SEK SGD THB TRY TWD UAH USD VND ZAR ";
    static const char *const codes[][2] = {{" € ", " EUR "}, {" US$ ", " USD "}};
    char word[AMOUNT_CURRENCY_SIZE / 2] = " ";
    size_t size = 1;
    for (size_t at = 0; at < text.size;) {
        size_t gap =
            text.data[at] == '\'' ? 0 : gap_size(bytes_make(text.data + at, text.size - at));
        if (gap == 0 && (size + 2 == sizeof word || text.data[at] == '\0')) {
            return false;
        }
        if (gap == 0) {
            word[size++] = (char)text.data[at];
        }
        at += gap > 0 ? gap : 1;
    }
    if (size == 1) {
        return true;
    }
    word[size] = ' ';
    const char *name = word;
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        name = strcmp(word, codes[i][0]) == 0 ? codes[i][1] : name;
    }
    size = strlen(out);
    (void)snprintf(out + size, AMOUNT_CURRENCY_SIZE - size, "%.*s", (int)strlen(name) - 2,
                   name + 1);
    return strstr(known, name) != NULL;
}

struct bytes
amount_cut_currency(struct bytes cell, char currency_out[AMOUNT_CURRENCY_SIZE], struct buf *out)
{
    size_t sign = cell.size > 0 && cell.data[0] == '-' ? 1 : 0; /* As in -$5.00. */
    size_t start = sign, end = cell.size;
    while (start < end && memchr("-0123456789", cell.data[start], 11) == NULL) {
        start++;
    }
    while (end > start && (cell.data[end - 1] < '0' || cell.data[end - 1] > '9')) {
        end--;
    }
    currency_out[0] = '\0';
    if (start == end || !add_currency(bytes_make(cell.data + sign, start - sign), currency_out) ||
        !add_currency(bytes_make(cell.data + end, cell.size - end), currency_out)) {
        currency_out[0] = '\0';
    }
    if (currency_out[0] == '\0') {
        return cell;
    }
    buf_clear(out);
    buf_append(out, "-", sign);
    buf_append(out, cell.data + start, end - start);
    return buf_bytes(out);
}
