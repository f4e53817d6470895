/* See code.h. Thread: any; pure. */
#include "code.h"

#include "common/assert.h"

enum code_type
code_type_of(enum machine_type type)
{
    switch (type) {
    case MACHINE_STRING:
    case MACHINE_ENUM:
        return CODE_TEXT;
    case MACHINE_INTEGER:
    case MACHINE_TIMESTAMP:
        return CODE_INTEGER;
    case MACHINE_NUMBER:
        return CODE_NUMBER;
    case MACHINE_BOOLEAN:
        return CODE_BOOLEAN;
    case MACHINE_LIST:
        return CODE_LIST;
    case MACHINE_MAP:
        return CODE_MAP;
    case MACHINE_COUNTS:
        return CODE_COUNTS;
    case MACHINE_AMOUNTS:
        return CODE_AMOUNTS;
    }
    return CODE_WRONG;
}

enum code_type
code_type_alone(enum expression_operation operation)
{
    static const enum code_type types[] = {
        [EXPRESSION_NIL] = CODE_NIL,       [EXPRESSION_FALSE] = CODE_BOOLEAN,
        [EXPRESSION_TRUE] = CODE_BOOLEAN,  [EXPRESSION_INTEGER] = CODE_INTEGER,
        [EXPRESSION_NUMBER] = CODE_NUMBER, [EXPRESSION_TEXT] = CODE_TEXT,
        [EXPRESSION_THERE] = CODE_BOOLEAN, [EXPRESSION_MISSING] = CODE_BOOLEAN,
        [EXPRESSION_NOW] = CODE_INTEGER,   [EXPRESSION_ID] = CODE_TEXT,
        [EXPRESSION_ACTOR] = CODE_TEXT,
    };
    QO_PRE(operation < sizeof types / sizeof types[0] && types[operation] != CODE_WRONG);
    return types[operation];
}

static bool
is_numeric(enum code_type type)
{
    return type == CODE_INTEGER || type == CODE_NUMBER;
}

static bool
is_map_of_integers(enum code_type type)
{
    return type == CODE_COUNTS || type == CODE_AMOUNTS;
}

/* Whether this is arithmetic on amounts, name by name, other than their product with counts. */
static bool
computes_lines(enum expression_operation operation, enum code_type left, enum code_type right)
{
    const enum expression_category category = expression_category(operation);
    if (category != CATEGORY_ADDITION && category != CATEGORY_PRODUCT) {
        return false;
    }
    return left == CODE_AMOUNTS
               ? right == CODE_INTEGER || (right == CODE_AMOUNTS && operation != EXPRESSION_DIVIDE)
               : left == CODE_INTEGER && right == CODE_AMOUNTS && operation != EXPRESSION_DIVIDE;
}

static enum code_type
type_of_arithmetic(enum expression_operation operation, enum code_type left, enum code_type right)
{
    bool is_sum = expression_category(operation) == CATEGORY_ADDITION;
    if (left == CODE_INTEGER && right == CODE_INTEGER) {
        return CODE_INTEGER;
    }
    if (is_sum && ((left == CODE_COUNTS && right == CODE_COUNTS) ||
                   (left == CODE_LIST && right == CODE_TEXT))) {
        return left;
    }
    bool one_of_each = left != right && is_map_of_integers(left) && is_map_of_integers(right);
    return (operation == EXPRESSION_MULTIPLY && one_of_each) ||
                   computes_lines(operation, left, right)
               ? CODE_AMOUNTS
               : CODE_WRONG;
}

/* Whether an operation whose result is true or false accepts these operands. */
static bool
can_test(enum expression_operation operation, enum code_type left, enum code_type right)
{
    bool numbers = is_numeric(left) && is_numeric(right), same = left == right;
    if (operation == EXPRESSION_EQUAL || operation == EXPRESSION_UNEQUAL) {
        return numbers ||
               (same && (left == CODE_TEXT || left == CODE_BOOLEAN || is_map_of_integers(left)));
    }
    if (operation == EXPRESSION_LESS || operation == EXPRESSION_GREATER) {
        return numbers;
    }
    if (operation == EXPRESSION_LESS_OR_EQUAL || operation == EXPRESSION_GREATER_OR_EQUAL) {
        return numbers || (same && left == CODE_COUNTS);
    }
    if (operation == EXPRESSION_IN) {
        return left == CODE_TEXT && right == CODE_LIST;
    }
    if (operation == EXPRESSION_ONE_OF) {
        return same && (left == CODE_TEXT || left == CODE_INTEGER);
    }
    QO_PRE(expression_category(operation) == CATEGORY_LOGIC);
    return same && left == CODE_BOOLEAN;
}

bool
code_is_test(enum expression_operation operation)
{
    const enum expression_category category = expression_category(operation);
    return category == CATEGORY_COMPARISON || category == CATEGORY_MEMBERSHIP ||
           category == CATEGORY_LOGIC;
}

enum code_type
code_type_after(enum expression_operation operation, enum code_type left, enum code_type right)
{
    switch (expression_category(operation)) {
    case CATEGORY_ADDITION:
    case CATEGORY_PRODUCT:
    case CATEGORY_EXTREME:
    case CATEGORY_CALENDAR:
        return type_of_arithmetic(operation, left, right);
    case CATEGORY_TOTAL:
        return is_map_of_integers(left) || (operation == EXPRESSION_SIZE && left == CODE_LIST)
                   ? CODE_INTEGER
                   : CODE_WRONG;
    case CATEGORY_COMPARISON:
    case CATEGORY_MEMBERSHIP:
    case CATEGORY_LOGIC:
        return can_test(operation, left, right) ? CODE_BOOLEAN : CODE_WRONG;
    case CATEGORY_OPERAND:
        break;
    }
    return CODE_WRONG;
}

/* -- Reading code ---------------------------------------------------------------------------- */

struct operation {
    enum expression_operation operation;
    uint16_t attribute; /* For EXPRESSION_ATTRIBUTE, _THERE and _MISSING. */
    struct bytes text;  /* For EXPRESSION_TEXT; for EXPRESSION_ONE_OF, the constants. */
    int64_t integer;    /* For EXPRESSION_INTEGER; for EXPRESSION_NUMBER, its bits. */
};

/* Rejects infinity and NaN. Also rejects -0, so that zero has only one encoding. */
static bool
is_valid_number(uint64_t bits)
{
    double number;
    memcpy(&number, &bits, sizeof number);
    return number - number == 0 && bits != UINT64_C(1) << 63;
}

/* Reads the next operation. Returns false at the end of the code. If the operation is invalid, sets
 * `code->failed` and returns false. */
static bool
next_operation(const struct definition *definition, struct cursor *code, struct operation *out)
{
    if (code->failed || code->at == code->end) {
        return false;
    }
    uint8_t operation = cursor_u8(code);
    if (expression_find(operation) == NULL) {
        code->failed = true;
        return false;
    }
    *out = (struct operation){.operation = (enum expression_operation)operation};
    switch (expression_properties(out->operation)->argument) {
    case ARGUMENT_NONE:
        break;
    case ARGUMENT_ATTRIBUTE:
        out->attribute = cursor_u8(code);
        code->failed = code->failed || out->attribute >= definition->attributes_count;
        break;
    case ARGUMENT_LE64:
        out->integer = (int64_t)cursor_le64(code);
        code->failed = code->failed ||
                       (operation == EXPRESSION_NUMBER && !is_valid_number((uint64_t)out->integer));
        break;
    case ARGUMENT_BYTES16:
        out->text = cursor_bytes16(code);
        break;
    }
    return !code->failed;
}

/* Returns the common type of the constants of EXPRESSION_ONE_OF. */
static enum code_type
type_of_constants(const struct definition *definition, struct bytes constants)
{
    struct cursor cursor = cursor_of(constants);
    struct operation constant;
    enum expression_operation first = EXPRESSION_NIL;
    while (next_operation(definition, &cursor, &constant)) {
        first = first == EXPRESSION_NIL ? constant.operation : first;
        if (constant.operation != first ||
            (first != EXPRESSION_INTEGER && first != EXPRESSION_TEXT)) {
            return CODE_WRONG;
        }
    }
    return cursor.failed || first == EXPRESSION_NIL ? CODE_WRONG : code_type_alone(first);
}

/* Returns the traits of one operation. `left` and `right` are the types of its first and last
 * operand. `before` is the previous operation, which has computed the last operand. */
static uint32_t
traits_of(enum expression_operation operation, enum code_type left, enum code_type right,
          const struct operation *before)
{
    const uint8_t format = expression_properties(operation)->format;
    uint32_t traits = (format == COMPILED_FORMAT_5 ? CODE_NEEDS_FORMAT_5 : 0) |
                      (format == COMPILED_FORMAT_9 ? CODE_NEEDS_FORMAT_9 : 0);
    if (left == CODE_LIST) {
        return CODE_NEEDS_FORMAT_5 | (operation == EXPRESSION_ADD ? CODE_APPENDS : 0);
    }
    if (computes_lines(operation, left, right)) {
        return CODE_COMPUTES_LINES;
    }
    if (left == CODE_COUNTS && operation == EXPRESSION_SUBTRACT) {
        return CODE_SUBTRACTS_COUNTS;
    }
    if (left == CODE_COUNTS &&
        (operation == EXPRESSION_LESS_OR_EQUAL || operation == EXPRESSION_GREATER_OR_EQUAL)) {
        return CODE_NEEDS_FORMAT_5;
    }
    if (operation == EXPRESSION_MULTIPLY && left != CODE_INTEGER) {
        return traits | CODE_MULTIPLIES_AMOUNTS;
    }
    if (operation == EXPRESSION_DIVIDE && before->operation != EXPRESSION_INTEGER) {
        return traits | CODE_DIVIDES_BY_VARIABLE;
    }
    return traits;
}

/* Returns the type of an operation's result. `operands` has the types of its operands. */
static enum code_type
type_of_result(const struct definition *definition, const struct operation *operation,
               const struct operation *before, const enum code_type *operands)
{
    uint32_t count = expression_operands(operation->operation);
    if (operation->operation == EXPRESSION_ATTRIBUTE) {
        return code_type_of(definition->attributes[operation->attribute].type);
    }
    if (count == 0) {
        return code_type_alone(operation->operation);
    }
    if (operation->operation == EXPRESSION_DIVIDE && before->operation == EXPRESSION_INTEGER &&
        before->integer == 0) {
        return CODE_WRONG;
    }
    if (expression_has_calendar(operation->operation)) {
        return operands[2] == CODE_TEXT
                   ? code_type_after(operation->operation, operands[0], operands[1])
                   : CODE_WRONG;
    }
    return code_type_after(operation->operation, operands[0],
                           operation->operation == EXPRESSION_ONE_OF
                               ? type_of_constants(definition, operation->text)
                               : operands[count - 1]);
}

/* Returns the type of an expression, and sets `traits_out` to its bits of enum code_trait. */
static enum code_type
check_types(const struct definition *definition, struct bytes code, uint32_t *traits_out)
{
    struct cursor cursor = cursor_of(code);
    struct operation operation, before = {.operation = EXPRESSION_NIL};
    enum code_type stack[EXPRESSION_DEPTH_MAX] = {CODE_WRONG};
    uint32_t depth = 0;
    *traits_out = 0;
    for (; next_operation(definition, &cursor, &operation); before = operation) {
        uint32_t operands = expression_operands(operation.operation);
        if (depth < operands || depth - operands >= EXPRESSION_DEPTH_MAX) {
            return CODE_WRONG;
        }
        depth -= operands;
        if (operands > 0) {
            *traits_out |=
                traits_of(operation.operation, stack[depth], stack[depth + operands - 1], &before);
        }
        stack[depth] = type_of_result(definition, &operation, &before, &stack[depth]);
        if (stack[depth] == CODE_WRONG) {
            return CODE_WRONG;
        }
        depth++;
    }
    return depth == 1 && !cursor.failed ? stack[0] : CODE_WRONG;
}

enum code_type
code_type(const struct definition *definition, struct bytes code)
{
    uint32_t traits;
    return check_types(definition, code, &traits);
}

bool
code_has_trait(const struct definition *definition, struct bytes code, enum code_trait trait)
{
    uint32_t traits;
    (void)check_types(definition, code, &traits);
    return (traits & (uint32_t)trait) != 0;
}

/* Returns whether an expression of type CODE_TEXT always yields a value that the enum attribute
 * `target` allows. The expression must be one of these values as a string literal, or another enum
 * attribute that has only such values. */
static bool
is_enum_value(const struct definition *definition, struct bytes code,
              const struct definition_attribute *target)
{
    struct cursor cursor = cursor_of(code);
    struct operation operation;
    if (!next_operation(definition, &cursor, &operation)) {
        return false;
    }
    if (operation.operation == EXPRESSION_TEXT) {
        return definition_has_value(definition, target, operation.text);
    }
    return operation.operation == EXPRESSION_ATTRIBUTE &&
           set_contains(&target->includes, operation.attribute);
}

bool
code_fits(const struct definition *definition, struct bytes code, uint16_t attribute)
{
    const struct definition_attribute *target = &definition->attributes[attribute];
    enum code_type type = code_type(definition, code);
    if (type == CODE_NIL) {
        return !target->required && !target->immutable;
    }
    return type != CODE_WRONG && type == code_type_of(target->type) &&
           (target->type != MACHINE_ENUM || is_enum_value(definition, code, target));
}

bool
code_contains(const struct definition *definition, struct bytes code,
              enum expression_operation operation)
{
    struct cursor cursor = cursor_of(code);
    struct operation next;
    bool found = false;
    while (!found && next_operation(definition, &cursor, &next)) {
        found = next.operation == operation;
    }
    return found;
}

int32_t
code_first_attribute(const struct definition *definition, struct bytes code)
{
    struct cursor cursor = cursor_of(code);
    struct operation next;
    while (next_operation(definition, &cursor, &next)) {
        if (next.operation == EXPRESSION_ATTRIBUTE) {
            return next.attribute;
        }
    }
    return -1;
}

struct attribute_set
code_reads(const struct definition *definition, struct bytes code)
{
    struct cursor cursor = cursor_of(code);
    struct operation next;
    struct attribute_set reads = {{0, 0}};
    while (next_operation(definition, &cursor, &next)) {
        if (expression_names_attribute(next.operation)) {
            set_add(&reads, next.attribute);
        }
    }
    return reads;
}

bool
code_includes(const struct definition *definition, struct bytes code, struct bytes part)
{
    struct cursor cursor = cursor_of(code);
    struct operation next;
    /* In postfix order, the operations of each part are consecutive. */
    do {
        if ((size_t)(cursor.end - cursor.at) >= part.size &&
            bytes_equal(bytes_make(cursor.at, part.size), part)) {
            return true;
        }
    } while (next_operation(definition, &cursor, &next));
    return false;
}

struct attribute_set
code_copies(const struct definition *definition, struct bytes code)
{
    struct cursor cursor = cursor_of(code);
    struct operation operation;
    struct attribute_set stack[EXPRESSION_DEPTH_MAX + 1] = {{{0, 0}}};
    enum code_type type = code_type(definition, code);
    uint32_t depth = 0;
    while (type != CODE_WRONG && next_operation(definition, &cursor, &operation)) {
        depth -= expression_operands(operation.operation);
        struct attribute_set copies = {{0, 0}};
        if (operation.operation == EXPRESSION_ATTRIBUTE) {
            set_add(&copies, operation.attribute);
        } else if (expression_category(operation.operation) == CATEGORY_EXTREME ||
                   (operation.operation == EXPRESSION_ADD && type != CODE_INTEGER)) {
            copies = set_union(stack[depth], stack[depth + 1]);
        } else if (operation.operation == EXPRESSION_SUBTRACT && type != CODE_INTEGER) {
            copies = stack[depth];
        }
        stack[depth++] = copies;
    }
    return stack[0];
}

/* -- Absent values --------------------------------------------------------------------------- */

/* Returns whether an absent attribute of this type evaluates to nil. An absent integer evaluates to
 * 0, and absent counts or amounts to an empty map. */
static bool
is_nil_if_absent(enum machine_type type)
{
    return type != MACHINE_INTEGER && !is_map_of_integers(code_type_of(type));
}

/* An expression of type list is a list attribute, followed by pairs of a string and `+` or `-`. It
 * has a value if the list or one of the appended strings has one. */
static struct code_needs
needs_of_list(const struct definition *definition, struct bytes code)
{
    struct cursor cursor = cursor_of(code);
    struct operation string = {.operation = EXPRESSION_NIL}, sign;
    struct code_needs needs = {.all = {{0, 0}}};
    (void)next_operation(definition, &cursor, &string);
    set_add(&needs.any, string.attribute);
    while (next_operation(definition, &cursor, &string) &&
           next_operation(definition, &cursor, &sign)) {
        if (sign.operation == EXPRESSION_ADD && string.operation != EXPRESSION_ATTRIBUTE) {
            return (struct code_needs){.all = {{0, 0}}};
        }
        if (sign.operation == EXPRESSION_ADD) {
            set_add(&needs.any, string.attribute);
        }
    }
    return needs;
}

struct code_needs
code_needs(const struct definition *definition, struct bytes code)
{
    struct cursor cursor = cursor_of(code);
    struct operation operation;
    struct code_needs needs = {.all = {{0, 0}}};
    enum code_type type = code_type(definition, code);
    if (type == CODE_LIST) {
        return needs_of_list(definition, code);
    }
    bool is_test = false;
    while (next_operation(definition, &cursor, &operation)) {
        is_test = code_is_test(operation.operation);
        if (operation.operation != EXPRESSION_ATTRIBUTE) {
            continue;
        }
        /* The lists and strings in arithmetic are in size(), which always has a value. */
        enum machine_type of = definition->attributes[operation.attribute].type;
        if (type == CODE_INTEGER || type == CODE_AMOUNTS ? of == MACHINE_TIMESTAMP
                                                         : is_nil_if_absent(of)) {
            set_add(&needs.all, operation.attribute);
        }
    }
    /* The code is in postfix order, so the last operation is the outermost one. A comparison is
     * never nil, even if an operand is. */
    return is_test ? (struct code_needs){.all = {{0, 0}}} : needs;
}

bool
code_needs_are_met(const struct code_needs *needs, struct attribute_set present)
{
    struct attribute_set missing = set_without(needs->all, present);
    struct attribute_set found = set_without(needs->any, set_without(needs->any, present));
    return set_empty(&missing) && (set_empty(&needs->any) || !set_empty(&found));
}
