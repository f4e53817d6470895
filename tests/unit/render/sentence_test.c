/*
 * Goal: if a machine refuses a command, the error message names what its definition allows, and
 * stays within the length limit.
 *
 * Method: renders refusals by a real machine with long names and many values.
 */
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#include "common/limits.h"
#include "machine/machine.h"
#include "render/render.h"

static struct machine *machine;
static struct arena arena;

static void
put(struct buf *source, const char *text)
{
    buf_append(source, text, strlen(text));
}

/* Appends `count` names such as NAME_0000000, each followed by `more`. */
static void
put_names(struct buf *source, const char *name, const char *more, int count)
{
    for (int i = 0; i < count; i++) {
        char one[128];
        (void)snprintf(one, sizeof one, "%s%s_%07d%s", i > 0 ? ", " : "", name, i, more);
        put(source, one);
    }
}

static int
open_machine(void **state)
{
    struct buf source = {0}, compiled = {0};
    struct machine_error error;
    (void)state;
    put(&source, "machine: m\nversion: 1\ninitial: A\nattributes:\n"
                 "  at: {type: timestamp, required: true, min: 1798135200000000}\n"
                 "  big: {type: integer, max: 9000000000000000000}\n"
                 "  size: {type: enum, required: true, values: [");
    put_names(&source, "VALUE_NUMBER", "", 30);
    put(&source, "]}\nstates: {A: {}, B: {final: true}}\nevents: {");
    put_names(&source, "event_number", ": {from: A, to: B}", 30);
    put(&source, "}\n");
    if (machine_compile(buf_bytes(&source), &compiled, &error) != QO_OK) {
        fprintf(stderr, "line %u: %s\n", error.line, error.why);
        return 1;
    }
    machine = machine_open(buf_bytes(&compiled));
    buf_free(&compiled);
    buf_free(&source);
    return machine == NULL ? 1 : 0;
}

static int
close_machine(void **state)
{
    (void)state;
    machine_close(machine);
    arena_free(&arena);
    return 0;
}

/* Returns the message of the error, or "" if the wire module will write its standard message. */
static const char *
render(struct outcome outcome)
{
    static char text[QO_ERROR_MESSAGE_MAX + 1];
    const struct definition definition = {.machine = machine};
    outcome.of = &definition;
    struct command_result result = {
        .kind = COMMAND_GROUP, .failed = true, .outcomes_count = 1, .outcomes = &outcome};
    struct bytes message = render_failure(&result, RENDER_ALONE, &arena).message;
    assert_true(message.size <= QO_ERROR_MESSAGE_MAX);
    (void)snprintf(text, sizeof text, "%.*s", BYTES_FORMAT(message));
    return text;
}

static const char *
render_attribute(const char *name, enum machine_why why)
{
    return render((struct outcome){.error = QO_INVALID_ATTRIBUTE,
                                   .attribute = bytes_text(name),
                                   .why = why,
                                   .of_event = RECORD_NONE});
}

static void
names_what_an_attribute_may_be(void **state)
{
    (void)state;
    assert_string_equal(render_attribute("at", MACHINE_MIN),
                        "The attribute `at` must be at least 2026-12-24T18:00:00Z.");
    assert_string_equal(render_attribute("big", MACHINE_MAX),
                        "The attribute `big` must be at most 9000000000000000000.");
    assert_string_equal(render_attribute("big", MACHINE_TYPE),
                        "The attribute `big` must be an integer.");
    assert_string_equal(render_attribute("at", MACHINE_MISSING),
                        "The attribute `at` is required here, but missing. A creation needs `at` "
                        "and `size`.");
    /* `big` has no `min`, so the message must not name one. */
    assert_string_equal(render_attribute("big", MACHINE_MIN), "");
    assert_string_equal(render_attribute("other", MACHINE_UNDECLARED), "");
}

static void
shortens_long_lists(void **state)
{
    (void)state;
    assert_string_equal(render_attribute("size", MACHINE_ENUM_VALUE),
                        "The attribute `size` must be VALUE_NUMBER_0000000, VALUE_NUMBER_0000001, "
                        "VALUE_NUMBER_0000002, VALUE_NUMBER_0000003, VALUE_NUMBER_0000004, "
                        "VALUE_NUMBER_0000005 or 24 more.");
    const char *event = "an_event_that_does_not_exist";
    assert_string_equal(render((struct outcome){.error = QO_INVALID_TRANSITION,
                                                .state = bytes_text("A"),
                                                .event = bytes_text(event)}),
                        "The state `A` accepts `event_number_0000000`, `event_number_0000001`, "
                        "`event_number_0000002`, `event_number_0000003` and 26 more, but not "
                        "`an_event_that_does_not_exist`.");
    /* B is final, so there is no event to name. */
    assert_string_equal(render((struct outcome){.error = QO_INVALID_TRANSITION,
                                                .state = bytes_text("B"),
                                                .event = bytes_text(event),
                                                .of_state = 1}),
                        "");
}

static void
names_the_order_that_has_refused_an_effect(void **state)
{
    struct outcome outcome = {.error = QO_INVALID_TRANSITION,
                              .state = bytes_text("A"),
                              .event = bytes_text("pay"),
                              .order = bytes_text("p-1")};
    (void)state;
    assert_string_equal(render(outcome),
                        "Order `p-1`: The state `A` accepts `event_number_0000000`, "
                        "`event_number_0000001`, `event_number_0000002`, `event_number_0000003`, "
                        "`event_number_0000004` and 25 more, but not `pay`.");
    outcome.order = bytes_text("an-id-that-leaves-no-room-for-the-list-of-events");
    assert_string_equal(render(outcome), "");
}

static void
names_the_cause_of_a_rejected_object(void **state)
{
    static const struct {
        enum command_kind kind;
        const char *field, *expected;
    } cases[] = {{COMMAND_CONSUMER, "name", "at most 256 consumers"},
                 {COMMAND_KEEP, "name", "at most 16 holds"},
                 {COMMAND_ACCESS, "name", "at most 1000 principals"},
                 {COMMAND_ACCESS, "tokens", "belongs to another principal"},
                 {COMMAND_ACCESS, "machines", "cannot have the permission `operate` or `admin`"}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct outcome outcome = {.error = QO_BAD_REQUEST, .field = cases[i].field};
        struct command_result result = {
            .kind = cases[i].kind, .failed = true, .outcomes_count = 1, .outcomes = &outcome};
        struct bytes message = render_failure(&result, RENDER_ALONE, &arena).message;
        char text[QO_ERROR_MESSAGE_MAX + 1];
        (void)snprintf(text, sizeof text, "%.*s", BYTES_FORMAT(message));
        assert_non_null(strstr(text, cases[i].expected));
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_what_an_attribute_may_be),
        cmocka_unit_test(shortens_long_lists),
        cmocka_unit_test(names_the_order_that_has_refused_an_effect),
        cmocka_unit_test(names_the_cause_of_a_rejected_object),
    };
    return cmocka_run_group_tests_name("render/sentence", tests, open_machine, close_machine);
}
