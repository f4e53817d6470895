/*
 * Goal: the lines of flows (tests in the comments of a definition) are found, and each part of a
 * line is read correctly, whatever characters its strings contain.
 *
 * Method: a file with flows; a table of lines with the requests that a client would send.
 * tests/system/ctl/flows_test.py has invalid lines, and runs flows.
 */
#include <stdlib.h>

#include "flows/flow.h"
#include "support/test.h"

static void
consecutive_lines_are_one_flow(void **state)
{
    static const char text[] = "\xef\xbb\xbf#> a\r\n#> b\r\n# no\n#> c\n\n #> no\n#>d";
    static const struct {
        uint32_t line, flow;
        const char *text;
    } expected[] = {{1, 1, " a"}, {2, 1, " b"}, {4, 2, " c"}, {7, 3, "d"}};
    struct flow_reader reader = {.rest = bytes_text(text)};
    struct bytes line;
    (void)state;
    for (size_t i = 0; i < sizeof expected / sizeof expected[0]; i++) {
        assert_true(flow_next(&reader, &line));
        assert_int_equal(reader.line, expected[i].line);
        assert_int_equal(reader.flow, expected[i].flow);
        assert_true(bytes_equal(line, bytes_text(expected[i].text)));
    }
    assert_false(flow_next(&reader, &line));
}

/* Compares the fields of a step, written as `method params !! word map`, with `expected`. `!!`
 * marks a step that must be refused. `word` is the expected error code or state, and `map` has the
 * expected details of the error or attributes. Fields that the step does not have are omitted. */
static void
assert_step(const char *text, enum flow_kind kind, const char *expected)
{
    char why[FLOW_WHY_SIZE] = "";
    struct flow_step step;
    if (!flow_read(bytes_text(text), &step, why)) {
        fail_msg("%s: %s", text, why);
    }
    char *params = json_dumps(step.params, JSON_COMPACT);
    char *map = step.map != NULL ? json_dumps(step.map, JSON_COMPACT) : NULL;
    struct buf all = {0};
    const char *const parts[] = {step.method, params, step.is_refused ? "!!" : NULL,
                                 step.word != NULL ? json_string_value(step.word) : NULL, map};
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        if (parts[i] != NULL) {
            buf_append(&all, " ", all.size > 0 ? 1 : 0);
            buf_append(&all, parts[i], strlen(parts[i]));
        }
    }
    buf_put_u8(&all, '\0');
    assert_int_equal(step.kind, kind);
    assert_string_equal((const char *)all.data, expected);
    buf_free(&all);
    free(params);
    free(map);
    flow_free(&step);
}

static void
every_form_is_read(void **state)
{
    (void)state;
    assert_step("  # a remark", FLOW_NOTHING, "{}");
    assert_step("put stock/a/b 5", FLOW_PUT,
                "resource.put {\"kind\":\"stock\",\"name\":\"a/b\",\"capacity\":5}");
    assert_step("wait 30m # or so", FLOW_WAIT, "{}");
    assert_step("o-1 = nil", FLOW_ORDER, "{\"id\":\"o-1\"}");
    assert_step("o-1 = PAID {a: nil}", FLOW_ORDER, "{\"id\":\"o-1\"} PAID {\"a\":null}");
    assert_step("stock/mug = 3 free", FLOW_RESOURCE, "{\"kind\":\"stock\",\"name\":\"mug\"}");
    assert_step("o-1 create order -> NEW", FLOW_EVENT,
                "order.create {\"id\":\"o-1\",\"machine\":\"order\"} NEW");
    assert_step("o-1 by by by -> by", FLOW_EVENT,
                "order.transition {\"id\":\"o-1\",\"event\":\"by\",\"actor\":\"by\"} by");
    assert_step("o-1 go first_of {d: [d-7, d-3]} !! not_found {what: order}", FLOW_EVENT,
                "order.transition {\"id\":\"o-1\",\"event\":\"go\",\"first_of\":{\"d\":[\"d-7\","
                "\"d-3\"]}} !! not_found {\"what\":\"order\"}");
}

static void
strings_can_contain_syntax_characters(void **state)
{
    (void)state;
    assert_step(
        "o go{a: \"} # \\\" -> {\", b: 'it''s }', c: it's} -> X{d: [{}]}", FLOW_EVENT,
        "order.transition {\"id\":\"o\",\"event\":\"go\",\"attributes\":{\"a\":\"} # \\\" -> "
        "{\",\"b\":\"it's }\",\"c\":\"it's\"}} X {\"d\":[{}]}");
    assert_step("o go !! invalid_transition {when: cents <= 100000}", FLOW_EVENT,
                "order.transition {\"id\":\"o\",\"event\":\"go\"} !! invalid_transition "
                "{\"when\":\"cents <= 100000\"}");
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(consecutive_lines_are_one_flow),
        cmocka_unit_test(every_form_is_read),
        cmocka_unit_test(strings_can_contain_syntax_characters),
    };
    return cmocka_run_group_tests_name("tools/flow", tests, NULL, NULL);
}
