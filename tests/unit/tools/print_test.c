/*
 * Goal: the converter writes the JSON that jansson would write, and finds times by the types of the
 * protocol, never by the names of keys that users choose.
 * Method: tables of values. gate/json_input_test.c converts random ones.
 */
#include "support/test.h"

#include <stdlib.h>

#include "tools/json.h"
#include "tools/print.h"

/* Converts `json` to MessagePack and back. If `expected` is NULL, json_print()'s is expected. */
static void
assert_printed(const char *json, struct print_options options, const char *expected)
{
    struct buf packed = {0};
    json_t *value = json_loads(json, JSON_DECODE_ANY, NULL);
    assert_true(json_to_messagepack(value, &packed));
    char *printed = print_to_string(buf_bytes(&packed), options);
    char *of_tree = json_print(value, JSON_COMPACT);
    assert_string_equal(printed, expected != NULL ? expected : of_tree);
    free(printed);
    free(of_tree);
    json_decref(value);
    buf_free(&packed);
}

static void
values_are_written_as_by_jansson(void **state)
{
    static const char *const values[] = {
        "\"\"",
        "\"a \\\"b\\\" \\\\ / \\n\\t\\r\\b\\f\\u0001\"",
        "\"K\\u00f6ln \\u6771 \\ud83d\\ude00\"",
        "\"hidden: \\u007f \\u0085 \\u202e \\u200d \\udb40\\udc41\"",
        "[0, -1, 127, 128, 9223372036854775807, -9223372036854775808, true, false, null]",
        "{\"\": {}, \"a\\\"\": [], \"b\": [[], {\"c\": [1, 2]}, \"x\"], \"\\u202e\": 1}",
        "[19.99, 2.0, -0.5, 0.0, 0.0001, 999999999999999.0, 1e15, 0.00001, -1.5e-300]",
        "0.30000000000000004",
    };
    (void)state;
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        assert_printed(values[i], (struct print_options){0}, NULL);
    }
    assert_printed("[19.99, 0.30000000000000004, \"\\u001f\"]",
                   (struct print_options){.matches_json_print = true}, NULL);
    assert_printed("[19.99, 0.7999999999999999, 0.30000000000000004]", (struct print_options){0},
                   "[19.99,0.7999999999999999,0.30000000000000004]");
    assert_printed("\"\\u0001\\u0085\"", (struct print_options){.escapes_only_ascii = true},
                   "\"\\u0001\xc2\x85\"");
}

#define ISO "\"1970-01-01T00:00:01.000000Z\""

static void
only_times_become_strings(void **state)
{
    static const struct {
        const char *type, *json, *expected;
    } table[] = {
        {"Orders",
         "{\"orders\": [null, {\"attributes\": {\"created_at\": 1}, \"created_at\": 1000000, "
         "\"deadline\": {\"at\": 1000000}}]}",
         "{\"orders\":[null,{\"attributes\":{\"created_at\":1},\"created_at\":" ISO
         ",\"deadline\":{\"at\":" ISO "}}]}"},
        {"Consumer", "{\"match\": {\"until\": 1}, \"oldest_at\": null, \"paused_until\": 1000000}",
         "{\"match\":{\"until\":1},\"oldest_at\":null,\"paused_until\":" ISO "}"},
        {"Amended", "{\"at\": 1000000, \"updated_at\": 1000000}",
         "{\"at\":" ISO ",\"updated_at\":" ISO "}"},
        {"Counts", "{\"states\": {\"until\": 1}}", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        const struct print_options options = {.times = time_keys_of(table[i].type)};
        assert_printed(table[i].json, options, table[i].expected);
    }
}

static void
a_key_is_omitted_only_from_the_outermost_map(void **state)
{
    const struct print_options options = {.omitted = "a"};
    (void)state;
    assert_printed("{\"a\": [1], \"b\": {\"a\": 2}}", options, "{\"b\":{\"a\":2}}");
    assert_printed("{\"b\": 1, \"a\": 2}", options, "{\"b\":1}");
    assert_printed("{\"a\": 2}", options, "{}");
}

static void
values_without_a_form_in_json_are_replaced(void **state)
{
    static const char packed[] = "\x94\xa2x\xff\xd4\x01\x02\xcb\x7f\xf8\0\0\0\0\0\0\x01";
    static const char expected[] = "[\"x\\ufffd\",null,null,1]";
    struct buf out = {0};
    (void)state;
    assert_false(
        print_messagepack(&out, bytes_make(packed, sizeof packed - 1), (struct print_options){0}));
    assert_true(bytes_equal(buf_bytes(&out), bytes_text(expected)));
    buf_free(&out);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_written_as_by_jansson),
        cmocka_unit_test(only_times_become_strings),
        cmocka_unit_test(a_key_is_omitted_only_from_the_outermost_map),
        cmocka_unit_test(values_without_a_form_in_json_are_replaced),
    };
    return cmocka_run_group_tests_name("tools/print", tests, NULL, NULL);
}
