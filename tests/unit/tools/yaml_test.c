/*
 * Goal: values are written as YAML and read back without change; invalid YAML is rejected.
 * Method: tables of values.
 */
#include "support/test.h"
#include "tools/yaml.h"

static void
values_are_written_as_yaml(void **state)
{
    (void)state;
    static const struct {
        const char *json, *yaml;
    } table[] = {
        {"null", "null\n"},
        {"[]", "[]\n"},
        {"{\"a\":1,\"b\":1.5,\"c\":true,\"d\":null}", "a: 1\nb: 1.5\nc: true\nd: null\n"},
        {"{\"a\":{\"b\":{}},\"c\":[]}", "a:\n  b: {}\nc: []\n"},
        {"[{\"a\":1,\"b\":[1,[2]]},3]", "- a: 1\n  b:\n    - 1\n    - - 2\n- 3\n"},
        {"[\"PAID\",\"food-delivery 2\",\"a/b.c\"]", "- PAID\n- food-delivery 2\n- a/b.c\n"},
        {"[\"\",\"no\",\"Null\",\"12\",\"-a\",\"a: b\",\"a \",\"a#\"]",
         "- \"\"\n- \"no\"\n- \"Null\"\n- \"12\"\n- \"-a\"\n- \"a: b\"\n- \"a \"\n- \"a#\"\n"},
        {"[\"a\\nb\",\"\\u001b[1m\",\"say \\\"x\\\" \\\\\",\"\\u00e9\"]",
         "- \"a\\nb\"\n- \"\\U0000001b[1m\"\n- \"say \\\"x\\\" \\\\\"\n- \"\xc3\xa9\"\n"},
        {"{\"on\":1,\"12\":2}", "\"on\": 1\n\"12\": 2\n"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct buf out = {0};
        json_t *value = json_loads(table[i].json, JSON_DECODE_ANY, NULL);
        assert_non_null(value);
        yaml_put(&out, value);
        buf_put_u8(&out, 0);
        assert_string_equal((const char *)out.data, table[i].yaml);
        buf_free(&out);
        json_decref(value);
    }
}

static void
lines_are_read_and_written_unchanged(void **state)
{
    (void)state;
    static const struct {
        const char *line, *json;
    } table[] = {
        {"nil", "null"},
        {"PAID", "\"PAID\""},
        {"{}", "{}"},
        {"{a: 1, b: 1.5, c: true, d: nil}", "{\"a\": 1, \"b\": 1.5, \"c\": true, \"d\": null}"},
        {"{items: {mug: 2}, first: [d-7, [], [1]]}",
         "{\"items\": {\"mug\": 2}, \"first\": [\"d-7\", [], [1]]}"},
        {"{a: \"no\", b: \"12\", c: \"x, y\"}", "{\"a\": \"no\", \"b\": \"12\", \"c\": \"x, y\"}"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        char why[YAML_WHY_SIZE];
        struct buf out = {0};
        json_t *expected = json_loads(table[i].json, JSON_DECODE_ANY, NULL);
        json_t *value = yaml_read(bytes_text(table[i].line), why);
        assert_true(json_equal(value, expected));
        yaml_put_line(&out, value);
        buf_put_u8(&out, 0);
        assert_string_equal((const char *)out.data, table[i].line);
        buf_free(&out);
        json_decref(value);
        json_decref(expected);
    }
}

static void
scalars_that_are_not_json_literals_are_strings(void **state)
{
    char why[YAML_WHY_SIZE];
    static const char *const texts[] = {"no", "True", "007", "0x1F", "1_000", "12:30"};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        json_t *value = yaml_read(bytes_text(texts[i]), why);
        assert_true(json_is_string(value));
        assert_string_equal(json_string_value(value), texts[i]);
        json_decref(value);
    }
}

static void
invalid_yaml_is_rejected(void **state)
{
    static const char *const texts[] = {
        "",         "{a: 1",     "{a: 1, a: 2}",
        "{[1]: 2}", "{a: &b 1}", "{a: !!str 1}",
        "*a",       "{a: 1]",    "[[[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]]]"};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        char why[YAML_WHY_SIZE] = "";
        assert_null(yaml_read(bytes_text(texts[i]), why));
        assert_true(why[0] != '\0');
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_written_as_yaml),
        cmocka_unit_test(lines_are_read_and_written_unchanged),
        cmocka_unit_test(scalars_that_are_not_json_literals_are_strings),
        cmocka_unit_test(invalid_yaml_is_rejected),
    };
    return cmocka_run_group_tests_name("tools/yaml", tests, NULL, NULL);
}
