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
 *                 EXPRESSION_INTEGER             le64
 *                 EXPRESSION_NUMBER              a double, as le64
 *                 EXPRESSION_TEXT                bytes16: a le16 length, then the bytes
 *                 EXPRESSION_ATTRIBUTE           the index of the attribute, as u8
 *                 EXPRESSION_THERE, _MISSING     the index of the attribute, as u8
 *                 EXPRESSION_ONE_OF              bytes16: the code of one or more constants
 *
 * _THERE and _MISSING test whether an attribute is present. For all other operations, an absent
 * integer is 0, and an absent attribute of the type `counts` or `amounts` (a map from names to
 * integers) is an empty map. A comparison with any other absent value is false, and arithmetic on
 * an absent timestamp has an absent result.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_LANGUAGE_EXPRESSION_H
#define MACHINE_LANGUAGE_EXPRESSION_H

#include <stdint.h>

#include "common/bytes.h"

enum {
    EXPRESSION_TEXT_MAX = 1024, /* Bytes of source. */
    EXPRESSION_DEPTH_MAX = 64,  /* Values on the stack, and nested brackets. */
};

enum expression_operation {
    EXPRESSION_NIL = 1,
    EXPRESSION_FALSE = 2,
    EXPRESSION_TRUE = 3,
    EXPRESSION_INTEGER = 4, /* Also a time or a duration, in microseconds. */
    EXPRESSION_NUMBER = 5,
    EXPRESSION_TEXT = 6,
    EXPRESSION_ATTRIBUTE = 7,
    EXPRESSION_THERE = 8,   /* `x != nil` */
    EXPRESSION_MISSING = 9, /* `x = nil` */
    EXPRESSION_NOW = 10,
    EXPRESSION_ID = 11,
    EXPRESSION_ACTOR = 12,
    EXPRESSION_ADD = 13,
    EXPRESSION_SUBTRACT = 14,
    EXPRESSION_EQUAL = 15,
    EXPRESSION_UNEQUAL = 16,
    EXPRESSION_LESS = 17,
    EXPRESSION_LESS_OR_EQUAL = 18,
    EXPRESSION_GREATER = 19,
    EXPRESSION_GREATER_OR_EQUAL = 20,
    EXPRESSION_NOT = 21,
    EXPRESSION_AND = 22,
    EXPRESSION_OR = 23,
    /* The rest needs compiled format 5 (definition.h). */
    EXPRESSION_MULTIPLY = 24,
    EXPRESSION_DIVIDE = 25,
    EXPRESSION_MIN = 26,
    EXPRESSION_MAX = 27,
    EXPRESSION_IN = 28,     /* `x in list` */
    EXPRESSION_ONE_OF = 29, /* `x in [A, B]`; its only operand is `x`. */
    EXPRESSION_SUM = 30,
    EXPRESSION_SIZE = 31,
};

/* Returns the number of operands that the operation pops from the stack. */
static inline uint32_t
expression_operands(enum expression_operation operation)
{
    return operation < EXPRESSION_ADD                                      ? 0
           : operation == EXPRESSION_NOT || operation >= EXPRESSION_ONE_OF ? 1
                                                                           : 2;
}

static inline bool
expression_compares(enum expression_operation operation)
{
    return operation >= EXPRESSION_EQUAL && operation <= EXPRESSION_GREATER_OR_EQUAL;
}

/* Returns the position after the operation at `at`. The code must be valid. */
static inline size_t
expression_skip(struct bytes code, size_t at)
{
    const uint8_t operation = code.data[at++];
    if (operation == EXPRESSION_TEXT || operation == EXPRESSION_ONE_OF) {
        return at + sizeof(uint16_t) + get_le16(code.data + at);
    }
    if (operation == EXPRESSION_INTEGER || operation == EXPRESSION_NUMBER) {
        return at + sizeof(uint64_t);
    }
    return operation >= EXPRESSION_ATTRIBUTE && operation <= EXPRESSION_MISSING ? at + 1 : at;
}

#endif
