/* See scalars.h. Thread: any; pure. */
#include "scalars.h"

static bool
is_digit(uint8_t c)
{
    return c >= '0' && c <= '9';
}

/* Compares case-insensitively, in ASCII only, so that the locale does not matter. `word` is in
 * lower case. */
static bool
equals_word(struct bytes text, const char *word)
{
    if (text.size != strlen(word)) {
        return false;
    }
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        c = c >= 'A' && c <= 'Z' ? (uint8_t)(c - 'A' + 'a') : c;
        if (c != (uint8_t)word[i]) {
            return false;
        }
    }
    return true;
}

/* Whether `text` from `at` on consists of `digits` and underscores, with at least one digit. */
static bool
has_only_digits(struct bytes text, size_t at, const char *digits)
{
    bool found = false;
    for (; at < text.size; at++) {
        if (text.data[at] != '_' && strchr(digits, text.data[at]) == NULL) {
            return false;
        }
        found = found || text.data[at] != '_';
    }
    return found;
}

/* Whether YAML 1.1 or 1.2 reads `text` as a number: 12, -1_000, 0x1F, 0o17, 0b1, 1.5, .5, 1e9,
 * 12:30:45 (base 60), .inf, .nan. */
static bool
is_number(struct bytes text)
{
    size_t at = text.size > 0 && (text.data[0] == '-' || text.data[0] == '+') ? 1 : 0;
    struct bytes rest = bytes_make(text.data + at, text.size - at);
    if (equals_word(rest, ".inf") || equals_word(rest, ".nan")) {
        return true;
    }
    if (rest.size > 2 && rest.data[0] == '0') {
        switch (rest.data[1]) {
        case 'x':
            return has_only_digits(rest, 2, "0123456789abcdefABCDEF");
        case 'o':
            return has_only_digits(rest, 2, "01234567");
        case 'b':
            return has_only_digits(rest, 2, "01");
        default:
            break;
        }
    }
    /* Accepts digits with `_` or `:` between them, then an optional point with more digits, then an
     * optional exponent. */
    size_t i = 0, digits = 0;
    for (; i < rest.size &&
           (is_digit(rest.data[i]) || (i > 0 && (rest.data[i] == '_' || rest.data[i] == ':')));
         i++) {
        digits += is_digit(rest.data[i]);
    }
    if (i < rest.size && rest.data[i] == '.') {
        for (i++; i < rest.size && (is_digit(rest.data[i]) || rest.data[i] == '_'); i++) {
            digits += is_digit(rest.data[i]);
        }
    }
    if (digits > 0 && i < rest.size && (rest.data[i] == 'e' || rest.data[i] == 'E')) {
        i++;
        i += i < rest.size && (rest.data[i] == '-' || rest.data[i] == '+');
        return has_only_digits(rest, i, "0123456789");
    }
    return digits > 0 && i == rest.size;
}

bool
scalar_is_ambiguous(struct bytes text)
{
    static const char *const words[] = {"true", "false", "yes", "no", "on", "off", "null", "~"};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (equals_word(text, words[i])) {
            return true;
        }
    }
    return text.size == 0 || is_number(text);
}

/* Whether `text` begins with a date of YAML 1.1, such as 2026-12-24. A time may follow. */
static bool
is_date(struct bytes text)
{
    static const char form[] = "0000-0-0"; /* Month and day have one digit or two. */
    size_t at = 0;
    for (size_t i = 0; i < sizeof form - 1; i++) {
        if (at == text.size || (form[i] == '0' ? !is_digit(text.data[at]) : text.data[at] != '-')) {
            return false;
        }
        at++;
        bool may_have_second_digit = i == 5 || i == 7;
        at += may_have_second_digit && at < text.size && is_digit(text.data[at]);
    }
    return at == text.size || text.data[at] == 'T' || text.data[at] == 't';
}

bool
scalar_is_doubtful(struct bytes text)
{
    return equals_word(text, "y") || equals_word(text, "n") || is_date(text);
}
