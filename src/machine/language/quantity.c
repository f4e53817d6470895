/* See quantity.h. Thread: any; pure. */
#include "quantity.h"

#include <stdio.h>

#include "definition.h"

#define DAY_US (INT64_C(86400) * 1000 * 1000)

static bool
is_digit(uint8_t c)
{
    return c >= '0' && c <= '9';
}

/* Parses a duration such as `15m`. Returns false unless it is between `least` and `most`
 * microseconds. */
static bool
parse_duration(struct bytes text, int64_t least, int64_t most, int64_t *us_out)
{
    static const struct {
        const char *unit;
        int64_t us;
    } units[] = {{"ms", 1000},
                 {"s", INT64_C(1000) * 1000},
                 {"m", INT64_C(60) * 1000 * 1000},
                 {"h", INT64_C(3600) * 1000 * 1000},
                 {"d", DAY_US},
                 {"w", 7 * DAY_US}};
    enum { DIGITS_MAX = 13 }; /* The longest duration, 36,500d, has 13 digits in milliseconds. */
    int64_t number = 0;
    size_t digits = 0;
    while (digits < text.size && is_digit(text.data[digits])) {
        if (digits == DIGITS_MAX) {
            return false;
        }
        number = number * 10 + (text.data[digits] - '0');
        digits++;
    }
    if (digits == 0 || text.data[0] == '0') {
        return false;
    }
    struct bytes unit = bytes_make(text.data + digits, text.size - digits);
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (bytes_equal(unit, bytes_text(units[i].unit))) {
            *us_out = number <= most / units[i].us ? number * units[i].us : 0;
            return *us_out >= least;
        }
    }
    return false;
}

static bool
is_in_weeks(struct bytes text)
{
    return text.size > 0 && text.data[text.size - 1] == 'w';
}

bool
quantity_timeout(struct bytes text, int64_t *us_out)
{
    return parse_duration(text, DURATION_US_MIN, DURATION_US_MAX, us_out);
}

bool
quantity_duration(struct bytes text, int64_t *us_out)
{
    return !is_in_weeks(text) && quantity_timeout(text, us_out);
}

bool
quantity_period(struct bytes text, int64_t *us_out)
{
    return parse_duration(text, KEEP_US_MIN, KEEP_US_MAX, us_out);
}

struct bytes
quantity_stored_period(struct arena *arena, struct bytes text, int64_t us)
{
    if (!is_in_weeks(text)) {
        return text;
    }
    char days[24];
    (void)snprintf(days, sizeof days, "%lldd", (long long)(us / DAY_US));
    return arena_copy(arena, bytes_text(days));
}

bool
quantity_keep(struct bytes text, int64_t *us_out)
{
    return !is_in_weeks(text) && quantity_period(text, us_out);
}

/* Returns the number of digits from `at` on. */
static size_t
count_digits(struct bytes text, size_t at)
{
    size_t count = 0;
    while (at + count < text.size && is_digit(text.data[at + count])) {
        count++;
    }
    return count;
}

static size_t
sign_size(struct bytes text)
{
    return text.size > 0 && text.data[0] == '-' ? 1 : 0;
}

bool
quantity_looks_like_number(struct bytes text)
{
    size_t whole = count_digits(text, sign_size(text));
    size_t end = sign_size(text) + whole;
    if (whole > 0 && end < text.size && text.data[end] == '.') {
        size_t fraction = count_digits(text, end + 1);
        return fraction > 0 && end + 1 + fraction == text.size;
    }
    return whole > 0 && end == text.size;
}

static bool
has_leading_zero(struct bytes text)
{
    size_t first = sign_size(text);
    return text.data[first] == '0' && count_digits(text, first) > 1;
}

bool
quantity_integer(struct bytes text, int64_t *integer_out)
{
    bool negative = sign_size(text) > 0;
    uint64_t magnitude = 0, most = (uint64_t)INT64_MAX + (negative ? 1 : 0);
    if (!quantity_looks_like_number(text) || has_leading_zero(text) ||
        memchr(text.data, '.', text.size) != NULL) {
        return false;
    }
    for (size_t i = sign_size(text); i < text.size; i++) {
        uint64_t digit = (uint64_t)(text.data[i] - '0');
        if (magnitude > (most - digit) / 10) {
            return false;
        }
        magnitude = magnitude * 10 + digit;
    }
    *integer_out = (int64_t)(negative ? 0 - magnitude : magnitude);
    return true;
}

/* Reads the digits as a whole number and divides it by a power of ten: 1.25 is 125 / 100. A
 * binary64 holds both operands exactly. So only the division rounds, and it does so in the same way
 * on every processor. */
bool
quantity_number(struct bytes text, double *number_out)
{
    enum { DIGITS_MAX = 15 };
    uint64_t digits = 0, divisor = 1;
    uint32_t count = 0;
    bool in_fraction = false;
    if (!quantity_looks_like_number(text) || has_leading_zero(text)) {
        return false;
    }
    for (size_t i = sign_size(text); i < text.size; i++) {
        if (text.data[i] == '.') {
            in_fraction = true;
            continue;
        }
        if (++count > DIGITS_MAX) {
            return false;
        }
        digits = digits * 10 + (uint64_t)(text.data[i] - '0');
        divisor *= in_fraction ? 10 : 1;
    }
    double number = (double)digits / (double)divisor;
    *number_out = sign_size(text) > 0 && digits > 0 ? -number : number; /* -0 becomes 0. */
    return true;
}
