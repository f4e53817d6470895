/*
 * Goal: attributes are converted between MessagePack and JSON without loss; values that JSON does
 * not have are rejected.
 *
 * Method: JSON values in both directions; malformed and deeply nested objects.
 */
#include <stdlib.h>
#include <string.h>

#include "common/limits.h"
#include "support/test.h"
#include "tools/json.h"

static void
values_are_converted_without_loss(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "null",
        "true",
        "false",
        "0",
        "-1",
        "9223372036854775807",
        "-9223372036854775808",
        "1.5",
        "2.0",
        "\"\"",
        "\"\xc3\xa4\"",
        "[]",
        "{}",
        "[1,[2,[]],{\"a\":null}]",
        "{\"a\":{\"b\":[true,{}]},\"c\":\"d\"}",
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct buf out = {0};
        json_t *value = json_loads(texts[i], JSON_DECODE_ANY, NULL);
        assert_non_null(value);
        assert_true(json_to_messagepack(value, &out));
        json_t *back = json_of_messagepack(buf_bytes(&out));
        char *text = json_dumps(back, JSON_ENCODE_ANY | JSON_COMPACT | JSON_REAL_PRECISION(15));
        assert_string_equal(text, texts[i]);
        free(text);
        json_decref(value);
        json_decref(back);
        buf_free(&out);
    }
}

static void
malformed_objects_are_rejected(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        size_t size;
        const char *bytes;
    } table[] = {
        {"nothing", 0, ""},
        {"a reserved byte", 1, "\xc1"},
        {"a truncated array", 2, "\x92\x01"},
        {"a map without its last value", 3,
         "\x81\xa1"
         "a"},
        {"two objects", 2, "\x01\x02"},
        {"an extension", 3, "\xd4\x01\x02"},
        {"a string that is not UTF-8", 2, "\xa1\xff"},
        {"NaN", 9, "\xcb\x7f\xf8\0\0\0\0\0\0"},
        {"a key that is not a string", 3, "\x81\x01\x02"},
        {"a key that is nil", 3, "\x81\xc0\x02"},
        {"a key that is not UTF-8", 4, "\x81\xa1\xff\x02"},
        {"a key with a NUL", 4, "\x81\xa1\0\x02"},
        {"a count without its elements", 5, "\xdd\xff\xff\xff\xff"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        json_t *value = json_of_messagepack(bytes_make(table[i].bytes, table[i].size));
        if (value != NULL) {
            fail_msg("%s", table[i].name);
        }
    }
}

static void
deep_nesting_is_rejected_in_both_directions(void **state)
{
    (void)state;
    for (uint32_t depth = 1; depth < 64; depth++) {
        struct buf raw = {0};
        struct buf out = {0};
        json_t *nested = json_array();
        for (uint32_t i = 1; i < depth; i++) {
            json_t *outer = json_array();
            json_add(outer, nested);
            nested = outer;
        }
        for (uint32_t i = 0; i < depth; i++) {
            buf_put_u8(&raw, i + 1 == depth ? 0x90 : 0x91);
        }
        json_t *read = json_of_messagepack(buf_bytes(&raw));
        bool fits = depth <= QO_NESTING_MAX + 5;
        assert_int_equal(json_to_messagepack(nested, &out), fits);
        assert_int_equal(read != NULL, fits);
        assert_int_equal(out.size, fits ? depth : 0);
        json_decref(read);
        json_decref(nested);
        buf_free(&raw);
        buf_free(&out);
    }
}

static void
printed_numbers_are_short_and_exact(void **state)
{
    (void)state;
    static const char *const texts[] = {"19.99", "0.30000000000000004", "{\"a\":[0.1,2.0,null]}"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        json_t *value = json_loads(texts[i], JSON_DECODE_ANY, NULL);
        char *printed = json_print(value, JSON_COMPACT);
        assert_string_equal(printed, texts[i]);
        free(printed);
        json_decref(value);
    }
}

static void
trees_are_printed_as_by_jansson(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int digits;
    } table[] = {
        {"[]", 15},
        {"[null, true, false, -9223372036854775808, {}, [[]], {\"\": {\"a\": [1, 2]}}]", 15},
        {"{\"\\\"\": \"/ \\\\ \\b\\f\\n\\r\\t \\u0000 \\u001f K\\u00f6ln \\ud83d\\ude00\"}", 15},
        {"[19.99, -0.0, 2.0, 1e15, 1e-5, -1.5e300]", 15},
        {"[19.99, 0.30000000000000004, 1e22, 5e-324, 1.7976931348623157e308]", 17},
    };
    static const size_t layouts[] = {0, JSON_COMPACT, JSON_INDENT(2)};
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        json_t *value = json_loads(table[i].text, JSON_ALLOW_NUL, NULL);
        for (size_t k = 0; k < sizeof layouts / sizeof layouts[0]; k++) {
            char *printed = json_print(value, layouts[k]);
            char *expected = json_dumps(value, layouts[k] | JSON_REAL_PRECISION(table[i].digits));
            assert_string_equal(printed, expected);
            free(printed);
            free(expected);
        }
        json_decref(value);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_converted_without_loss),
        cmocka_unit_test(malformed_objects_are_rejected),
        cmocka_unit_test(deep_nesting_is_rejected_in_both_directions),
        cmocka_unit_test(printed_numbers_are_short_and_exact),
        cmocka_unit_test(trees_are_printed_as_by_jansson),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
