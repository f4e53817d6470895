/*
 * expression: the compiled form (*code*) of conditions and computed values.
 *
 * The compiler (formula.c) resolves names, types and precedence. The code is postfix: each
 * operation pops its operands from a stack and pushes its result, and one value remains at the end.
 * The stack never holds more than EXPRESSION_DEPTH_MAX values. code.h checks the types, and
 * decide/evaluate.h runs the code.
 *
 *   code = operation*
 *   operation = u8 (enum expression_operation), followed by an argument for these operations:
 *                 EXPRESSION_INTEGER             le64; a time or a duration is in microseconds
 *                 EXPRESSION_NUMBER              a double, as le64
 *                 EXPRESSION_TEXT                bytes16: a le16 length, then the bytes
 *                 EXPRESSION_ATTRIBUTE           the index of the attribute, as u8
 *                 EXPRESSION_THERE, _MISSING     the index of the attribute, as u8
 *                 EXPRESSION_ONE_OF              bytes16: the code of one or more constants
 *
 * _IN is `x in list`. _ONE_OF is `x in [A, B]`, and its only operand is `x`. The third
 * operand of an operation is the name of a calendar.
 *
 * _THERE and _MISSING are `x != nil` and `x = nil`. For all other operations, an absent integer is
 * 0, and an absent attribute of the type `counts` or `amounts` (a map from names to integers) is an
 * empty map. A comparison with any other absent value is false, and arithmetic on an absent
 * timestamp has an absent result.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_LANGUAGE_EXPRESSION_H
#define MACHINE_LANGUAGE_EXPRESSION_H

#include <stdint.h>

#include "common/assert.h"
#include "common/bytes.h"

enum {
    EXPRESSION_TEXT_MAX = 1024, /* Bytes of source. */
    EXPRESSION_DEPTH_MAX = 64,  /* Values on the stack, and nested brackets. */
};

/* The bytes that follow an operation in the code. */
enum expression_argument { ARGUMENT_NONE, ARGUMENT_ATTRIBUTE, ARGUMENT_LE64, ARGUMENT_BYTES16 };

/* A group of operations that most checks treat alike. */
enum expression_category {
    CATEGORY_OPERAND, /* Pushes a value, and pops none. */
    CATEGORY_ADDITION,
    CATEGORY_PRODUCT,
    CATEGORY_EXTREME,
    CATEGORY_TOTAL,
    CATEGORY_CALENDAR,
    CATEGORY_COMPARISON,
    CATEGORY_MEMBERSHIP,
    CATEGORY_LOGIC,
};

/* All operations: the name, the stored number, and then the fields of struct expression_properties.
 * The numbers never change, and their sequence means nothing. Classify an operation by its
 * properties, or in a switch without `default`, so that the compiler reports a missing case. */
/* clang-format off */
#define EXPRESSION_MAP(X) \
    X(EXPRESSION_NIL,               1, 0, ARGUMENT_NONE,      CATEGORY_OPERAND,    2) \
    X(EXPRESSION_FALSE,             2, 0, ARGUMENT_NONE,      CATEGORY_OPERAND,    2) \
    X(EXPRESSION_TRUE,              3, 0, ARGUMENT_NONE,      CATEGORY_OPERAND,    2) \
    X(EXPRESSION_INTEGER,           4, 0, ARGUMENT_LE64,      CATEGORY_OPERAND,    2) \
    X(EXPRESSION_NUMBER,            5, 0, ARGUMENT_LE64,      CATEGORY_OPERAND,    2) \
    X(EXPRESSION_TEXT,              6, 0, ARGUMENT_BYTES16,   CATEGORY_OPERAND,    2) \
    X(EXPRESSION_ATTRIBUTE,         7, 0, ARGUMENT_ATTRIBUTE, CATEGORY_OPERAND,    2) \
    X(EXPRESSION_THERE,             8, 0, ARGUMENT_ATTRIBUTE, CATEGORY_OPERAND,    2) \
    X(EXPRESSION_MISSING,           9, 0, ARGUMENT_ATTRIBUTE, CATEGORY_OPERAND,    2) \
    X(EXPRESSION_NOW,              10, 0, ARGUMENT_NONE,      CATEGORY_OPERAND,    2) \
    X(EXPRESSION_ID,               11, 0, ARGUMENT_NONE,      CATEGORY_OPERAND,    2) \
    X(EXPRESSION_ACTOR,            12, 0, ARGUMENT_NONE,      CATEGORY_OPERAND,    2) \
    X(EXPRESSION_ADD,              13, 2, ARGUMENT_NONE,      CATEGORY_ADDITION,   2) \
    X(EXPRESSION_SUBTRACT,         14, 2, ARGUMENT_NONE,      CATEGORY_ADDITION,   2) \
    X(EXPRESSION_EQUAL,            15, 2, ARGUMENT_NONE,      CATEGORY_COMPARISON, 2) \
    X(EXPRESSION_UNEQUAL,          16, 2, ARGUMENT_NONE,      CATEGORY_COMPARISON, 2) \
    X(EXPRESSION_LESS,             17, 2, ARGUMENT_NONE,      CATEGORY_COMPARISON, 2) \
    X(EXPRESSION_LESS_OR_EQUAL,    18, 2, ARGUMENT_NONE,      CATEGORY_COMPARISON, 2) \
    X(EXPRESSION_GREATER,          19, 2, ARGUMENT_NONE,      CATEGORY_COMPARISON, 2) \
    X(EXPRESSION_GREATER_OR_EQUAL, 20, 2, ARGUMENT_NONE,      CATEGORY_COMPARISON, 2) \
    X(EXPRESSION_NOT,              21, 1, ARGUMENT_NONE,      CATEGORY_LOGIC,      2) \
    X(EXPRESSION_AND,              22, 2, ARGUMENT_NONE,      CATEGORY_LOGIC,      2) \
    X(EXPRESSION_OR,               23, 2, ARGUMENT_NONE,      CATEGORY_LOGIC,      2) \
    X(EXPRESSION_MULTIPLY,         24, 2, ARGUMENT_NONE,      CATEGORY_PRODUCT,    5) \
    X(EXPRESSION_DIVIDE,           25, 2, ARGUMENT_NONE,      CATEGORY_PRODUCT,    5) \
    X(EXPRESSION_MIN,              26, 2, ARGUMENT_NONE,      CATEGORY_EXTREME,    5) \
    X(EXPRESSION_MAX,              27, 2, ARGUMENT_NONE,      CATEGORY_EXTREME,    5) \
    X(EXPRESSION_IN,               28, 2, ARGUMENT_NONE,      CATEGORY_MEMBERSHIP, 5) \
    X(EXPRESSION_ONE_OF,           29, 1, ARGUMENT_BYTES16,   CATEGORY_MEMBERSHIP, 5) \
    X(EXPRESSION_SUM,              30, 1, ARGUMENT_NONE,      CATEGORY_TOTAL,      5) \
    X(EXPRESSION_SIZE,             31, 1, ARGUMENT_NONE,      CATEGORY_TOTAL,      5) \
    X(EXPRESSION_ADD_MONTHS,       32, 2, ARGUMENT_NONE,      CATEGORY_CALENDAR,   9) \
    X(EXPRESSION_ADD_DAYS,         33, 3, ARGUMENT_NONE,      CATEGORY_CALENDAR,  10) \
    X(EXPRESSION_ADD_LOCAL_MONTHS, 34, 3, ARGUMENT_NONE,      CATEGORY_CALENDAR,  10) \
    X(EXPRESSION_AT_TIME,          35, 3, ARGUMENT_NONE,      CATEGORY_CALENDAR,  10) \
    X(EXPRESSION_ADD_OPEN_DAYS,    36, 3, ARGUMENT_NONE,      CATEGORY_CALENDAR,  10)
/* clang-format on */

enum expression_operation {
#define X(name, number, ...) name = (number),
    EXPRESSION_MAP(X)
#undef X
};

struct expression_properties {
    uint8_t operands; /* The number of values that the operation pops from the stack. */
    enum expression_argument argument;
    enum expression_category category;
    uint8_t format; /* The first compiled format that has the operation (definition.h). */
};

/* Returns NULL if no operation has this number. */
static inline const struct expression_properties *
expression_find(uint32_t number)
{
    static const struct expression_properties table[] = {
#define X(name, number, ...) [name] = {__VA_ARGS__},
        EXPRESSION_MAP(X)
#undef X
    };
    return number < sizeof table / sizeof table[0] && table[number].format != 0 ? &table[number]
                                                                                : NULL;
}

static inline const struct expression_properties *
expression_properties(enum expression_operation operation)
{
    const struct expression_properties *properties = expression_find(operation);
    QO_PRE(properties != NULL);
    return properties;
}

static inline uint32_t
expression_operands(enum expression_operation operation)
{
    return expression_properties(operation)->operands;
}

static inline enum expression_category
expression_category(enum expression_operation operation)
{
    return expression_properties(operation)->category;
}

static inline bool
expression_has_calendar(enum expression_operation operation)
{
    return expression_operands(operation) == 3;
}

static inline bool
expression_compares(enum expression_operation operation)
{
    return expression_category(operation) == CATEGORY_COMPARISON;
}

/* Whether the index of an attribute follows the operation. */
static inline bool
expression_names_attribute(enum expression_operation operation)
{
    return expression_properties(operation)->argument == ARGUMENT_ATTRIBUTE;
}

/* Returns the position after the operation at `at`. The code must be valid. */
static inline size_t
expression_skip(struct bytes code, size_t at)
{
    switch (expression_properties(code.data[at++])->argument) {
    case ARGUMENT_NONE:
        break;
    case ARGUMENT_ATTRIBUTE:
        return at + 1;
    case ARGUMENT_LE64:
        return at + sizeof(uint64_t);
    case ARGUMENT_BYTES16:
        return at + sizeof(uint16_t) + get_le16(code.data + at);
    }
    return at;
}

#endif
