/*
 * Goal: values on command lines are read exactly or rejected.
 * Method: tables of values.
 */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "support/test.h"
#include "tools/endpoints.h"
#include "tools/options.h"

static void
durations_have_a_valid_unit(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool is_valid;
        uint64_t ms;
    } table[] = {
        {"0", false, 0},
        {"0ms", false, 0},
        {"500ms", true, 500},
        {"10s", true, 10000},
        {"10", true, 10000},
        {"2m", true, 120000},
        {"1h", true, 3600000},
        {"", false, 0},
        {"s", false, 0},
        {"-1s", false, 0},
        {"+1s", false, 0},
        {" 1s", false, 0},
        {"1.5s", false, 0},
        {"1w", false, 0},
        {"1S", false, 0},
        {"61m", false, 0},
        {"1s ", false, 0},
        {"9999999999999999999s", false, 0},
        {"18446744073709551616", false, 0},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        uint64_t ms = 0;
        bool is_valid = parse_duration_ms("--timeout", table[i].text, 3600000, &ms);
        if (is_valid != table[i].is_valid || (is_valid && ms != table[i].ms)) {
            fail_msg("'%s'", table[i].text);
        }
    }
    uint64_t ms = 0;
    assert_true(duration_to_ms("2w", UINT64_MAX, &ms));
    assert_int_equal(ms, 14 * 86400000);
}

static void
numbers_have_a_range(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool is_valid;
    } table[] = {{"1", true},  {"10", true},  {"0", false},  {"11", false}, {"", false},
                 {"x", false}, {"1x", false}, {"-1", false}, {"0x5", false}};
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        uint64_t value = 0;
        if (parse_natural("N", table[i].text, 1, 10, &value) != table[i].is_valid) {
            fail_msg("'%s'", table[i].text);
        }
    }
}

static void
endpoints_have_a_host_and_a_port(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        uint32_t count; /* 0 if the list is invalid. */
    } table[] = {
        {"127.0.0.1:7401", 1},
        {"a:1,b:2,[::1]:3", 3},
        {"a:1,a:1", 1},
        {"a", 0},
        {"a:", 0},
        {":1", 0},
        {"a:0", 0},
        {"a:65536", 0},
        {"a:65535", 1},
        {"a:1x", 0},
        /* Lists that were copied from configuration files. */
        {"a:1,", 1},
        {"a:1, b:2", 2},
        {"a:1 b:2", 2},
        {" a:1,b:2\r\n", 2},
        {"a:1,\xc2\xa0"
         "b:2",
         0},
        {"http://a:1", 0},
        {"a:1/", 0},
        {"\"a:1\"", 0},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct endpoints endpoints;
        bool is_valid = endpoints_parse(table[i].text, &endpoints);
        if (is_valid != (table[i].count > 0) || (is_valid && endpoints.count != table[i].count)) {
            fail_msg("'%s'", table[i].text);
        }
    }
    struct endpoints endpoints = {0};
    assert_true(endpoints_parse("a:1, b:2\r", &endpoints));
    assert_string_equal(endpoints.items[1], "b:2");
    assert_false(endpoints_parse("", &endpoints) || endpoints_parse(" ,", &endpoints));
    assert_int_equal(setenv("QUORDER_ENDPOINTS", "h:1,h:2", 1), 0);
    endpoints.count = 0;
    assert_true(endpoints_complete(&endpoints));
    assert_int_equal(endpoints.count, 2);
    assert_int_equal(unsetenv("QUORDER_ENDPOINTS"), 0);
    endpoints.count = 0;
    assert_true(endpoints_complete(&endpoints));
    assert_string_equal(endpoints.items[0], ENDPOINTS_DEFAULT);
}

static void
options_can_be_anywhere_before_two_dashes(void **state)
{
    (void)state;
    static const struct option_spec specs[] = {
        {1, 'a', "all", NULL, ""}, {2, 'o', "output", "WORD", ""}, {3, 0, "seed", "N", ""}};
    char words[][12] = {"tool", "order", "-o", "json", "get", "--seed=5", "-a", "--", "-x"};
    char *argv[10] = {NULL};
    for (size_t i = 0; i < 9; i++) {
        argv[i] = words[i];
    }
    struct options options = {.program = "tool", .specs = specs, .specs_count = 3};
    assert_int_equal(options_next(&options, 9, argv), 2);
    assert_string_equal(options.value, "json");
    assert_int_equal(options_next(&options, 9, argv), 3);
    assert_string_equal(options.value, "5");
    assert_int_equal(options_next(&options, 9, argv), 1);
    assert_null(options.value);
    assert_int_equal(options_next(&options, 9, argv), OPTIONS_END);
    assert_string_equal(argv[options.rest], "order");
    assert_string_equal(argv[options.rest + 1], "get");
    assert_string_equal(argv[options.rest + 2], "-x");
}

static void
a_token_is_not_taken_for_a_file(void **state)
{
    (void)state;
    static const struct option_spec specs[] = {{1, 0, "token-file", "FILE", ""}};
    char words[][16] = {"--token", "--token=secret", "--tok"};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        char tool[] = "tool", value[] = "secret";
        char *argv[] = {tool, words[i], value, NULL};
        struct options options = {.program = "tool", .specs = specs, .specs_count = 1};
        optind = 0; /* getopt_long() begins again. */
        assert_int_equal(options_next(&options, 3, argv), OPTIONS_WRONG);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(durations_have_a_valid_unit),
        cmocka_unit_test(numbers_have_a_range),
        cmocka_unit_test(endpoints_have_a_host_and_a_port),
        cmocka_unit_test(options_can_be_anywhere_before_two_dashes),
        cmocka_unit_test(a_token_is_not_taken_for_a_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
