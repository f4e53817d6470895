/*
 * Goal: a value is read exactly or rejected. A string that is written for a spreadsheet is read
 * back unchanged, and never runs as a formula.
 *
 * Method: tables of strings; random strings of the characters that begin formulas.
 */
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#include "support/seed.h"
#include "tables/values.h"

static void
integers_have_no_fraction(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int64_t value;
        const char *part; /* A part of the message; NULL if the text is valid. */
    } table[] = {
        {"12", 12, NULL},
        {"-12", -12, NULL},
        {"+7", 7, NULL},
        {"007", 7, NULL},
        {"12.0", 12, NULL},
        {"12.00", 12, NULL},
        {"-9223372036854775808", INT64_MIN, NULL},
        {"9223372036854775808", 0, "at most 19 digits"},
        {"12.5", 0, "must be a whole number, not '12.5'"},
        {"12,50", 0, "must be a whole number, not '12,50'; write only digits, without decimals"},
        {"1,250", 0, "without decimals and thousands separators"},
        {"1 250", 0, "only digits"},
        {"12 EUR", 0, "only digits"},
        {"8.9E+12", 0, "has cut digits off"},
        {"1.23457E+14", 0, "as a number without decimals and save it again"},
        {"1.23457E+15", 0, "keeps only 15, so export the data from its source again"},
        {"-1.23457E+18", 0, "keeps only 15, so export the data from its source again"},
        {"1.2500E+04", 12500, NULL},
        {"-4.2e1", -42, NULL},
        {"7E+00", 7, NULL},
        {"1.25E+01", 0, "must be a whole number, not '1.25E+01'"},
        {"5E-01", 0, "must be a whole number, not '5E-01'"},
        {"", 0, "must be a whole number"},
        {"-", 0, "must be a whole number"},
        {"12.", 0, "must be a whole number"},
        {"0x12", 0, "must be a whole number"},
        {"n/a", 0, "must be a whole number"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        int64_t value = 0;
        char why[VALUE_WHY_SIZE] = "";
        bool is_read = value_read_integer(bytes_text(table[i].text), &value, why);
        if (is_read != (table[i].part == NULL) || (is_read && value != table[i].value) ||
            (!is_read && strstr(why, table[i].part) == NULL)) {
            fail_msg("'%s': %lld, %s", table[i].text, (long long)value, why);
        }
    }
}

static void
numbers_keep_their_digits(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        double value;
        const char *part;
    } table[] = {
        {"12.5", 12.5, NULL},
        {"0.1", 0.1, NULL},
        {"-0.00", 0.0, NULL},
        {"1.25E+01", 12.5, NULL},
        {"1e3", 1000.0, NULL},
        {"123456789012345.6", 123456789012345.6, NULL},
        {"9007199254740992", 9007199254740992.0, NULL},
        {"9007199254740993", 0, "at most 15 digits"},
        {"0.12345678901234567891", 0, "at most 15 digits"},
        {"1e999", 0, "below 1.7e308"},
        {"12,5", 0, "write a point before the decimals"},
        {"1.250,00", 0, "write a point before the decimals"},
        {"1,250.00", 0, "write a point before the decimals"},
        {"12.5.6", 0, "must be a number"},
        {"nan", 0, "must be a number"},
        {"inf", 0, "must be a number"},
        {"1e", 0, "must be a number"},
        {"", 0, "must be a number"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        double value = 0;
        char why[VALUE_WHY_SIZE] = "";
        bool is_read = value_read_number(bytes_text(table[i].text), &value, why);
        bool same = value >= table[i].value && value <= table[i].value;
        if (is_read != (table[i].part == NULL) || (is_read && !same) ||
            (!is_read && strstr(why, table[i].part) == NULL)) {
            fail_msg("'%s': %g, %s", table[i].text, value, why);
        }
    }
}

static void
strings_have_no_control_characters(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        size_t size;
        const char *part;
    } table[] = {
        {"", 0, NULL},
        {"Genève 👩‍🎨", sizeof "Genève 👩‍🎨" - 1, NULL},
        {"a\nb", 3, "a line break"},
        {"a\tb", 3, "a tab"},
        {"a\0b", 3, "a NUL"},
        {"\x1b[31m", 5, "a control character"},
        {"\xfc", 1, "is not valid UTF-8"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        char why[VALUE_WHY_SIZE] = "";
        bool is_read = value_is_text(bytes_make(table[i].text, table[i].size), why);
        if (is_read != (table[i].part == NULL) ||
            (!is_read && strstr(why, table[i].part) == NULL)) {
            fail_msg("%zu: %s", i, why);
        }
    }
}

static void
booleans_have_several_spellings(void **state)
{
    (void)state;
    bool boolean = false;
    char why[VALUE_WHY_SIZE] = "";
    assert_true(value_read_boolean(bytes_text("TRUE"), &boolean, why) && boolean);
    assert_true(value_read_boolean(bytes_text("no"), &boolean, why) && !boolean);
    assert_true(value_read_boolean(bytes_text("1"), &boolean, why) && boolean);
    assert_false(value_read_boolean(bytes_text("maybe"), &boolean, why));
    assert_string_equal(why, "must be true or false, not 'maybe'");
    assert_false(value_read_boolean(bytes_text(""), &boolean, why));
}

static void
texts_survive_a_spreadsheet(void **state)
{
    (void)state;
    static const struct {
        const char *text, *cell;
    } table[] = {
        {"plain", "plain"},    {"=1+1", "'=1+1"},   {"+41 22", "'+41 22"}, {"-", "'-"},
        {"@a", "'@a"},         {"'=1", "''=1"},     {"'tis", "'tis"},      {"", "'"},
        {"'", "''"},           {"＝1+1", "'＝1+1"}, {"＋41", "'＋41"},     {"－", "'－"},
        {"＠a", "'＠a"},       {"'＝1", "''＝1"},   {"！", "！"},          {"1E+10", "'1E+10"},
        {"'1E+10", "''1E+10"}, {"2.0", "2.0"},
    };
    uint64_t seed = seed_init();
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct buf cell = {0};
        value_for_sheet(&cell, bytes_text(table[i].text));
        if (!bytes_equal(buf_bytes(&cell), bytes_text(table[i].cell))) {
            fail_msg("'%s': '%.*s'", table[i].text, BYTES_FORMAT(cell));
        }
        buf_free(&cell);
    }
    for (uint32_t i = 0; i < 20000; i++) {
        static const char characters[] = "'=+-@\t\r\nx ";
        char text[6];
        size_t size = seed_below(&seed, sizeof text + 1);
        for (size_t j = 0; j < size; j++) {
            text[j] = characters[seed_below(&seed, sizeof characters - 1)];
        }
        struct buf cell = {0};
        value_for_sheet(&cell, bytes_make(text, size));
        assert_true(cell.size > 0 && strchr("=+-@\t\r\n", (char)cell.data[0]) == NULL);
        struct bytes back = value_from_sheet(buf_bytes(&cell));
        if (!bytes_equal(back, bytes_make(text, size))) {
            fail_msg("'%.*s': '%.*s'", (int)size, text, BYTES_FORMAT(cell));
        }
        buf_free(&cell);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(integers_have_no_fraction),
        cmocka_unit_test(numbers_keep_their_digits),
        cmocka_unit_test(strings_have_no_control_characters),
        cmocka_unit_test(booleans_have_several_spellings),
        cmocka_unit_test(texts_survive_a_spreadsheet),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
