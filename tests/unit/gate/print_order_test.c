/*
 * Goal: print_order() and print_receipt() write the same bytes as the tree of json_t, or decline.
 * Method: both ways print orders and receipts with values from a table.
 */
#include "support/test.h"

#include <stdlib.h>

#include "http/print.h"
#include "tools/json.h"
#include "tools/print.h"
#include "tools/results.h"

static const struct {
    const char *json;
    bool needs_tree;
} values[] = {
    {"\"\"", false},
    {"\"a \\\"b\\\" \\\\ / \\n\\t\"", false},
    {"\"K\\u00f6ln \\u6771 \\ud83d\\ude00\"", false},
    {"\"hidden: \\u007f \\u0085 \\u202e \\u200d \\udb40\\udc41\"", false},
    {"[0, -1, 127, 128, 9223372036854775807, -9223372036854775808, true, false, null]", false},
    {"{\"\": {}, \"a\\\"\": [], \"b\": [[], {\"c\": [1, 2]}, \"x\"], \"\\u202e\": 1}", false},
    {"\"\\u0001\"", true},
    {"[19.99, 2.0, -0.5, 0.0, 0.0001, 999999999999999.0]", false},
    {"[19.99, 0.30000000000000004]", true},
    {"1e15", true},
    {"0.00001", true},
};

static struct qo_value
encode(const char *text, struct buf *raw)
{
    json_t *json = json_loads(text, JSON_DECODE_ANY, NULL);
    assert_non_null(json);
    buf_clear(raw);
    assert_true(json_to_messagepack(json, raw));
    json_decref(json);
    return (struct qo_value){.type = QO_TYPE_MAP, .raw = raw->data, .raw_size = raw->size};
}

static void
assert_same(char *printed, json_t *tree, bool needs_tree)
{
    char *expected = print_json(tree);
    if (needs_tree) {
        assert_null(printed);
    } else {
        assert_non_null(printed);
        assert_string_equal(printed, expected);
    }
    json_decref(tree);
    free(expected);
    free(printed);
}

static void
prints_orders(void **state)
{
    static const char *const allowed[] = {"cancel", "pay"};
    struct buf raw = {0};
    (void)state;
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        struct qo_value value = encode(values[i].json, &raw);
        const struct qo_attribute attributes[] = {{"a", value}, {"b", value}};
        const struct qo_order order = {.id = "o/\"1\"",
                                       .machine = "order",
                                       .machine_version = 2,
                                       .state = "PAID",
                                       .version = UINT64_MAX,
                                       .attributes = attributes,
                                       .attributes_count = i == 0 ? 0 : 2,
                                       .created_at_us = -1,
                                       .updated_at_us = 1700000000000001,
                                       .entered_at_us = 3,
                                       .seq = 4,
                                       .is_final = i % 2 == 0,
                                       .allowed = allowed,
                                       .allowed_count = i % 3,
                                       .deadline_event = i % 2 == 0 ? NULL : "expire",
                                       .deadline_at_us = 5};
        json_t *tree = json_of_order(&order);
        json_set(tree, "applied_seq", json_natural(i));
        assert_same(print_order(&order, i), tree, values[i].needs_tree);
    }
    buf_free(&raw);
}

static void
prints_receipts(void **state)
{
    struct buf raw = {0};
    struct qo_receipt receipt = {.id = "o-1",
                                 .machine = "order",
                                 .machine_version = 1,
                                 .event = "create",
                                 .to = "CREATED",
                                 .version = 2,
                                 .seq = 3,
                                 .at_us = 4,
                                 .epoch = 5};
    (void)state;
    assert_same(print_receipt(&receipt), json_of_receipt(&receipt), false);
    receipt.from = "PAID";
    receipt.replayed = true;
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        receipt.chosen_value = encode(values[i].json, &raw);
        assert_same(print_receipt(&receipt), json_of_receipt(&receipt), values[i].needs_tree);
    }
    receipt.id = "not UTF-8: \xff";
    receipt.chosen_value = (struct qo_value){.type = QO_TYPE_NIL};
    assert_null(print_receipt(&receipt));
    buf_free(&raw);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(prints_orders),
        cmocka_unit_test(prints_receipts),
    };
    return cmocka_run_group_tests_name("gate/print_order", tests, NULL, NULL);
}
