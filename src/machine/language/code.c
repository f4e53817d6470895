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
    QO_PRE(operation <= EXPRESSION_ACTOR && operation != EXPRESSION_ATTRIBUTE);
    return types[operation];
}

static bool
is_numeric(enum code_type type)
{
    return type == CODE_INTEGER || type == CODE_NUMBER;
}

enum code_type
code_type_after(enum expression_operation operation, enum code_type left, enum code_type right)
{
    bool numbers = is_numeric(left) && is_numeric(right);
    if (operation == EXPRESSION_ADD || operation == EXPRESSION_SUBTRACT) {
        bool sum = left == right && (left == CODE_INTEGER || left == CODE_COUNTS);
        return sum ? left : CODE_WRONG;
    }
    if (operation == EXPRESSION_EQUAL || operation == EXPRESSION_UNEQUAL) {
        bool same =
            left == right && (left == CODE_TEXT || left == CODE_BOOLEAN || left == CODE_COUNTS);
        return numbers || same ? CODE_BOOLEAN : CODE_WRONG;
    }
    if (operation >= EXPRESSION_LESS && operation <= EXPRESSION_GREATER_OR_EQUAL) {
        return numbers ? CODE_BOOLEAN : CODE_WRONG;
    }
    QO_PRE(operation >= EXPRESSION_NOT && operation <= EXPRESSION_OR);
    return left == CODE_BOOLEAN && right == CODE_BOOLEAN ? CODE_BOOLEAN : CODE_WRONG;
}

/* -- Reading code ---------------------------------------------------------------------------- */

struct operation {
    enum expression_operation operation;
    uint16_t attribute; /* For EXPRESSION_ATTRIBUTE, _THERE and _MISSING. */
    struct bytes text;
};

/* Reads the next operation. Returns false at the end of the code. If the operation is invalid, sets
 * `code->failed` and returns false. */
static bool
next_operation(const struct definition *definition, struct cursor *code, struct operation *out)
{
    if (code->failed || code->at == code->end) {
        return false;
    }
    uint8_t operation = cursor_u8(code);
    *out = (struct operation){.operation = (enum expression_operation)operation};
    if (operation == EXPRESSION_INTEGER) {
        (void)cursor_le64(code);
    } else if (operation == EXPRESSION_NUMBER) {
        uint64_t bits = cursor_le64(code);
        double number;
        memcpy(&number, &bits, sizeof number);
        /* Rejects infinity and NaN. Also rejects -0, so that zero has only one encoding. */
        code->failed = code->failed || number - number != 0 || bits == UINT64_C(1) << 63;
    } else if (operation == EXPRESSION_TEXT) {
        out->text = cursor_bytes16(code);
    } else if (operation >= EXPRESSION_ATTRIBUTE && operation <= EXPRESSION_MISSING) {
        out->attribute = cursor_u8(code);
        code->failed = code->failed || out->attribute >= definition->attributes_count;
    } else {
        code->failed = operation < EXPRESSION_NIL || operation > EXPRESSION_OR;
    }
    return !code->failed;
}

/* Returns the type of an expression. Sets `subtracts_counts_out` to whether the expression
 * subtracts values of type counts, which are maps from names to positive integers. */
static enum code_type
check_types(const struct definition *definition, struct bytes code, bool *subtracts_counts_out)
{
    struct cursor cursor = cursor_of(code);
    struct operation operation;
    enum code_type stack[EXPRESSION_DEPTH_MAX] = {CODE_WRONG};
    uint32_t depth = 0;
    *subtracts_counts_out = false;
    while (next_operation(definition, &cursor, &operation)) {
        uint32_t operands = operation.operation < EXPRESSION_ADD    ? 0
                            : operation.operation == EXPRESSION_NOT ? 1
                                                                    : 2;
        if (depth < operands || depth - operands >= EXPRESSION_DEPTH_MAX) {
            return CODE_WRONG;
        }
        depth -= operands;
        *subtracts_counts_out =
            *subtracts_counts_out ||
            (operation.operation == EXPRESSION_SUBTRACT && stack[depth] == CODE_COUNTS);
        if (operands > 0) {
            stack[depth] =
                code_type_after(operation.operation, stack[depth], stack[depth + operands - 1]);
        } else if (operation.operation == EXPRESSION_ATTRIBUTE) {
            stack[depth] = code_type_of(definition->attributes[operation.attribute].type);
        } else {
            stack[depth] = code_type_alone(operation.operation);
        }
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
    bool subtracts_counts;
    return check_types(definition, code, &subtracts_counts);
}

bool
code_subtracts_counts(const struct definition *definition, struct bytes code)
{
    bool subtracts_counts;
    (void)check_types(definition, code, &subtracts_counts);
    return subtracts_counts;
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

/* Returns whether an absent attribute of this type evaluates to nil. Only two types do not: an
 * absent integer evaluates to 0, and an absent attribute of type counts to an empty map. */
static bool
is_nil_if_absent(enum machine_type type)
{
    return type != MACHINE_INTEGER && type != MACHINE_COUNTS;
}

struct attribute_set
code_needs(const struct definition *definition, struct bytes code)
{
    struct cursor cursor = cursor_of(code);
    struct operation operation = {.operation = EXPRESSION_NIL};
    struct attribute_set needs = {{0, 0}}, none = {{0, 0}};
    while (next_operation(definition, &cursor, &operation)) {
        if (operation.operation == EXPRESSION_ATTRIBUTE &&
            is_nil_if_absent(definition->attributes[operation.attribute].type)) {
            set_add(&needs, operation.attribute);
        }
    }
    /* The code is in postfix order, so the last operation is the outermost one. A comparison is
     * never nil, even if an operand is. */
    bool may_be_nil = operation.operation == EXPRESSION_ATTRIBUTE ||
                      operation.operation == EXPRESSION_ADD ||
                      operation.operation == EXPRESSION_SUBTRACT;
    return may_be_nil ? needs : none;
}
