/* See formula.h. Thread: any. */
#include "formula.h"

#include <stdio.h>

#include "code.h"
#include "common/nearest.h"
#include "read.h"
#include "term.h"
#include "time_calls.h"

struct writer {
    struct draft *draft;
    const struct term *whole;
    struct buf code;
    bool failed; /* The draft has an error about the expression. */
};

#define TERM_ERROR(writer, term, ...)                                                              \
    ((writer)->failed = true, DRAFT_ERROR((writer)->draft, &(term)->place, __VA_ARGS__))

static const char *
type_name(enum code_type type)
{
    static const char *const names[] = {[CODE_WRONG] = "an unknown type",
                                        [CODE_NIL] = "nil",
                                        [CODE_BOOLEAN] = "true or false",
                                        [CODE_INTEGER] = "a whole number or a time",
                                        [CODE_NUMBER] = "a number",
                                        [CODE_TEXT] = "a string",
                                        [CODE_COUNTS] = "counts",
                                        [CODE_LIST] = "a list",
                                        [CODE_MAP] = "a map",
                                        [CODE_AMOUNTS] = "amounts"};
    return names[type];
}

/* -- Names ----------------------------------------------------------------------------------- */

/* Returns the attribute that the term names, or -1. */
static int32_t
attribute_of_term(const struct draft *draft, const struct term *term)
{
    return term->operation != EXPRESSION_ATTRIBUTE ? -1
                                                   : draft_find(&draft->attributes, term->text);
}

/* Returns the attribute that the term names if its type is enum, otherwise NULL. In a comparison
 * with such an attribute, a name on the other side may be a value of the enum. */
static const struct definition_attribute *
enum_of_term(const struct draft *draft, const struct term *term)
{
    int32_t found = attribute_of_term(draft, term);
    const struct definition_attribute *attribute =
        found < 0 ? NULL : &draft->definition.attributes[found];
    return attribute != NULL && attribute->type == MACHINE_ENUM ? attribute : NULL;
}

/* Reports whether `term` means a value of an enum, like `express` in `shipping = express`. `values`
 * is the enum attribute with which the term is compared or to which it is assigned. If `values` is
 * NULL, the result is false. Otherwise a quoted string always means a value, and so does an
 * unquoted name that no attribute has. The name of an attribute means a value only if the enum has
 * a value of that name, and the attribute is neither a string nor an enum. */
static bool
means_enum_value(const struct draft *draft, const struct term *term,
                 const struct definition_attribute *values)
{
    int32_t attribute = attribute_of_term(draft, term);
    return values != NULL &&
           (term->operation == EXPRESSION_TEXT ||
            (term->operation == EXPRESSION_ATTRIBUTE &&
             (attribute < 0 ||
              (code_type_of(draft->definition.attributes[attribute].type) != CODE_TEXT &&
               definition_has_value(&draft->definition, values, term->text)))));
}

static void
report_unknown_value(struct writer *writer, const struct term *term,
                     const struct definition_attribute *values)
{
    const struct definition *definition = &writer->draft->definition;
    struct nearest nearest = {.typed = term->text};
    writer->failed = true;
    if (findings_omits_error(writer->draft->findings, term->place.at)) {
        return;
    }
    for (uint32_t i = 0; i < values->values_count; i++) {
        nearest_try(&nearest, definition->texts[values->values + i]);
    }
    if (nearest.name.data != NULL) {
        (void)TERM_ERROR(writer, term, "`%s` is not a value of `%s`: did you mean `%s`?",
                         QUOTE(term->text), QUOTE(values->name), QUOTE(nearest.name));
    } else {
        (void)TERM_ERROR(writer, term, "`%s` is not a value of `%s`: add it to its `values`",
                         QUOTE(term->text), QUOTE(values->name));
    }
}

/* Adds an error about a name that is not an attribute. It may be a keyword of another language, or
 * a string without quotes. */
static void
report_unknown_name(struct writer *writer, const struct term *term)
{
    static const char *const words[][2] = {
        {"null", "nil"}, {"none", "nil"}, {"yes", "true"}, {"no", "false"}};
    struct draft *draft = writer->draft;
    struct quoted name = findings_quote(term->text);
    struct nearest nearest = {.typed = term->text};
    writer->failed = true;
    if (findings_omits_error(draft->findings, term->place.at)) {
        return;
    }
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (bytes_equal(term->text, bytes_text(words[i][0]))) {
            (void)TERM_ERROR(writer, term, "unknown attribute `%s`: write `%s`", name.text,
                             words[i][1]);
            return;
        }
    }
    for (uint16_t i = 0; i < draft->attributes.count; i++) {
        nearest_try(&nearest, draft->attributes.sorted[i].name);
    }
    if (memchr(term->text.data, '-', term->text.size) != NULL) {
        (void)TERM_ERROR(writer, term,
                         "unknown attribute `%s`: write spaces around a minus between two names",
                         name.text);
    } else if (nearest.name.data != NULL) {
        (void)read_report_undeclared(draft, &draft->attributes, &term->place, term->text);
    } else {
        /* If the whole expression is a string, it needs two pairs of quotes, because YAML removes
         * the outer pair. */
        bool alone = term == writer->whole;
        (void)TERM_ERROR(
            writer, term,
            "unknown attribute `%s`: declare it under `attributes`, or write %s%s%s for "
            "a string",
            name.text, alone ? "'\"" : "\"", name.text, alone ? "\"'" : "\"");
    }
}

/* -- Code ------------------------------------------------------------------------------------ */

static enum code_type write_term(struct writer *writer, const struct term *term,
                                 const struct definition_attribute *values);

/* Writes a name or a string. `values` is the enum attribute with which it is compared or to which
 * it is assigned, or NULL. */
static enum code_type
write_name(struct writer *writer, const struct term *term,
           const struct definition_attribute *values)
{
    int32_t attribute = attribute_of_term(writer->draft, term);
    if (means_enum_value(writer->draft, term, values)) {
        if (!definition_has_value(&writer->draft->definition, values, term->text)) {
            report_unknown_value(writer, term, values);
        }
    } else if (term->operation == EXPRESSION_ATTRIBUTE) {
        if (attribute < 0) {
            report_unknown_name(writer, term);
            return CODE_WRONG;
        }
        buf_put_u8(&writer->code, EXPRESSION_ATTRIBUTE);
        buf_put_u8(&writer->code, (uint8_t)attribute);
        enum code_type type = code_type_of(writer->draft->definition.attributes[attribute].type);
        /* CODE_WRONG means that the attribute's declaration has an error. */
        writer->failed = writer->failed || type == CODE_WRONG;
        return type;
    }
    buf_put_u8(&writer->code, EXPRESSION_TEXT);
    buf_put_bytes16(&writer->code, term->text);
    return CODE_TEXT;
}

static void
note_nil_test(struct draft *draft, const struct term *tested, uint16_t attribute, bool missing)
{
    struct draft_nil_test *test = arena_zalloc(draft->arena, sizeof *test);
    *test = (struct draft_nil_test){draft->nil_tests, tested->place, attribute, missing};
    draft->nil_tests = test;
}

/* Writes the code for `x = nil`, `x != nil`, `nil = x` or `nil != x`. */
static enum code_type
write_presence(struct writer *writer, const struct term *term)
{
    const struct term *tested = term->left->operation == EXPRESSION_NIL ? term->right : term->left;
    int32_t attribute = attribute_of_term(writer->draft, tested);
    bool missing = term->operation == EXPRESSION_EQUAL;
    if (attribute >= 0) {
        note_nil_test(writer->draft, tested, (uint16_t)attribute, missing);
        buf_put_u8(&writer->code, missing ? EXPRESSION_MISSING : EXPRESSION_THERE);
        buf_put_u8(&writer->code, (uint8_t)attribute);
    } else if (tested->operation == EXPRESSION_ACTOR) {
        /* Compiles `actor != nil` as `actor = actor`, and `actor = nil` as its negation. This works
         * because any comparison with an absent value is false. */
        static const uint8_t code[] = {EXPRESSION_ACTOR, EXPRESSION_ACTOR, EXPRESSION_EQUAL,
                                       EXPRESSION_NOT};
        buf_append(&writer->code, code, missing ? sizeof code : sizeof code - 1);
    } else if (tested->operation == EXPRESSION_ATTRIBUTE) {
        report_unknown_name(writer, tested);
    } else {
        (void)TERM_ERROR(writer, tested, "only attributes and `actor` can be compared with nil");
    }
    return CODE_BOOLEAN;
}

/* Returns the types that a function, `in`, `*` or `/` accepts, or the remedy for a wrong operation
 * on counts, amounts or lists. Returns NULL for all other mistakes. */
static const char *
remedy_for_types(enum expression_operation operation, enum code_type left, enum code_type right)
{
    static const char *const accepted[] = {
        [EXPRESSION_MULTIPLY] = "multiply integers and amounts, or counts by amounts",
        [EXPRESSION_DIVIDE] = "divide an integer or amounts by an integer",
        [EXPRESSION_MIN] = "use two integers or two times",
        [EXPRESSION_MAX] = "use two integers or two times",
        [EXPRESSION_IN] = "test a string against a list, or write constants, as in [DE, AT]",
        [EXPRESSION_SUM] = "use counts or amounts",
        [EXPRESSION_SIZE] = "use a list, counts or amounts",
        [EXPRESSION_ADD_MONTHS] = "use a time and a whole number of months",
        [EXPRESSION_ADD_DAYS] = "use a time and a whole number of days",
        [EXPRESSION_ADD_LOCAL_MONTHS] = "use a time and a whole number of months",
        [EXPRESSION_AT_TIME] = "use a time and a time of day, such as 20:00",
        [EXPRESSION_ADD_OPEN_DAYS] = "use a time and a whole number of days"};
    bool is_sum = expression_category(operation) == CATEGORY_ADDITION;
    QO_PRE(operation < sizeof accepted / sizeof accepted[0]);
    switch (expression_category(operation)) {
    case CATEGORY_PRODUCT:
    case CATEGORY_EXTREME:
    case CATEGORY_TOTAL:
    case CATEGORY_MEMBERSHIP:
        return left == CODE_NUMBER || right == CODE_NUMBER
                   ? "use integers of a smaller unit, as in `cents * 19 / 100`"
                   : accepted[operation];
    case CATEGORY_CALENDAR:
        return accepted[operation];
    case CATEGORY_OPERAND:
    case CATEGORY_LOGIC:
        return NULL;
    case CATEGORY_ADDITION:
    case CATEGORY_COMPARISON:
        break;
    }
    if (left == CODE_AMOUNTS || right == CODE_AMOUNTS) {
        return is_sum ? "combine amounts with amounts or an integer, as in `goods * prices + fees`"
                      : "compare their totals, as in `sum(prices) > 0`";
    }
    if (is_sum && (left == CODE_LIST || right == CODE_LIST)) {
        return "write a list first and one string after it, as in `payments + payment`";
    }
    if (!is_sum && left == CODE_COUNTS && right == CODE_COUNTS) {
        return "use `<=` or `>=`, or compare their totals, as in `sum(a) < sum(b)`";
    }
    return NULL;
}

static void
report_wrong_types(struct writer *writer, const struct term *term, enum code_type left,
                   enum code_type right)
{
    enum expression_operation operation = term->operation;
    enum expression_category category = expression_category(operation);
    bool equality = operation == EXPRESSION_EQUAL || operation == EXPRESSION_UNEQUAL;
    const char *remedy = remedy_for_types(operation, left, right);
    if (remedy != NULL && term->right != NULL && (left != right || left == CODE_LIST)) {
        (void)TERM_ERROR(writer, term, "`%s` cannot combine %s with %s: %s", QUOTE(term->text),
                         type_name(left), type_name(right), remedy);
    } else if (remedy != NULL) {
        (void)TERM_ERROR(writer, term, "`%s` does not work on %s: %s", QUOTE(term->text),
                         type_name(left), remedy);
    } else if (category == CATEGORY_LOGIC) {
        bool first = left != CODE_BOOLEAN;
        (void)TERM_ERROR(writer, first ? term->left : term->right,
                         "`%s` needs conditions, but this is %s", QUOTE(term->text),
                         type_name(first ? left : right));
    } else if ((left == CODE_NUMBER || right == CODE_NUMBER) && category == CATEGORY_ADDITION) {
        (void)TERM_ERROR(writer, term,
                         "decimal numbers cannot be added: use an integer of a smaller unit");
    } else if (left == CODE_NUMBER || right == CODE_NUMBER) {
        (void)TERM_ERROR(writer, term, "a number can only be compared with a number");
    } else if (left == right && (left == CODE_LIST || left == CODE_MAP)) {
        (void)TERM_ERROR(writer, term, "%s can only be compared with nil", type_name(left));
    } else if (category == CATEGORY_COMPARISON && !equality && left == right) {
        (void)TERM_ERROR(writer, term, "`%s` compares numbers and times, but this is %s",
                         QUOTE(term->text), type_name(left));
    } else {
        (void)TERM_ERROR(writer, term, "`%s` cannot combine %s and %s", QUOTE(term->text),
                         type_name(left), type_name(right));
    }
}

/* Warns if an integer attribute is compared with a number that has a point, as in `cents > 9.99`.
 * The two probably have different units. */
static void
warn_of_unit(struct writer *writer, const struct term *attribute, const struct term *number)
{
    int32_t found = attribute_of_term(writer->draft, attribute);
    if (found >= 0 && number->operation == EXPRESSION_NUMBER &&
        writer->draft->definition.attributes[found].type == MACHINE_INTEGER) {
        (void)DRAFT_WARNING(writer->draft, &number->place,
                            "`%s` is an integer: write an integer in the same unit, not `%s`",
                            QUOTE(attribute->text), QUOTE(number->text));
    }
}

/* Writes one of the constants in `x in [A, B]`. `type` is the type of x. */
static void
write_constant(struct writer *writer, const struct term *constant, enum code_type type,
               const struct definition_attribute *values)
{
    struct term literal = *constant;
    bool is_name = constant->operation == EXPRESSION_ATTRIBUTE;
    if (is_name && values != NULL) {
        literal.operation = EXPRESSION_TEXT;
    }
    if (literal.operation == (type == CODE_TEXT ? EXPRESSION_TEXT : EXPRESSION_INTEGER)) {
        (void)write_term(writer, &literal, values);
    } else if (attribute_of_term(writer->draft, constant) >= 0) {
        (void)TERM_ERROR(writer, constant,
                         "`%s` is an attribute, but this list needs constants: compare it with `=`",
                         QUOTE(constant->text));
    } else if (type == CODE_TEXT) {
        (void)TERM_ERROR(writer, constant, "this list needs strings: write \"%s\"",
                         QUOTE(constant->text));
    } else {
        (void)TERM_ERROR(writer, constant, "this list needs whole numbers: replace `%s` by one",
                         QUOTE(constant->text));
    }
}

/* Writes the code for `x in [A, B]`. */
static enum code_type
write_one_of(struct writer *writer, const struct term *term)
{
    enum code_type type = write_term(writer, term->left, NULL);
    if (type != CODE_TEXT && type != CODE_INTEGER) {
        if (type != CODE_WRONG) {
            (void)TERM_ERROR(writer, term,
                             "`in` does not work on %s: test a string, an enum or an "
                             "integer",
                             type_name(type));
        }
        return CODE_BOOLEAN;
    }
    buf_put_u8(&writer->code, EXPRESSION_ONE_OF);
    buf_put_le16(&writer->code, 0);
    size_t start = writer->code.size;
    for (const struct term *constant = term->next; constant != NULL; constant = constant->next) {
        write_constant(writer, constant, type, enum_of_term(writer->draft, term->left));
    }
    put_le16(writer->code.data + start - 2, (uint16_t)(writer->code.size - start));
    return CODE_BOOLEAN;
}

static void
write_calendar(struct writer *writer, const struct term *call)
{
    struct term calendar;
    if (time_call_find_calendar(writer->draft, call, &calendar)) {
        (void)write_name(writer, &calendar, NULL);
    } else {
        writer->failed = true;
    }
}

static enum code_type
write_operation(struct writer *writer, const struct term *term)
{
    const struct term *left = term->left, *right = term->right;
    bool equality = term->operation == EXPRESSION_EQUAL || term->operation == EXPRESSION_UNEQUAL;
    if (equality && (left->operation == EXPRESSION_NIL || right->operation == EXPRESSION_NIL)) {
        return write_presence(writer, term);
    }
    if (term->operation == EXPRESSION_DIVIDE && right->operation == EXPRESSION_INTEGER &&
        right->integer == 0) {
        (void)TERM_ERROR(writer, right, "division by zero: divide by another number");
    }
    enum code_type left_type =
        write_term(writer, left, equality ? enum_of_term(writer->draft, right) : NULL);
    enum code_type right_type = left_type;
    if (right != NULL) {
        right_type = write_term(writer, right, equality ? enum_of_term(writer->draft, left) : NULL);
    }
    if (term->calendar != NULL) {
        write_calendar(writer, term);
    }
    buf_put_u8(&writer->code, (uint8_t)term->operation);
    if (left_type != CODE_WRONG && right_type != CODE_WRONG) {
        enum code_type type = code_type_after(term->operation, left_type, right_type);
        if (type != CODE_WRONG && right != NULL) {
            warn_of_unit(writer, left, right);
            warn_of_unit(writer, right, left);
        }
        if (type != CODE_WRONG && expression_category(term->operation) == CATEGORY_CALENDAR &&
            !writer->failed) {
            writer->failed = !time_call_check(writer->draft, term);
        }
        if (type != CODE_WRONG) {
            return type;
        }
        report_wrong_types(writer, term, left_type, right_type);
    }
    /* After an error, a comparison still counts as a condition, so that the terms around it cause
     * no further errors. */
    return code_is_test(term->operation) ? CODE_BOOLEAN : CODE_WRONG;
}

/* Writes the code of a term and returns its type. */
static enum code_type
write_term(struct writer *writer, const struct term *term,
           const struct definition_attribute *values)
{
    if (term->left != NULL) {
        return term->operation == EXPRESSION_ONE_OF ? write_one_of(writer, term)
                                                    : write_operation(writer, term);
    }
    if (term->operation == EXPRESSION_ATTRIBUTE || term->operation == EXPRESSION_TEXT) {
        return write_name(writer, term, values);
    }
    if (draft_find(&writer->draft->attributes, term->text) >= 0) {
        (void)DRAFT_WARNING(writer->draft, &term->place,
                            "`%s` is a keyword here: for the attribute write `%s` in backquotes",
                            QUOTE(term->text), QUOTE(term->text));
    }
    buf_put_u8(&writer->code, (uint8_t)term->operation);
    if (term->operation == EXPRESSION_INTEGER) {
        buf_put_le64(&writer->code, (uint64_t)term->integer);
    } else if (term->operation == EXPRESSION_NUMBER) {
        uint64_t bits;
        memcpy(&bits, &term->number, sizeof bits);
        buf_put_le64(&writer->code, bits);
    }
    return code_type_alone(term->operation);
}

/* Returns the code, or empty code after an error. */
static struct bytes
finish_code(struct writer *writer, const struct term *term)
{
    struct draft *draft = writer->draft;
    if (!writer->failed && code_type(&draft->definition, buf_bytes(&writer->code)) == CODE_WRONG) {
        (void)TERM_ERROR(writer, term, "this expression is nested too deeply: simplify it");
    }
    struct bytes code =
        writer->failed ? bytes_make("", 0) : arena_copy(draft->arena, buf_bytes(&writer->code));
    buf_free(&writer->code);
    QO_POST(writer->failed ? draft->findings->errors_count > 0 : code.size > 0);
    return code;
}

/* -- Uses of expressions --------------------------------------------------------------------- */

/* Parses the value of the YAML key in `pair` as an expression. If the value is missing, the error
 * message suggests `example`. */
static const struct term *
read_term(struct draft *draft, struct pair pair, const char *example)
{
    if (pair.value->kind != NODE_TEXT || tree_missing(pair.value)) {
        (void)DRAFT_ERROR(draft, read_blame(pair), "`%s` needs an expression, such as `%s`",
                          QUOTE(pair.key->text), example);
        return NULL;
    }
    return term_read(draft, pair.value);
}

struct bytes
formula_condition(struct draft *draft, struct pair pair)
{
    struct writer writer = {.draft = draft};
    const struct term *term = read_term(draft, pair, "tries < 5");
    if (term == NULL) {
        return bytes_make("", 0);
    }
    writer.whole = term;
    enum code_type type = write_term(&writer, term, NULL);
    if (type != CODE_BOOLEAN && !writer.failed) {
        (void)TERM_ERROR(&writer, term, "a condition must be true or false, but this is %s",
                         type_name(type));
    }
    return finish_code(&writer, term);
}

static void
report_wrong_value(struct writer *writer, const struct term *term, enum code_type type,
                   const struct definition_attribute *target)
{
    struct quoted quoted = findings_quote(target->name);
    const char *name = quoted.text;
    if (type == CODE_NIL) {
        (void)TERM_ERROR(writer, term, "`%s` cannot be removed: it is %s", name,
                         target->required ? "required" : "immutable");
    } else if (target->type == MACHINE_ENUM && type == CODE_TEXT) {
        (void)TERM_ERROR(
            writer, term,
            "this may be a string that is not a value of `%s`: write one of its values", name);
    } else {
        (void)TERM_ERROR(writer, term, "`%s` cannot be set to %s: its type is %s", name,
                         type_name(type), type_name(code_type_of(target->type)));
    }
}

struct bytes
formula_value(struct draft *draft, struct pair pair, uint16_t attribute)
{
    const struct definition_attribute *target = &draft->definition.attributes[attribute];
    struct writer writer = {.draft = draft};
    const struct term *term = read_term(draft, pair, "nil");
    if (term == NULL) {
        return bytes_make("", 0);
    }
    struct term exact = *term;
    writer.whole = &exact;
    if (target->type == MACHINE_NUMBER && term->operation == EXPRESSION_INTEGER &&
        term->integer <= QO_COUNT_MAX && term->integer >= -QO_COUNT_MAX) {
        exact.operation = EXPRESSION_NUMBER; /* Attributes of type number accept an integer. */
        exact.number = (double)term->integer;
    }
    enum code_type type = write_term(&writer, &exact, target->type == MACHINE_ENUM ? target : NULL);
    bool known = !writer.failed && code_type_of(target->type) != CODE_WRONG &&
                 code_type(&draft->definition, buf_bytes(&writer.code)) != CODE_WRONG;
    if (known && !code_fits(&draft->definition, buf_bytes(&writer.code), attribute)) {
        report_wrong_value(&writer, term, type, target);
    }
    return finish_code(&writer, term);
}

struct bytes
formula_any(struct draft *draft, struct pair pair)
{
    struct writer writer = {.draft = draft};
    const struct term *term = read_term(draft, pair, "id");
    if (term == NULL) {
        return bytes_make("", 0);
    }
    writer.whole = term;
    (void)write_term(&writer, term, NULL);
    return finish_code(&writer, term);
}

struct bytes
formula_attribute(struct draft *draft, uint16_t attribute)
{
    uint8_t code[] = {EXPRESSION_ATTRIBUTE, (uint8_t)attribute};
    return arena_copy(draft->arena, bytes_make(code, sizeof code));
}
