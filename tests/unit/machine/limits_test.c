/*
 * Goal: a definition may reach each limit of `common/limits.h`, and the first item beyond a limit
 * is an error. No large source takes much longer to compile or reject than others.
 *
 * Method: sources built by loops, at each limit and one above it.
 */
#include "support/test.h"

#include <time.h>

#include "unit/machine/support.h"

#define SMALL "machine: m\nversion: 1\ninitial: A\nstates:\n  A: {}\n  B: {final: true}\n"
#define EVENTS "events:\n  go: {from: A, to: B}\n"

struct text {
    struct buf buf;
};

static void add(struct text *text, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void
add(struct text *text, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf((char *)buf_reserve(&text->buf, 1024), 1024, format, arguments);
    va_end(arguments);
    assert_true(size >= 0 && size < 1024);
    text->buf.size += (size_t)size;
}

/* Writes a machine with these numbers of states, events and attributes, one on each line. */
static void
add_machine(struct text *text, uint32_t states, uint32_t events, uint32_t attributes)
{
    add(text, "machine: big\nversion: 1\ninitial: S0\nattributes:\n");
    for (uint32_t i = 0; i < attributes; i++) {
        add(text, "  A%u: {type: string}\n", i);
    }
    add(text, "states:\n");
    for (uint32_t i = 0; i < states; i++) {
        add(text, "  S%u: {%s}\n", i, i + 1 == states ? "final: true" : "");
    }
    add(text, "events:\n");
    for (uint32_t i = 0; i < events; i++) {
        add(text, "  E%u: {from: S%u, to: S%u}\n", i, i < states - 1 ? i : 0,
            i < states - 1 ? i + 1 : 1);
    }
}

static void
limits_the_number_of_states_events_and_attributes(void **state)
{
    static const struct {
        const char *name;
        uint32_t states, events, attributes;
        uint32_t line; /* The line of the error; 0 if the definition is valid. */
    } table[] = {
        {"all at their limits", QO_STATES_MAX, QO_EVENTS_MAX, QO_DECLARED_ATTRIBUTES_MAX, 0},
        {"a state too many", QO_STATES_MAX + 1, 300, 1, 4 + 1 + 1 + QO_STATES_MAX + 1},
        {"an event too many", 2, QO_EVENTS_MAX + 1, 1, 4 + 1 + 1 + 2 + 1 + QO_EVENTS_MAX + 1},
        {"events far too many", 2, 3 * QO_EVENTS_MAX, 1, 4 + 1 + 1 + 2 + 1 + QO_EVENTS_MAX + 1},
        {"an attribute too many", 2, 1, QO_DECLARED_ATTRIBUTES_MAX + 1,
         4 + QO_DECLARED_ATTRIBUTES_MAX + 1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct text text = {0};
        add_machine(&text, table[i].states, table[i].events, table[i].attributes);
        if (table[i].line != 0) {
            expect_refused(table[i].name, buf_bytes(&text.buf), table[i].line, 3, "at most");
        } else {
            buf_put_u8(&text.buf, 0);
            struct machine *machine = open_text(table[i].name, (const char *)text.buf.data);
            assert_int_equal(machine_state_count(machine), QO_STATES_MAX);
            assert_int_equal(machine_event_count(machine), QO_EVENTS_MAX);
            assert_int_equal(machine_attribute_count(machine), QO_DECLARED_ATTRIBUTES_MAX);
            machine_close(machine);
        }
        buf_free(&text.buf);
    }
}

static void
limits_the_size_of_names_and_source(void **state)
{
    char name[QO_NAME_MAX + 2], source[1024];
    (void)state;
    memset(name, 'x', sizeof name);
    name[QO_NAME_MAX + 1] = '\0';
    (void)snprintf(source, sizeof source, SMALL "events:\n  %s: {from: A, to: B}\n", name);
    expect_refused("a name too long", bytes_text(source), 8, 3, "use at most 64");
    (void)snprintf(source, sizeof source, SMALL "events:\n  go: {from: A, to: B, roles: [%s]}\n",
                   name);
    expect_refused("a role too long", bytes_text(source), 8, 32, "use at most 64");
    name[QO_NAME_MAX] = '\0';
    (void)snprintf(source, sizeof source, SMALL "events:\n  %s: {from: A, to: B}\n", name);
    machine_close(open_text("the longest name", source));

    struct text text = {0};
    add(&text, SMALL EVENTS "description: ");
    while (text.buf.size < QO_DEFINITION_SOURCE_MAX - 1) {
        buf_put_u8(&text.buf, 'd');
    }
    buf_put_u8(&text.buf, '\n');
    struct buf compiled = {0};
    struct machine_error error;
    assert_int_equal(machine_compile(buf_bytes(&text.buf), &compiled, &error), QO_OK);
    buf_put_u8(&text.buf, '\n');
    expect_refused("a source too long", buf_bytes(&text.buf), 1, 1, "use at most 262144");
    buf_free(&compiled);
    buf_free(&text.buf);
}

/* A compiled definition has an edge for each pair of an event and a state in its `from`. It must
 * have room for the largest number of edges that a source can contain. */
static void
compiles_the_densest_source(void **state)
{
    struct text text = {0};
    (void)state;
    add(&text, "machine: m\nversion: 1\ninitial: aa\nstates: {z: {final: true}");
    for (uint32_t i = 0; i < QO_STATES_MAX - 1; i++) {
        add(&text, ",%c%c: {}", 'a' + (int)(i / 26), 'a' + (int)(i % 26));
    }
    add(&text, "}\nevents:\n  e: [");
    /* A chain of transitions, so that every state can be reached. */
    for (uint32_t i = 1; i < QO_STATES_MAX - 1; i++) {
        add(&text, "{from: %c%c, to: %c%c},", 'a' + (int)((i - 1) / 26), 'a' + (int)((i - 1) % 26),
            'a' + (int)(i / 26), 'a' + (int)(i % 26));
    }
    add(&text, "]\n");
    for (uint32_t event = 1; event < QO_EVENTS_MAX; event++) {
        struct text line = {0};
        add(&line, " e%u: {to: z,from: [", event);
        for (uint32_t i = 0; i < QO_STATES_MAX - 1; i++) {
            add(&line, "%c%c,", 'a' + (int)(i / 26), 'a' + (int)(i % 26));
        }
        add(&line, "]}\n");
        if (text.buf.size + line.buf.size + 1 < QO_DEFINITION_SOURCE_MAX) {
            buf_append(&text.buf, " ", 1);
            buf_append(&text.buf, line.buf.data, line.buf.size);
        }
        buf_free(&line.buf);
    }
    assert_true(text.buf.size > QO_DEFINITION_SOURCE_MAX - 1024);
    struct buf compiled = {0};
    struct machine_error error;
    if (machine_compile(buf_bytes(&text.buf), &compiled, &error) != QO_OK) {
        fail_msg("%u:%u: %s", error.line, error.column, error.why);
    }
    assert_true(compiled.size > QO_COMPILED_MAX / 3 && compiled.size <= QO_COMPILED_MAX);
    buf_free(&compiled);
    buf_free(&text.buf);
}

/* -- Time for large sources ------------------------------------------------------------------ */

/* Appends `count` items, each with its number between `before` and `after`. */
static void
add_items(struct text *text, const char *before, uint32_t count, const char *after)
{
    for (uint32_t i = 0; i < count; i++) {
        add(text, "%s%u%s", before, i, after);
    }
}

static void
add_long_enum(struct text *text)
{
    add(text, SMALL EVENTS "attributes: {a: {type: enum, values: [");
    add_items(text, "v", 38000, ",");
    add(text, "w]}}\n");
}

static void
add_repeated_value(struct text *text)
{
    add_long_enum(text);
    text->buf.size -= strlen("]}}\n");
    add(text, ",w]}}\n");
}

static void
add_unknown_values(struct text *text)
{
    add(text, SMALL "attributes: {a: {type: enum, values: [");
    add_items(text, "v", 5000, ",");
    add(text, "]}}\nevents:\n");
    add_items(text, "  e", QO_EVENTS_MAX,
              ": {from: A, to: B, when: a = other or a = other or a = other or a = other}\n");
}

static void
add_copies_of_enum(struct text *text)
{
    add(text, SMALL "attributes: {a: {type: enum, values: [");
    add_items(text, "v", 20000, ",");
    add(text, "]}}\nevents:\n");
    add_items(text, "  e", QO_EVENTS_MAX, ": {from: A, to: B, set: {a: a}}\n");
}

static void
add_unknown_states(struct text *text)
{
    add(text, "machine: m\nversion: 1\ninitial: state_0\nstates: {");
    add_items(text, "state_", QO_STATES_MAX, ": {},");
    add(text, "}\nevents: {go: {from: [");
    add_items(text, "place_", 20000, ",");
    add(text, "]}}\n");
}

/* Begins a machine with the states S0 to S99. All states have the keywords `keywords`. */
static void
add_wide_machine(struct text *text, const char *keywords)
{
    add(text, "machine: m\nversion: 1\ninitial: S0\nattributes: {");
    add_items(text, "a", QO_DECLARED_ATTRIBUTES_MAX, ": {type: integer},");
    add(text, "}\nstates:\n  END: {final: true, has: [");
    add_items(text, "a", QO_DECLARED_ATTRIBUTES_MAX, ",");
    add(text, "]}\n");
    add_items(text, "  S", 100, keywords);
    add(text, "events:\n");
}

static void
add_missing_attributes(struct text *text)
{
    struct text keywords = {0};
    add(&keywords, ": {has: [");
    add_items(&keywords, "a", QO_DECLARED_ATTRIBUTES_MAX, ",");
    add(&keywords, "]}\n%c", 0);
    add_wide_machine(text, (const char *)keywords.buf.data);
    buf_free(&keywords.buf);
    for (uint32_t event = 0; event < 300; event++) {
        add(text, "  e%u: {from: [", event);
        add_items(text, "S", 100, ",");
        add(text, "]}\n");
    }
    for (uint32_t i = 1; i < 100; i++) {
        add(text, "  to%u: {from: S%u, to: S%u}\n", i, i - 1, i);
    }
}

/* Each timeout has hundreds of errors at the same position, near the end of the source. */
static void
add_refused_timeouts(struct text *text)
{
    add_items(text, "# ", 25000, "\n");
    add_wide_machine(text, ": {timeout: {after: 1s, event: go}}\n");
    add(text, "  go:\n");
    for (uint32_t entry = 0; entry < 4; entry++) {
        add(text, "    - {to: END, when: a0 = 1, from: [");
        add_items(text, "S", 100, ",");
        add(text, "]}\n");
    }
}

/* Returns the processor time that the compiler needs for a source. */
static clock_t
time_to_compile(void (*add_source)(struct text *text), const char *why)
{
    struct text text = {0};
    struct buf compiled = {0};
    struct machine_error error = {.why = "valid"};
    add_source(&text);
    clock_t start = clock();
    (void)machine_compile(buf_bytes(&text.buf), &compiled, &error);
    clock_t time = clock() - start;
    if (strstr(error.why, why) == NULL) {
        fail_msg("%u:%u: %s; not %s", error.line, error.column, error.why, why);
    }
    buf_free(&compiled);
    buf_free(&text.buf);
    return time;
}

static void
compiles_or_rejects_large_sources_quickly(void **state)
{
    static const struct {
        void (*add_source)(struct text *text);
        const char *why;
    } table[] = {
        {add_repeated_value, "in this list twice"},
        {add_unknown_values, "is not a value"},
        {add_copies_of_enum, "valid"},
        {add_unknown_states, "unknown state"},
        {add_missing_attributes, "cannot be reached"},
        {add_refused_timeouts, "timeout may be refused"},
    };
    (void)state;
    clock_t valid = time_to_compile(add_long_enum, "valid");
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        clock_t time = time_to_compile(table[i].add_source, table[i].why);
        if (time > 20 * valid) {
            fail_msg("`%s` took %ld times as long as a long enum", table[i].why,
                     (long)(time / valid));
        }
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(limits_the_number_of_states_events_and_attributes),
        cmocka_unit_test(limits_the_size_of_names_and_source),
        cmocka_unit_test(compiles_the_densest_source),
        cmocka_unit_test(compiles_or_rejects_large_sources_quickly),
    };
    return cmocka_run_group_tests_name("machine/limits", tests, NULL, NULL);
}
