/*
 * Goal: valid expressions compile to the expected code, and invalid ones are errors at the right
 * place.
 *
 * Method: tables of expressions with their code, written as words; tables of invalid ones, with
 * `^` at the place of the error.
 */
#include "support/test.h"

#include "language/definition.h"
#include "language/expression.h"
#include "unit/machine/support.h"

#define HEAD                                                                                       \
    "machine: m\nversion: 1\ninitial: A\n"                                                         \
    "attributes:\n"                                                                                \
    "  items:  {type: counts, required: true}\n"                                                   \
    "  back:   {type: counts}\n"                                                                   \
    "  colour: {type: enum, values: [RED, GREEN, tries]}\n"                                        \
    "  shade:  {type: enum, values: [RED, BLUE]}\n"                                                \
    "  signal: {type: enum, values: [RED, GREEN]}\n"                                               \
    "  tries:  {type: integer}\n"                                                                  \
    "  weight: {type: number}\n"                                                                   \
    "  paid:   {type: boolean}\n"                                                                  \
    "  due_at: {type: timestamp}\n"                                                                \
    "  owner:  {type: string}\n"                                                                   \
    "  now:    {type: string}\n"                                                                   \
    "  list:   {type: list}\n"                                                                     \
    "  fixed:  {type: string, immutable: true}\n"                                                  \
    "states:\n  A: {}\n  B: {final: true}\nevents:\n"

/* -- Code as words --------------------------------------------------------------------------- */

static void put_word(struct buf *out, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void
put_word(struct buf *out, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf((char *)buf_reserve(out, 256), 256, format, arguments);
    va_end(arguments);
    assert_true(size > 0 && size < 256);
    out->size += (size_t)size;
}

/* Writes code as words in postfix notation, as in expression.h: `tries 5 <`. */
static void
put_code(struct buf *out, const struct definition *definition, struct bytes code)
{
    static const char *const words[] = {
        [EXPRESSION_NIL] = "nil",      [EXPRESSION_FALSE] = "false",
        [EXPRESSION_TRUE] = "true",    [EXPRESSION_NOW] = "NOW",
        [EXPRESSION_ID] = "ID",        [EXPRESSION_ACTOR] = "ACTOR",
        [EXPRESSION_ADD] = "+",        [EXPRESSION_SUBTRACT] = "-",
        [EXPRESSION_EQUAL] = "=",      [EXPRESSION_UNEQUAL] = "!=",
        [EXPRESSION_LESS] = "<",       [EXPRESSION_LESS_OR_EQUAL] = "<=",
        [EXPRESSION_GREATER] = ">",    [EXPRESSION_GREATER_OR_EQUAL] = ">=",
        [EXPRESSION_NOT] = "not",      [EXPRESSION_AND] = "and",
        [EXPRESSION_OR] = "or",        [EXPRESSION_ATTRIBUTE] = "",
        [EXPRESSION_THERE] = "there:", [EXPRESSION_MISSING] = "missing:"};
    struct cursor cursor = cursor_of(code);
    while (!cursor_done(&cursor) && !cursor.failed) {
        uint8_t operation = cursor_u8(&cursor);
        const char *blank = out->size == 0 ? "" : " ";
        if (operation == EXPRESSION_INTEGER) {
            put_word(out, "%s%lld", blank, (long long)cursor_le64(&cursor));
        } else if (operation == EXPRESSION_NUMBER) {
            uint64_t bits = cursor_le64(&cursor);
            double number;
            memcpy(&number, &bits, sizeof number);
            put_word(out, "%s%.17g#", blank, number);
        } else if (operation == EXPRESSION_TEXT) {
            struct bytes text = cursor_bytes16(&cursor);
            put_word(out, "%s\"%.*s\"", blank, BYTES_FORMAT(text));
        } else if (expression_names_attribute(operation)) {
            struct bytes name = definition->attributes[cursor_u8(&cursor)].name;
            put_word(out, "%s%s%.*s", blank, words[operation], BYTES_FORMAT(name));
        } else {
            put_word(out, "%s%s", blank, words[operation]);
        }
    }
    assert_false(cursor.failed);
    buf_put_u8(out, 0);
}

/* Compiles an event with the expression `text`, and compares its code. `word` is the key in front
 * of the expression: `when: `, or for example `set: {tries: `. */
static void
expect_code(const char *word, const char *text, const char *wanted)
{
    char source[8192];
    (void)snprintf(source, sizeof source, HEAD "  go: {from: A, to: B, %s%s%s}\n", word, text,
                   strchr(word, '{') != NULL ? "}" : "");
    struct machine *machine = open_text(text, source);
    struct definition definition = {0};
    struct buf words = {0};
    assert_true(definition_decode(machine_compiled(machine), &definition));
    const struct definition_rule *rule = &definition.rules[0];
    put_code(&words, &definition, rule->when.size > 0 ? rule->when : definition.sets[0].value);
    if (strcmp((const char *)words.data, wanted) != 0) {
        fail_msg("%s is %s, not %s", text, (const char *)words.data, wanted);
    }
    buf_free(&words);
    definition_free(&definition);
    machine_close(machine);
}

/* -- Valid expressions ----------------------------------------------------------------------- */

static void
compiles_conditions_by_precedence(void **state)
{
    static const char *const table[][2] = {
        {"tries < 5", "tries 5 <"},
        {"tries<5", "tries 5 <"},
        {"tries = 1 or tries = 2 and paid", "tries 1 = tries 2 = paid and or"},
        {"(tries = 1 or tries = 2) and paid", "tries 1 = tries 2 = or paid and"},
        {"not paid and tries != 1", "paid not tries 1 != and"},
        {"not tries = 1", "tries 1 = not"},
        {"not not paid", "paid not not"},
        {"not (paid or tries >= 3)", "paid tries 3 >= or not"},
        {"tries + 1 - 2 <= 3 - tries", "tries 1 + 2 - 3 tries - <="},
        {"tries - (1 - 2) > -3", "tries 1 2 - - -3 >"},
        {"paid = false", "paid false ="},
        {"true", "true"},
        {"paid", "paid"},
        {"tries = 1 and tries = 2 and tries = 3", "tries 1 = tries 2 = and tries 3 = and"},
        {"'(((tries))) = 0'", "tries 0 ="},
        {"\"tries\\t=\\n0\"", "tries 0 ="},
    };
    (void)state;
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        expect_code("when: ", table[i][0], table[i][1]);
    }
}

static void
compiles_operands(void **state)
{
    static const char *const table[][2] = {
        {"actor = owner", "ACTOR owner ="},
        {"actor != \"timer\"", "ACTOR \"timer\" !="},
        {"owner = id", "owner ID ="},
        {"owner = \"\"", "owner \"\" ="},
        {"due_at < now + 30m", "due_at NOW 1800000000 + <"},
        {"due_at - now > 2d", "due_at NOW - 172800000000 >"},
        {"tries = 9223372036854775807", "tries 9223372036854775807 ="},
        {"tries = -9223372036854775808", "tries -9223372036854775808 ="},
        {"weight > 1.5", "weight 1.5# >"},
        {"weight > 0.1", "weight 0.10000000000000001# >"},
        {"weight = -0.0", "weight 0# ="},
        {"weight = tries", "weight tries ="},
        {"owner = nil", "missing:owner"},
        {"nil != owner", "there:owner"},
        {"items = nil or list != nil", "missing:items there:list or"},
        {"actor != nil", "ACTOR ACTOR ="},
        {"actor = nil", "ACTOR ACTOR = not"},
        {"back = items - back", "back items back - ="},
        /* Backquotes mark the name of an attribute, which may also be a keyword. */
        {"'`now` = \"x\"'", "now \"x\" ="},
        {"'`tries` = 1'", "tries 1 ="},
    };
    (void)state;
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        expect_code("when: ", table[i][0], table[i][1]);
    }
}

static void
values_of_enums_need_no_quotes(void **state)
{
    static const char *const table[][2] = {
        {"colour = RED", "colour \"RED\" ="},
        {"RED != colour", "\"RED\" colour !="},
        {"colour = \"RED\"", "colour \"RED\" ="},
        {"colour = tries", "colour \"tries\" ="}, /* The enum's value, not the attribute. */
        {"colour = shade", "colour shade ="},
        {"colour = owner", "colour owner ="},
        {"owner = \"RED\"", "owner \"RED\" ="},
    };
    (void)state;
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        expect_code("when: ", table[i][0], table[i][1]);
    }
    expect_code("set: {colour: ", "GREEN", "\"GREEN\"");
    expect_code("set: {colour: ", "nil", "nil");
}

static void
compiles_values_for_their_attribute(void **state)
{
    (void)state;
    expect_code("set: {tries: ", "tries + 1", "tries 1 +");
    expect_code("set: {tries: ", "0", "0");
    expect_code("set: {weight: ", "2", "2#");
    expect_code("set: {weight: ", "weight", "weight");
    expect_code("set: {due_at: ", "now + 10m", "NOW 600000000 +");
    expect_code("set: {paid: ", "tries > 3", "tries 3 >");
    expect_code("set: {owner: ", "actor", "ACTOR");
    expect_code("set: {owner: ", "colour", "colour");
    expect_code("set: {colour: ", "signal", "signal");
    expect_code("set: {owner: ", "'\"not yet\"'", "\"not yet\"");
    expect_code("set: {back: ", "items - back", "items back -");
    expect_code("set: {list: ", "nil", "nil");
}

/* -- Invalid expressions --------------------------------------------------------------------- */

#define WHEN(text) HEAD "  go: {from: A, to: B, when: " text "}\n"
#define SET(text) HEAD "  go: {from: A, to: B, set: {" text "}}\n"

static void
rejects_invalid_syntax(void **state)
{
    static const struct refusal table[] = {
        {"nothing", HEAD "  go: {from: A, to: B, ^when: }\n", "`when` needs an expression"},
        {"a list", WHEN("^[paid]"), "`when` needs an expression"},
        {"no operand", WHEN("tries <^"), "this expression is incomplete"},
        {"no operand between", WHEN("tries < ^and paid"), "unexpected `and`"},
        {"no operator", WHEN("tries ^5"), "unexpected `5`"},
        {"a minus at a number", WHEN("tries ^-1 = 2"), "write a space after the minus"},
        {"a minus in a name", WHEN("^tries-1 = 2"),
         "write spaces around a minus between two names"},
        {"an open bracket", WHEN("paid and ^(tries = 1"), "unmatched bracket"},
        {"a bracket too many", WHEN("tries = 1^)"), "unexpected `)`"},
        {"an open string", WHEN("owner = ^\"x"), "unterminated quote"},
        {"chained comparisons", WHEN("0 < tries ^< 5"), "write `a < b and b < c`"},
        {"`not` in a comparison", WHEN("paid = ^not paid"), "put brackets around `not`"},
        {"two signs of equality", WHEN("tries ^== 1"), "unexpected `==`: write `=`"},
        {"another inequality", WHEN("tries ^<> 1"), "unexpected `<>`: write `!=`"},
        {"signs for words", WHEN("'paid ^&& paid'"), "write `and`"},
        {"more signs for words", WHEN("'paid ^|| paid'"), "write `or`"},
        {"a sign for not", WHEN("'^!paid'"), "write `not`"},
        {"a string in single quotes", WHEN("owner = ^'x'"), "write double quotes"},
        {"a remainder", WHEN("tries ^% 2 = 0"), "unexpected `%`"},
        {"a curly quote", WHEN("owner = ^“x”"), "a curly quote"},
        {"a leading zero", WHEN("tries = ^007"), "use no leading zeros"},
        {"a number too large", WHEN("tries = ^9223372036854775808"), "at most 64 bits"},
        {"a number too long", WHEN("weight = ^0.1234567890123456"), "at most 15 digits"},
        {"null", WHEN("owner = ^null"), "write `nil`"},
        {"a string that begins an expression", WHEN("\"x\" ^= owner"),
         "put single quotes around an expression"},
        {"a tag instead of `not`", WHEN("!paid^"), "write `not` in place of `!`"},
    };
    (void)state;
    EXPECT_TABLE(table);
}

static void
rejects_wrong_types(void **state)
{
    static const struct refusal table[] = {
        {"no condition", WHEN("^tries"), "must be true or false, but this is a whole number"},
        {"nil as a condition", WHEN("^nil"), "this is nil"},
        {"`and` of a number", WHEN("paid and ^tries"), "`and` needs conditions"},
        {"`not` of a string", WHEN("not ^owner"), "`not` needs conditions"},
        {"a string and a number", WHEN("owner ^= 5"),
         "`=` cannot combine a string and a whole number"},
        {"the order of strings", WHEN("owner ^< actor"), "`<` compares numbers and times"},
        {"the order of counts", WHEN("back ^< items"), "use `<=` or `>=`"},
        {"lists", WHEN("list ^= list"), "can only be compared with nil"},
        {"a sum of numbers", WHEN("weight ^+ 1 > 2"), "decimal numbers cannot be added"},
        {"a sum of strings", WHEN("owner ^+ actor = id"),
         "`+` cannot combine a string and a string"},
        {"nil in a sum", WHEN("tries ^+ nil = 1"), "and nil"},
        {"nil compared with a keyword", WHEN("^now = nil"), "only attributes and `actor`"},
        {"no attribute", WHEN("^trie = 1"), "did you mean `tries`?"},
        {"a string without quotes", WHEN("owner = ^maria"), "or write \"maria\" for a string"},
        {"no value of the enum", WHEN("colour = ^GREN"), "did you mean `GREEN`?"},
        {"no value of the enum, in quotes", WHEN("colour != ^\"x\""),
         "`x` is not a value of `colour`"},
        {"a value of no enum", WHEN("owner = ^RED"), "or write \"RED\" for a string"},
        {"set to another type", SET("tries: ^actor"), "`tries` cannot be set to a string"},
        {"a number to a sum", SET("weight: tries ^+ 1"), "cannot be set to a whole number"},
        {"an enum to any text", SET("colour: ^owner"), "a string that is not a value of `colour`"},
        {"an enum to another's values", SET("colour: ^shade"),
         "a string that is not a value of `colour`"},
        {"an enum to more values", SET("signal: ^colour"), "that is not a value of `signal`"},
        {"a string in quotes of YAML", SET("owner: \"^maria\""),
         "or write '\"maria\"' for a string"},
        {"a required attribute removed", SET("items: ^nil"),
         "`items` cannot be removed: it is required"},
        {"an immutable attribute removed", SET("fixed: ^nil"),
         "`fixed` cannot be removed: it is immutable"},
        {"set to nothing", SET("^owner: "), "`owner` needs an expression"},
    };
    (void)state;
    EXPECT_TABLE(table);
}

static void
limits_size_and_depth(void **state)
{
    char text[EXPRESSION_TEXT_MAX + 2], source[8192];
    (void)state;
    memset(text, ' ', sizeof text);
    memcpy(text, "paid", 4);
    text[EXPRESSION_TEXT_MAX] = '\0';
    memcpy(text + EXPRESSION_TEXT_MAX - 8, " or paid", 8);
    expect_code("when: ", text, "paid paid or");
    text[EXPRESSION_TEXT_MAX] = 'x';
    text[EXPRESSION_TEXT_MAX + 1] = '\0';
    (void)snprintf(source, sizeof source, WHEN("%s"), text);
    expect_refused("too long", bytes_text(source), 22, 30,
                   "this expression has 1025 bytes: use at most 1024");

    char deep[2 * EXPRESSION_DEPTH_MAX + 5];
    for (size_t brackets = EXPRESSION_DEPTH_MAX - 2; brackets < EXPRESSION_DEPTH_MAX; brackets++) {
        memset(deep, '(', brackets);
        memcpy(deep + brackets, "paid", 4);
        memset(deep + brackets + 4, ')', brackets);
        deep[2 * brackets + 4] = '\0';
        if (brackets == EXPRESSION_DEPTH_MAX - 2) {
            expect_code("when: ", deep, "paid");
        } else {
            (void)snprintf(source, sizeof source, WHEN("%s"), deep);
            expect_refused("too deep", bytes_text(source), 22, 30 + (uint32_t)brackets,
                           "nested too deeply");
        }
    }
    /* The brackets are nested only moderately, but each level leaves two values on the stack. */
    enum { LEVELS = 40 };
    struct buf nested = {0};
    for (int i = 0; i < LEVELS; i++) {
        put_word(&nested, "paid or paid and (");
    }
    put_word(&nested, "paid");
    for (int i = 0; i < LEVELS; i++) {
        put_word(&nested, ")");
    }
    (void)snprintf(source, sizeof source, WHEN("%.*s"), BYTES_FORMAT(buf_bytes(&nested)));
    expect_refused("too many values", bytes_text(source), 22, 35, "nested too deeply");
    buf_free(&nested);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(compiles_conditions_by_precedence),
        cmocka_unit_test(compiles_operands),
        cmocka_unit_test(values_of_enums_need_no_quotes),
        cmocka_unit_test(compiles_values_for_their_attribute),
        cmocka_unit_test(rejects_invalid_syntax),
        cmocka_unit_test(rejects_wrong_types),
        cmocka_unit_test(limits_size_and_depth),
    };
    return cmocka_run_group_tests_name("machine/expression", tests, NULL, NULL);
}
