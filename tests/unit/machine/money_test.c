/*
 * Goal: each mistake in arithmetic, lists, indexes, `timeouts` and `forget` is one error with its
 * place and a remedy. Definitions that use these words need level 6, and no others do.
 *
 * Method: tables of definitions, with `^` at the place of the error or warning. tests/rules checks
 * the results of the expressions; only those at the ends of their ranges are checked here.
 */
#include "support/test.h"

#include "common/arena.h"
#include "common/attributes.h"
#include "common/level.h"
#include "unit/machine/support.h"
#include "wire/writer.h"

#define HEAD "machine: m\nversion: 1\ninitial: A\n"
#define ATTRIBUTES                                                                                 \
    "attributes:\n"                                                                                \
    "  goods:  {type: counts}\n"                                                                   \
    "  parcel: {type: counts}\n"                                                                   \
    "  n1:     {type: integer}\n"                                                                  \
    "  sum:    {type: integer}\n"                                                                  \
    "  weight: {type: number}\n"                                                                   \
    "  due_at: {type: timestamp}\n"                                                                \
    "  land:   {type: enum, values: [DE, AT]}\n"                                                   \
    "  in:     {type: string}\n"                                                                   \
    "  name:   {type: string, personal: true}\n"                                                   \
    "  tags:   {type: list}\n"
#define MORE "  prices: {type: amounts}\n  ids: {type: list, indexed: true}\n"
#define STATES(a) "states:\n  A: " a "\n  B: {final: true}\nevents:\n  end: {from: A, to: B}\n"
#define BLOCK(lines) "  go:\n    from: A\n    to: B\n    " lines "\n"
#define PLAIN(lines) HEAD ATTRIBUTES STATES("{}") BLOCK(lines)
#define ENTRY(lines) HEAD ATTRIBUTES MORE STATES("{}") BLOCK(lines)
#define WHEN(text) ENTRY("when: " text)
#define FLOW(words) HEAD ATTRIBUTES MORE STATES("{}") "  go: {from: A, to: B, " words "}\n"
#define ONE(words) HEAD "attributes: {a: {" words "}}\n" STATES("{}")
#define TIMED(words, go) HEAD ATTRIBUTES MORE STATES("{" words "}") "  go: " go "\n"
#define REMINDER(go) TIMED("timeouts: [{after: 1m, event: go}]", go)
#define AFTER "{after: 1m, event: end}"
#define COUNT(table) (sizeof(table) / sizeof(table)[0])

/* Checks that each definition has exactly one error, or exactly one warning and no error. */
static void
expect_findings(const struct refusal *table, size_t count, bool warns)
{
    static struct machine_findings found;
    for (size_t i = 0; i < count; i++) {
        char source[2048];
        uint32_t line, column;
        struct buf compiled = {0};
        unmark(table[i].source, source, &line, &column);
        (void)machine_check(bytes_text(source), NULL, &compiled, &found);
        buf_free(&compiled);
        const struct machine_error *first =
            found.errors_count > 0 ? &found.errors[0] : &found.warnings[0];
        if (found.errors_count != !warns || found.warnings_count != warns || first->line != line ||
            first->column != column || strstr(first->why, table[i].why) == NULL) {
            fail_msg("%s: %u errors, %u warnings, %u:%u: %s; not %u:%u: %s", table[i].name,
                     found.errors_count, found.warnings_count, first->line, first->column,
                     first->why, line, column, table[i].why);
        }
    }
}

static void
rejects_wrong_expressions(void **state)
{
    (void)state;
    static const struct refusal table[] = {
        {"zero", WHEN("n1 / ^0 > 1"), "divide by another number"},
        {"zero in brackets", WHEN("n1 / (^0) > 1"), "divide by another number"},
        {"a point", WHEN("n1 ^* 1.19 > 1"), "use integers of a smaller unit"},
        {"a number", WHEN("weight ^/ 2 > 1"), "use integers of a smaller unit"},
        {"counts twice", WHEN("sum(goods ^* parcel) > 1"), "or counts by amounts"},
        {"counts by an integer", WHEN("sum(goods ^* 2) > 1"), "or counts by amounts"},
        {"amounts plus counts", WHEN("sum(prices ^+ goods) > 1"), "with amounts or an integer"},
        {"amounts as divisor", WHEN("sum(prices ^/ prices) > 1"), "amounts by an integer"},
        {"less amounts", WHEN("prices ^<= prices"), "`sum(prices) > 0`"},
        {"more counts", WHEN("goods ^> parcel"), "use `<=` or `>=`"},
        {"amounts as counts", ENTRY("set: {goods: goods ^* prices}"), "cannot be set to amounts"},
        {"a sum of a list", WHEN("^sum(tags) > 1"), "use counts or amounts"},
        {"the size of a string", WHEN("^size(name) > 1"), "use a list, counts or amounts"},
        {"a string as minimum", WHEN("^min(name, 1) > 1"), "two integers or two times"},
        {"one value", WHEN("min(n1^) > 1"), "takes two values"},
        {"three values", WHEN("max(n1, 1^, 2) > 1"), "takes two values"},
        {"two values", WHEN("sum(goods^, parcel) > 1"), "takes one value"},
        {"no value", WHEN("size(^) > 1"), "write a name"},
        {"an open call", WHEN("1 < sum(goods^"), "write it like `sum(goods)`"},
        {"another function", WHEN("^round(n1) > 1"), "add_open_days or at_time"},
        {"a string first", ENTRY("set: {tags: name ^+ tags}"), "write a list first"},
        {"an integer as item", ENTRY("set: {tags: tags ^+ 1}"), "one string after it"},
        {"two lists", ENTRY("set: {tags: tags ^- ids}"), "a list with a list: write a list"},
        {"an integer in a list", WHEN("n1 ^in tags"), "test a string against a list"},
        {"not in", WHEN("name ^not in tags"), "`not x in list`"},
        {"a chain", WHEN("name in tags ^= true"), "do not chain"},
        {"no constants", WHEN("land in [^]"), "write a name"},
        {"no comma", WHEN("land in [DE ^AT]"), "comma-separated constants"},
        {"an open list", WHEN("land in ^[DE, AT"), "close it"},
        {"round brackets", WHEN("land in (DE^, AT)"), "in square brackets"},
        {"another value", WHEN("land in [DE, ^FRANCE]"), "add it to its `values`"},
        {"no quotes", WHEN("name in [^eva]"), "write \"eva\""},
        {"an attribute", WHEN("n1 in [1, ^sum]"), "compare it with `=`"},
        {"a string for an integer", WHEN("n1 in [^\"1\"]"), "needs whole numbers"},
        {"a number among constants", WHEN("weight ^in [1]"), "a string, an enum or an integer"},
        {"a list as value", WHEN("tags = ^[A]"), "can only follow `in`"},
        {"a comma in braces", FLOW("set: {n1: ^min(n1, 500)}"), "put single quotes around it"},
        {"a comma in a condition", FLOW("when: ^max(n1, 1) > 2"), "put single quotes around it"},
        {"a bracket in braces", FLOW("when: land in ^[DE, AT]"), "put single quotes around"},
        {"a list without a string",
         HEAD ATTRIBUTES
         "states: {A: {}, B: {final: true, has: [^tags]}}\n"
         "events: {go: {from: A, to: B, accepts: [name], set: {tags: tags + name}}}",
         "may lead here without `tags`"},
    };
    expect_findings(table, COUNT(table), false);
}

static void
rejects_wrong_declarations(void **state)
{
    (void)state;
    static const struct refusal table[] = {
        {"a loose integer", ONE("type: integer, indexed: ^loose"), "needs a string"},
        {"a loose list", ONE("type: list, indexed: ^loose"), "needs a string"},
        {"another index", ONE("type: string, indexed: ^lose"), "true, false or loose"},
        {"a unique list", ONE("type: list, ^unique: true"), "`unique` needs a string"},
        {"negative amounts", ONE("type: amounts, max: ^-1"), "at least 0"},
        {"amounts as resources", ONE("type: amounts") "resources: {stock: ^a}\n",
         "cannot name resources"},
        {"no period", ONE("type: string, personal: true") "forget: ^500ms\n", "from 1s to 36500d"},
        {"as long as keep", ONE("type: string, personal: true") "keep: 1d\nforget: ^24h\n",
         "shorter than `keep`"},
        {"nothing personal", ONE("type: string") "^forget: 1d\n", "add `personal: true`"},
    };
    expect_findings(table, COUNT(table), false);
}

static void
rejects_wrong_timeouts(void **state)
{
    (void)state;
    static const struct refusal table[] = {
        {"none", TIMED("timeouts: ^[]", "{from: A}"), "a list of 1 to 4"},
        {"five",
         TIMED("timeouts: ^[" AFTER ", " AFTER ", " AFTER ", " AFTER ", " AFTER "]", "{from: A}"),
         "a list of 1 to 4"},
        {"a map", TIMED("timeouts: ^" AFTER, "{from: A}"), "a list of 1 to 4"},
        {"a list", TIMED("timeout: ^[" AFTER "]", "{from: A}"), "for a list write `timeouts`"},
        {"both", TIMED("^timeout: " AFTER ", timeouts: [" AFTER "]", "{from: A}"), "not both"},
        {"no map", TIMED("timeouts: [^1m]", "{from: A}"), "must be a map"},
        {"no time", TIMED("timeouts: [^{event: go}]", "{from: A}"), "needs `after`"},
        {"a single reminder", TIMED("timeout: {after: 1m, event: ^go}", "{from: A}"),
         "under `timeouts`"},
        {"restart", REMINDER("{from: A, ^restart: true}"), "remove it"},
        {"attributes", TIMED("timeouts: [{after: 1m, event: ^go}]", "{from: A, requires: [n1]}"),
         "a timeout sends none"},
        {"a condition", REMINDER("{from: A, when: ^n1 > 1}"), "remove `when` from the last"},
        {"a divisor", REMINDER("{from: A, set: {^n1: 1 / n1}}"), "not a constant"},
        {"a divisor in a condition", REMINDER("[{from: A, when: ^1 / n1 > 0}, {from: A}]"),
         "divide only by a constant"},
        {"amounts", REMINDER("{from: A, set: {^n1: sum(goods * prices)}}"), "an amount for each"},
        {"amounts in a condition",
         REMINDER("[{from: A, when: ^sum(prices * goods) > 0}, {from: A}]"), "may have no amount"},
        {"lines", REMINDER("{from: A, set: {^prices: prices - 1}}"), "may be out of range"},
        {"lines in a condition", REMINDER("[{from: A, when: ^sum(prices * n1) > 0}, {from: A}]"),
         "may be out of range"},
        {"an indexed list", REMINDER("{from: A, set: {^ids: ids + id}}"), "holds only 64 strings"},
        {"a copy", REMINDER("{from: A, set: {^ids: tags}}"), "holds only 64 strings"},
    };
    expect_findings(table, COUNT(table), false);
}

static void
warns_of_empty_counts_and_personal_copies(void **state)
{
    (void)state;
    static const struct refusal table[] = {
        {"not nil", ENTRY("when: ^goods != nil\n    set: {goods: goods - parcel}"),
         "write `sum(goods) > 0`"},
        {"nil", ENTRY("when: nil = ^goods\n    set: {goods: goods - parcel}"),
         "write `sum(goods) = 0`"},
        {"a copy", ENTRY("set: {^in: name}"), "declare it with `personal: true`"},
        {"an item", ENTRY("set: {^tags: tags + name}"), "declare it with `personal: true`"},
    };
    expect_findings(table, COUNT(table), true);
}

static void
each_word_needs_its_level(void **state)
{
    (void)state;
    static const struct {
        const char *source;
        uint32_t level;
    } table[] = {
        {PLAIN("when: sum + 1 > 2 and in = \"(\" and goods != nil"), LEVEL_5},
        {HEAD ATTRIBUTES STATES("{}") "  go: {when: in = \"(\", from: A}\n", LEVEL_5},
        {"{machine: m, description: a (, version: 1, initial: A, states: {A: {final: true}}, "
         "events: {}}",
         LEVEL_1},
        {PLAIN("when: sum*2 > sum (goods)"), LEVEL_6},
        {PLAIN("when: not in in tags"), LEVEL_6},
        {PLAIN("when: land in [DE]"), LEVEL_6},
        {PLAIN("when: parcel <= goods"), LEVEL_6},
        {PLAIN("set: {tags: tags - name}"), LEVEL_6},
        {PLAIN("set: {due_at: 'max(now + n1 * 1d, due_at)'}"), LEVEL_6},
        {PLAIN("then: [{order: in, event: go, with: {a: size(tags)}}]"), LEVEL_6},
        {ONE("type: amounts"), LEVEL_6},
        {ONE("type: list, indexed: true"), LEVEL_6},
        {ONE("type: string, indexed: loose"), LEVEL_6},
        {ONE("type: string, personal: true") "forget: 1s\n", LEVEL_6},
        {HEAD STATES("{timeouts: [" AFTER "]}"), LEVEL_6},
        {WHEN("sum(prices * goods) > 0"), LEVEL_6},
        {WHEN("sum(prices * prices) > 0"), LEVEL_14},
        {ENTRY("set: {prices: 100 - prices}"), LEVEL_14},
        {ENTRY("then: [{order: in, event: go, with: {a: prices / 2}}]"), LEVEL_14},
        {ONE("type: amounts") "migrate: {set: {a: a * 100}}\n", LEVEL_14},
        {ONE("type: counts, indexed: true"), LEVEL_14},
        {REMINDER("{from: A, set: {n1: n1 * n1 / 100, ids: ids - id, tags: tags + id}}"), LEVEL_6},
    };
    for (size_t i = 0; i < COUNT(table); i++) {
        struct machine *machine = open_text(table[i].source, table[i].source);
        assert_int_equal(machine_level(machine_compiled(machine)), table[i].level);
        machine_close(machine);
    }
}

/* Creates an order whose `result` is the expression. The command brings the integers `a` and `b`,
 * and the same numbers for the name `x` in `goods` and `prices`, if they are valid there. */
static enum machine_flaw
compute(const char *expression, int64_t a, int64_t b, int64_t *result_out)
{
    char source[512];
    (void)snprintf(source, sizeof source,
                   HEAD
                   "attributes: {a: {type: integer}, b: {type: integer}, goods: {type: counts}, "
                   "prices: {type: amounts}, result: {type: integer}}\n" STATES(
                       "{}") "  create: {set: {result: %s}}\n",
                   expression);
    struct machine *machine = open_text(expression, source);
    struct buf list = {0}, value = {0}, out = {0};
    struct attributes_builder builder = attributes_build(&list);
    const char *const names[] = {"a", "b", "goods", "prices"};
    for (size_t i = 0; i < (a > 0 && b > 0 ? 4 : 2); i++) {
        buf_clear(&value);
        if (i >= 2) {
            wire_put_map(&value, 1);
            wire_put_key(&value, "x");
        }
        wire_put_integer(&value, i % 2 == 0 ? a : b);
        attributes_append(&builder, bytes_text(names[i]), i >= 2 ? VALUE_MAP : VALUE_INTEGER,
                          buf_bytes(&value));
    }
    struct arena arena = {0};
    const struct machine_command command = {.brought = attributes_built(&builder), .arena = &arena};
    struct machine_step step;
    struct machine_refusal refusal = {.flaw = FLAW_NONE};
    struct attribute result;
    if (machine_create(machine, &command, &out, &step, &refusal) == QO_OK) {
        assert_true(attributes_find(step.held, bytes_text("result"), &result));
        *result_out = value_integer(result.value);
    } else {
        assert_int_equal(refusal.why, MACHINE_MAX);
    }
    buf_free(&list);
    buf_free(&value);
    buf_free(&out);
    arena_free(&arena);
    machine_close(machine);
    return refusal.flaw;
}

/* The cost decides where an entry is cut, so it must be that of 0.9.0. */
static void
a_refused_difference_costs_all_its_names(void **state)
{
    (void)state;
    const char *source =
        HEAD "attributes: {a: {type: counts}, b: {type: counts}, c: {type: counts}}\n" STATES(
            "{}") "  create: {set: {c: a - b}}\n";
    struct machine *machine = open_text(source, source);
    uint64_t spent[2];
    for (int i = 0; i < 2; i++) {
        struct buf list = {0}, out = {0};
        struct attributes_builder builder = attributes_build(&list);
        attributes_append(&builder, bytes_text("a"), VALUE_MAP, bytes_text("\x82\xa1x\1\xa1y\1"));
        attributes_append(&builder, bytes_text("b"), VALUE_MAP,
                          bytes_text(i == 0 ? "\x81\xa1x\2" : "\x81\xa1y\2"));
        struct arena arena = {0};
        struct machine_budget budget = {.limit = UINT64_MAX};
        const struct machine_command command = {
            .brought = attributes_built(&builder), .arena = &arena, .budget = &budget};
        struct machine_step step;
        struct machine_refusal refusal;
        assert_int_equal(machine_create(machine, &command, &out, &step, &refusal),
                         QO_INVALID_ATTRIBUTE);
        spent[i] = budget.spent;
        buf_free(&list);
        buf_free(&out);
        arena_free(&arena);
    }
    assert_int_equal(spent[0], spent[1]);
    machine_close(machine);
}

static void
refuses_results_that_are_out_of_range(void **state)
{
    static const struct {
        const char *expression;
        int64_t a, b, result;
        enum machine_flaw flaw;
    } cases[] = {
        {"sum(goods * prices)", 2, QO_COUNT_MAX / 2, QO_COUNT_MAX, FLAW_NONE},
        {"sum(goods * prices)", 3, QO_COUNT_MAX / 3 + 1, 0, FLAW_COUNT}, /* 2^53 + 1 */
        {"sum(goods * prices)", INT64_C(1) << 32, INT64_C(1) << 32, 0, FLAW_COUNT},
        {"sum(goods + goods)", QO_COUNT_MAX, 1, 0, FLAW_COUNT},
        {"a / b", INT64_MIN + 1, -1, INT64_MAX, FLAW_NONE},
        {"a / b", INT64_MIN, 1, INT64_MIN, FLAW_NONE},
        {"a / b", INT64_MIN, -1, 0, FLAW_OVERFLOW},
        {"a / b", 1, 0, 0, FLAW_DIVISION_BY_ZERO},
        {"a * b", INT64_MIN, -1, 0, FLAW_OVERFLOW},
        {"a - b", INT64_MAX, -1, 0, FLAW_OVERFLOW},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        int64_t result = 0;
        assert_int_equal(compute(cases[i].expression, cases[i].a, cases[i].b, &result),
                         cases[i].flaw);
        assert_int_equal(result, cases[i].result);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rejects_wrong_expressions),
        cmocka_unit_test(rejects_wrong_declarations),
        cmocka_unit_test(rejects_wrong_timeouts),
        cmocka_unit_test(warns_of_empty_counts_and_personal_copies),
        cmocka_unit_test(each_word_needs_its_level),
        cmocka_unit_test(a_refused_difference_costs_all_its_names),
        cmocka_unit_test(refuses_results_that_are_out_of_range),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
