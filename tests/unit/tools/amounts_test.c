/*
 * Goal: `1.250` is 1.25 in one table and 1250 in another. The other cells of the table decide which
 * character is the decimal mark. If they do not decide it, the number is left unchanged.
 * Method: the same cells in tables of different styles.
 */
#include "support/test.h"

#include "amounts.h"

/* Reads `cell` in a table that also has the cells `others`, which are separated by `|`. */
static const char *
read_cell_in_table(const char *others, const char *cell, struct buf *out)
{
    struct amount_style style = {.has_points = false};
    struct bytes rest = bytes_text(others);
    while (rest.size > 0) {
        size_t size = strcspn((const char *)rest.data, "|");
        amount_observe(&style, bytes_make(rest.data, size));
        size += size < rest.size ? 1 : 0;
        rest = bytes_make(rest.data + size, rest.size - size);
    }
    amount_observe(&style, bytes_text(cell));
    struct buf plain = {0};
    struct bytes number = amount_plain(&style, bytes_text(cell), &plain);
    buf_clear(out);
    buf_append(out, number.data, number.size);
    buf_put_u8(out, '\0');
    buf_free(&plain);
    return (const char *)out->data;
}

static void
other_cells_determine_the_decimal_mark(void **state)
{
    static const struct {
        const char *others, *cell, *plain;
    } cases[] = {
        {"", "1250", "1250"},
        {"", "-12.5", "-12.5"},
        {"", "12,50", "12.50"},
        {"", "1.250,5", "1250.5"},
        {"", "1,250.5", "1250.5"},
        {"", "1,250,000", "1250000"},
        {"", "1 250,5", "1250.5"},
        {"",
         "1\xc2\xa0"
         "250",
         "1250"},
        {"", "1'250.50", "1250.50"},
        {"", "0.125", "0.125"},
        {"", "1.250", "1.250"},    /* 1.25, as a program writes it. */
        {"", "1,250", "1,250"},    /* Ambiguous. */
        {"12,5", "1.250", "1250"}, /* Decimal commas in another row. */
        {"12.5", "1,250", "1250"},
        {"12.5", "1.250", "1.250"},
        {"12.5|12,5", "1,250", "1,250"}, /* The table contradicts itself. */
        {"12.5", "12,5", "12,5"},
        {"", "12.5.6", "12.5.6"},
        {"", "1,234,56", "1,234,56"}, /* The last group does not have three digits. */
        {"", "1.250.5", "1.250.5"},
        {"12.5", "1,234,5678", "1,234,5678"},
        {"12,5", "1,234,56", "1,234,56"},
        {"", "1.234,567,89", "1.234,567,89"}, /* A mark follows the decimal mark. */
        {"", "1,234.567,890", "1,234.567,890"},
        {"", "1.234.567,89", "1234567.89"},
        {"", "2026-12-24", "2026-12-24"},
        {"", "EUR 5", "EUR 5"},
        {"", "1 2 3", "1 2 3"},
    };
    struct buf out = {0};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_string_equal(read_cell_in_table(cases[i].others, cases[i].cell, &out),
                            cases[i].plain);
    }
    buf_free(&out);
}

static void
factors_move_the_decimal_point(void **state)
{
    static const struct {
        const char *plain;
        uint32_t zeros;
        const char *shifted;
    } cases[] = {
        {"19.99", 2, "1999"},  {"20", 2, "2000"},
        {"-0.5", 2, "-050"},   {"1.2345", 2, "123.45"},
        {"12.5", 0, "12.5"},   {"x", 2, "x"},
        {"12EUR", 2, "12EUR"}, {"1.999E+01", 2, "199.9E+01"},
    };
    struct buf out = {0};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bytes shifted = amount_shift(bytes_text(cases[i].plain), cases[i].zeros, &out);
        assert_true(bytes_equal(shifted, bytes_text(cases[i].shifted)));
    }
    buf_free(&out);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(other_cells_determine_the_decimal_mark),
        cmocka_unit_test(factors_move_the_decimal_point),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
