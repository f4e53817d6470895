/* See term.h. Thread: any. */
#include "term.h"

#include "common/moment.h"
#include "common/source.h"
#include "quantity.h"

enum lexeme_kind {
    LEXEME_END,
    LEXEME_WORD, /* An unquoted name, a keyword or a number. */
    LEXEME_NAME, /* A name in backquotes. */
    LEXEME_TEXT, /* A string in double quotes. */
    LEXEME_SIGN,
};

struct parser {
    struct draft *draft;
    const struct node *node;
    size_t at, next; /* Offsets of the current lexeme and of its end. */
    enum lexeme_kind kind;
    struct bytes lexeme;
    uint32_t depth; /* The nesting depth of brackets and `not`. */
};

/* Returns the position in the source of the byte at offset `at` of the expression. Escapes and line
 * breaks in the YAML shift the offsets. If one of them comes before this byte, the function returns
 * the start of the expression instead. */
static struct node
lexeme_place(const struct parser *parser, size_t at)
{
    struct bytes source = parser->draft->source, text = parser->node->text;
    size_t start = parser->node->at + (parser->node->plain ? 0 : 1);
    bool same = start <= source.size && at <= source.size - start &&
                bytes_equal(bytes_make(source.data + start, at), bytes_make(text.data, at));
    return (struct node){.at = same ? start + at : parser->node->at};
}

/* Adds an error about the current lexeme. */
#define LEXEME_ERROR(parser, ...)                                                                  \
    do {                                                                                           \
        struct node place = lexeme_place((parser), (parser)->at);                                  \
        (void)DRAFT_ERROR((parser)->draft, &place, __VA_ARGS__);                                   \
    } while (0)

/* -- Lexemes --------------------------------------------------------------------------------- */

static bool
is_name_character(uint8_t c)
{
    return definition_name_valid(bytes_make(&c, 1));
}

/* Reads a string or a name up to its closing quote. Returns false if this quote is missing. */
static bool
read_quoted(struct parser *parser, uint8_t quote)
{
    struct bytes text = parser->node->text;
    size_t start = parser->at + 1, end = start;
    while (end < text.size && text.data[end] != quote) {
        end++;
    }
    if (end == text.size) {
        LEXEME_ERROR(parser, "unterminated quote: close it");
        return false;
    }
    parser->kind = quote == '"' ? LEXEME_TEXT : LEXEME_NAME;
    parser->lexeme = bytes_make(text.data + start, end - start);
    parser->next = end + 1;
    return true;
}

/* The operators and brackets of expressions. Symbols with `instead` come from other languages and
 * are invalid: the error message suggests `instead`. Longer symbols come first, such as `<=` before
 * `<`. */
static const struct {
    const char *sign, *instead;
} signs[] = {{"!=", NULL},   {"<=", NULL},
             {">=", NULL},   {"==", "`=`"},
             {"<>", "`!=`"}, {"=", NULL},
             {"<", NULL},    {">", NULL},
             {"+", NULL},    {"(", NULL},
             {")", NULL},    {"&&", "`and`"},
             {"||", "`or`"}, {"!", "`not`"},
             {"~", "`nil`"}, {"'", "double quotes"},
             {"*", NULL},    {"/", NULL},
             {",", NULL},    {"[", NULL},
             {"]", NULL},    {"%", "`a - a / b * b` for the remainder"}};

/* Adds an error about a character that no expression can contain. */
static void
report_unexpected_character(struct parser *parser, struct bytes rest)
{
    struct source_odd odd;
    if (source_find_odd(rest, 0, 1, &odd)) {
        odd.at = lexeme_place(parser, parser->at).at;
        (void)findings_odd_character(parser->draft->source, &odd, parser->draft->findings);
        return;
    }
    size_t size = 1;
    while (size < rest.size && rest.data[size] != ' ') {
        size++;
    }
    LEXEME_ERROR(parser,
                 "unexpected `%s`: an expression has names, numbers, strings in double quotes, and "
                 "+ - * / = != < <= > >= in and or not ( )",
                 QUOTE(bytes_make(rest.data, size)));
}

static bool
read_sign(struct parser *parser)
{
    struct bytes text = parser->node->text;
    struct bytes rest = bytes_make(text.data + parser->at, text.size - parser->at);
    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++) {
        size_t size = strlen(signs[i].sign);
        if (rest.size < size || memcmp(rest.data, signs[i].sign, size) != 0) {
            continue;
        }
        if (signs[i].instead != NULL) {
            LEXEME_ERROR(parser, "unexpected `%s`: write %s", signs[i].sign, signs[i].instead);
            return false;
        }
        parser->kind = LEXEME_SIGN;
        parser->lexeme = bytes_make(rest.data, size);
        parser->next = parser->at + size;
        return true;
    }
    report_unexpected_character(parser, rest);
    return false;
}

static size_t
skip_spaces(struct bytes text, size_t at)
{
    while (at < text.size &&
           (text.data[at] == ' ' || text.data[at] == '\n' || text.data[at] == '\t')) {
        at++;
    }
    return at;
}

/* Reads the next lexeme. Returns false if it is invalid. */
static bool
next_lexeme(struct parser *parser)
{
    struct bytes text = parser->node->text;
    parser->at = skip_spaces(text, parser->next);
    parser->next = parser->at;
    parser->kind = LEXEME_END;
    parser->lexeme = bytes_make(text.data + parser->at, 0);
    if (parser->at == text.size) {
        return true;
    }
    uint8_t first = text.data[parser->at];
    if (first == '"' || first == '`') {
        return read_quoted(parser, first);
    }
    if (!is_name_character(first)) {
        return read_sign(parser);
    }
    while (parser->next < text.size && is_name_character(text.data[parser->next])) {
        parser->next++;
    }
    parser->lexeme = bytes_make(text.data + parser->at, parser->next - parser->at);
    parser->kind = bytes_equal(parser->lexeme, bytes_text("-")) ? LEXEME_SIGN : LEXEME_WORD;
    return true;
}

/* Whether the current lexeme is this keyword or operator, without quotes. */
static bool
is_at(const struct parser *parser, const char *word)
{
    return (parser->kind == LEXEME_WORD || parser->kind == LEXEME_SIGN) &&
           bytes_equal(parser->lexeme, bytes_text(word));
}

/* -- Operands -------------------------------------------------------------------------------- */

static struct term *
make_term(struct parser *parser, enum expression_operation operation)
{
    struct term *term = arena_zalloc(parser->draft->arena, sizeof *term);
    term->operation = operation;
    term->text = parser->lexeme;
    term->place = lexeme_place(parser, parser->at);
    return term;
}

/* Reads a keyword, a number, a duration or a name. Returns NULL after an error. */
static struct term *
read_word(struct parser *parser)
{
    static const struct {
        const char *word;
        enum expression_operation operation;
    } keywords[] = {{"nil", EXPRESSION_NIL},   {"false", EXPRESSION_FALSE},
                    {"true", EXPRESSION_TRUE}, {"now", EXPRESSION_NOW},
                    {"id", EXPRESSION_ID},     {"actor", EXPRESSION_ACTOR}};
    for (size_t i = 0; i < sizeof keywords / sizeof keywords[0]; i++) {
        if (is_at(parser, keywords[i].word)) {
            return make_term(parser, keywords[i].operation);
        }
    }
    struct term *term = make_term(parser, EXPRESSION_ATTRIBUTE);
    if (quantity_looks_like_number(parser->lexeme)) {
        if (quantity_integer(parser->lexeme, &term->integer)) {
            term->operation = EXPRESSION_INTEGER;
        } else if (quantity_number(parser->lexeme, &term->number)) {
            term->operation = EXPRESSION_NUMBER;
        } else {
            LEXEME_ERROR(parser,
                         "invalid number `%s`: use no leading zeros, at most 64 bits, and with a "
                         "decimal point at most 15 digits",
                         QUOTE(parser->lexeme));
            return NULL;
        }
    } else if (quantity_duration(parser->lexeme, &term->integer)) {
        term->operation = EXPRESSION_INTEGER;
    }
    return term;
}

static const struct term *read_expression(struct parser *parser);

static const struct term *
read_brackets(struct parser *parser)
{
    struct node open = lexeme_place(parser, parser->at);
    const struct term *inner = next_lexeme(parser) ? read_expression(parser) : NULL;
    if (inner == NULL) {
        return NULL;
    }
    if (is_at(parser, ",")) {
        LEXEME_ERROR(parser, "unexpected `,`: write a list in square brackets, as in `country in "
                             "[DE, AT]`");
        return NULL;
    }
    if (!is_at(parser, ")")) {
        (void)DRAFT_ERROR(parser->draft, &open, "unmatched bracket: close it");
        return NULL;
    }
    return next_lexeme(parser) ? inner : NULL;
}

/* Whether the current lexeme is a word that is followed by an opening bracket. */
static bool
is_at_call(const struct parser *parser)
{
    struct bytes text = parser->node->text;
    size_t at = skip_spaces(text, parser->next);
    return parser->kind == LEXEME_WORD && at < text.size && text.data[at] == '(' &&
           !is_at(parser, "and") && !is_at(parser, "or") && !is_at(parser, "not") &&
           !quantity_looks_like_number(parser->lexeme);
}

/* Reads the comma or the closing bracket that must follow an argument of `call`. */
static bool
read_after_argument(struct parser *parser, const struct term *call, const char *sign,
                    const char *example)
{
    static const char *const counts[] = {"one value", "two values", "three values"};
    if (is_at(parser, sign)) {
        return next_lexeme(parser);
    }
    if (parser->kind == LEXEME_END) {
        LEXEME_ERROR(parser, "`%s` is incomplete: write it like `%s`", QUOTE(call->text), example);
    } else {
        LEXEME_ERROR(parser, "unexpected `%s`: `%s` takes %s, as in `%s`", QUOTE(parser->lexeme),
                     QUOTE(call->text), counts[expression_operands(call->operation) - 1], example);
    }
    return false;
}

/* Reads an argument of at_time(), which may be a time of day such as `20:00`. */
static const struct term *
read_time_of_day(struct parser *parser)
{
    const struct bytes word = parser->lexeme;
    struct scan scan = {(const char *)word.data, (const char *)word.data + word.size};
    int64_t hours = 0, minutes = 0;
    if (parser->kind != LEXEME_WORD || !scan_number(&scan, 1, 2, &hours) ||
        !scan_character(&scan, ':')) {
        return read_expression(parser);
    }
    if (!scan_number(&scan, 2, 2, &minutes) || scan.at < scan.end || hours > 23 || minutes > 59) {
        LEXEME_ERROR(parser, "invalid time of day `%s`: write one from 00:00 to 23:59",
                     QUOTE(word));
        return NULL;
    }
    struct term *term = make_term(parser, EXPRESSION_INTEGER);
    term->integer = (hours * 60 + minutes) * 60 * 1000 * 1000;
    term->is_time_of_day = true;
    return next_lexeme(parser) ? term : NULL;
}

/* Reads the arguments of `call`, and the closing bracket. */
static bool
read_arguments(struct parser *parser, struct term *call, const char *example)
{
    call->left = read_expression(parser);
    bool valid = call->left != NULL;
    if (valid && expression_operands(call->operation) > 1) {
        valid = read_after_argument(parser, call, ",", example);
        call->right = !valid                                  ? NULL
                      : call->operation == EXPRESSION_AT_TIME ? read_time_of_day(parser)
                                                              : read_expression(parser);
        valid = call->right != NULL;
    }
    if (valid && call->operation == EXPRESSION_ADD_MONTHS && is_at(parser, ",")) {
        call->operation = EXPRESSION_ADD_LOCAL_MONTHS;
        example = "add_months(started_at, 1, city)";
    }
    if (valid && expression_has_calendar(call->operation)) {
        valid = read_after_argument(parser, call, ",", example);
        call->calendar = valid ? read_expression(parser) : NULL;
        valid = call->calendar != NULL;
    }
    return valid && read_after_argument(parser, call, ")", example);
}

static const struct term *
read_call(struct parser *parser)
{
    static const struct {
        const char *name, *example;
        enum expression_operation operation;
    } functions[] = {{"sum", "sum(goods)", EXPRESSION_SUM},
                     {"size", "size(payments)", EXPRESSION_SIZE},
                     {"min", "min(fee, 500)", EXPRESSION_MIN},
                     {"max", "max(fee, 0)", EXPRESSION_MAX},
                     {"add_months", "add_months(started_at, 1)", EXPRESSION_ADD_MONTHS},
                     {"add_days", "add_days(now, 7, city)", EXPRESSION_ADD_DAYS},
                     {"add_open_days", "add_open_days(now, 1, city)", EXPRESSION_ADD_OPEN_DAYS},
                     {"at_time", "at_time(now, 20:00, city)", EXPRESSION_AT_TIME}};
    size_t found = 0, count = sizeof functions / sizeof functions[0];
    while (found < count && !is_at(parser, functions[found].name)) {
        found++;
    }
    if (found == count) {
        LEXEME_ERROR(parser,
                     "unknown function `%s`: use sum, size, min, max, add_days, add_months, "
                     "add_open_days or at_time, or write an operator before the bracket",
                     QUOTE(parser->lexeme));
        return NULL;
    }
    struct term *call = make_term(parser, functions[found].operation);
    (void)next_lexeme(parser); /* The opening bracket. */
    return next_lexeme(parser) && read_arguments(parser, call, functions[found].example) ? call
                                                                                         : NULL;
}

/* Reads a name, a number, a string or a keyword. */
static struct term *
read_single(struct parser *parser)
{
    struct term *term = NULL;
    if (parser->kind == LEXEME_TEXT) {
        term = make_term(parser, EXPRESSION_TEXT);
    } else if (parser->kind == LEXEME_NAME) {
        term = make_term(parser, EXPRESSION_ATTRIBUTE);
    } else if (parser->kind == LEXEME_WORD && !is_at(parser, "and") && !is_at(parser, "or") &&
               !is_at(parser, "not")) {
        term = read_word(parser);
    } else if (parser->kind == LEXEME_END) {
        LEXEME_ERROR(parser, "this expression is incomplete: add a name, a number or a string");
    } else {
        LEXEME_ERROR(parser, "unexpected `%s`: %s", QUOTE(parser->lexeme),
                     is_at(parser, "not") ? "put brackets around `not` and its condition"
                     : is_at(parser, "[")
                         ? "square brackets can only follow `in`, as in `country in [DE, AT]`"
                         : "write a name, a number or a string before it");
    }
    return term != NULL && next_lexeme(parser) ? term : NULL;
}

static const struct term *
read_operand(struct parser *parser)
{
    return is_at(parser, "(")   ? read_brackets(parser)
           : is_at_call(parser) ? read_call(parser)
                                : read_single(parser);
}

/* Reads `[A, B]` after `in`. Returns false after an error. */
static bool
read_constants(struct parser *parser, struct term *test)
{
    struct node open = lexeme_place(parser, parser->at);
    struct term *last = test;
    test->operation = EXPRESSION_ONE_OF;
    do {
        struct term *constant = next_lexeme(parser) ? read_single(parser) : NULL;
        if (constant == NULL) {
            return false;
        }
        last->next = constant;
        last = constant;
    } while (is_at(parser, ","));
    if (parser->kind == LEXEME_END) {
        return DRAFT_ERROR(parser->draft, &open, "unmatched bracket: close it");
    }
    if (!is_at(parser, "]")) {
        LEXEME_ERROR(parser, "unexpected `%s`: write comma-separated constants, as in [DE, AT]",
                     QUOTE(parser->lexeme));
        return false;
    }
    return next_lexeme(parser);
}

/* -- Operations ------------------------------------------------------------------------------ */

/* Lowest precedence first. */
enum level {
    LEVEL_OR,
    LEVEL_AND,
    LEVEL_NOT,
    LEVEL_COMPARISON,
    LEVEL_SUM,
    LEVEL_PRODUCT,
    LEVEL_OPERAND
};

/* Returns the binary operation of this level at the current lexeme, or EXPRESSION_NIL. */
static enum expression_operation
operation_at(const struct parser *parser, enum level level)
{
    static const struct {
        const char *sign;
        enum level level;
        enum expression_operation operation;
    } operations[] = {{"or", LEVEL_OR, EXPRESSION_OR},
                      {"and", LEVEL_AND, EXPRESSION_AND},
                      {"=", LEVEL_COMPARISON, EXPRESSION_EQUAL},
                      {"!=", LEVEL_COMPARISON, EXPRESSION_UNEQUAL},
                      {"<", LEVEL_COMPARISON, EXPRESSION_LESS},
                      {"<=", LEVEL_COMPARISON, EXPRESSION_LESS_OR_EQUAL},
                      {">", LEVEL_COMPARISON, EXPRESSION_GREATER},
                      {">=", LEVEL_COMPARISON, EXPRESSION_GREATER_OR_EQUAL},
                      {"in", LEVEL_COMPARISON, EXPRESSION_IN},
                      {"*", LEVEL_PRODUCT, EXPRESSION_MULTIPLY},
                      {"/", LEVEL_PRODUCT, EXPRESSION_DIVIDE},
                      {"+", LEVEL_SUM, EXPRESSION_ADD},
                      {"-", LEVEL_SUM, EXPRESSION_SUBTRACT}};
    for (size_t i = 0; i < sizeof operations / sizeof operations[0]; i++) {
        if (operations[i].level == level && is_at(parser, operations[i].sign)) {
            return operations[i].operation;
        }
    }
    return EXPRESSION_NIL;
}

/* Counts one more level of nesting. Returns false if there are too many. */
static bool
enter_nested(struct parser *parser)
{
    if (++parser->depth < EXPRESSION_DEPTH_MAX) {
        return true;
    }
    LEXEME_ERROR(parser, "brackets and `not` are nested too deeply: simplify the expression");
    return false;
}

static const struct term *read_level(struct parser *parser, enum level level);

static const struct term *
read_not(struct parser *parser)
{
    if (!is_at(parser, "not")) {
        return read_level(parser, LEVEL_COMPARISON);
    }
    struct term *term = make_term(parser, EXPRESSION_NOT);
    if (!enter_nested(parser)) {
        return NULL;
    }
    term->left = next_lexeme(parser) ? read_not(parser) : NULL;
    parser->depth--;
    return term->left == NULL ? NULL : term;
}

/* Reads the operator at the current lexeme, and the operand after it. */
static bool
read_right(struct parser *parser, struct term *term, enum level level)
{
    if (!next_lexeme(parser)) {
        return false;
    }
    if (term->operation == EXPRESSION_IN && is_at(parser, "[")) {
        return read_constants(parser, term);
    }
    term->right = read_level(parser, level + 1);
    return term->right != NULL;
}

/* Reads operations of this level and of higher precedence. */
static const struct term *
read_level(struct parser *parser, enum level level)
{
    if (level == LEVEL_NOT) {
        return read_not(parser);
    }
    if (level == LEVEL_OPERAND) {
        return read_operand(parser);
    }
    const struct term *left = read_level(parser, level + 1);
    while (left != NULL && operation_at(parser, level) != EXPRESSION_NIL) {
        struct term *term = make_term(parser, operation_at(parser, level));
        term->left = left;
        left = read_right(parser, term, level) ? term : NULL;
        if (level == LEVEL_COMPARISON && left != NULL &&
            operation_at(parser, level) != EXPRESSION_NIL) {
            LEXEME_ERROR(parser, "comparisons do not chain: write `a < b and b < c`");
            return NULL;
        }
    }
    return left;
}

static const struct term *
read_expression(struct parser *parser)
{
    if (!enter_nested(parser)) {
        return NULL;
    }
    const struct term *term = read_level(parser, LEVEL_OR);
    parser->depth--;
    if (term != NULL && is_at(parser, "not")) {
        LEXEME_ERROR(parser, "unexpected `not`: write it before the condition, as in `not x in "
                             "list`, and `and` or `or` between conditions");
        return NULL;
    }
    return term;
}

const struct term *
term_read(struct draft *draft, const struct node *node)
{
    struct parser parser = {.draft = draft, .node = node};
    QO_PRE(node->kind == NODE_TEXT);
    if (node->text.size > EXPRESSION_TEXT_MAX) {
        (void)DRAFT_ERROR(draft, node, "this expression has %zu bytes: use at most %u",
                          node->text.size, (unsigned)EXPRESSION_TEXT_MAX);
        return NULL;
    }
    const struct term *term = next_lexeme(&parser) ? read_expression(&parser) : NULL;
    if (term == NULL) {
        return NULL;
    }
    QO_ASSERT(parser.depth == 0);
    if (parser.kind != LEXEME_END) {
        bool minus = parser.kind == LEXEME_WORD && parser.lexeme.data[0] == '-';
        LEXEME_ERROR(&parser, "unexpected `%s`: %s", QUOTE(parser.lexeme),
                     minus ? "write a space after the minus"
                     : parser.kind == LEXEME_SIGN && !is_at(&parser, "(") && !is_at(&parser, ")")
                         ? "remove it, or write `in [A, B]` to test for several values"
                         : "write `and`, `or` or an operator before it");
        return NULL;
    }
    return term;
}
