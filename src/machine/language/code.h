/*
 * code: checks the types in *code*, the compiled form of an expression (expression.h), and finds
 * the attributes and operations that the code contains.
 *
 * The compiler (formula.c) and the decoder accept only code that passes these checks, so that
 * evaluation cannot fail on a type. A value of type counts is a map from names to positive
 * integers. These are the operands of each operation:
 *
 *   + -                 two integers (times are integers), or two counts
 *   = !=                two numbers (integer or binary64), strings, booleans or counts
 *   < <= > >=           two numbers (integer or binary64)
 *   not, and, or        booleans
 *   nil                 valid only as a whole expression; setting an attribute to nil removes it
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_LANGUAGE_CODE_H
#define MACHINE_LANGUAGE_CODE_H

#include "definition.h"
#include "expression.h"

enum code_type {
    CODE_WRONG, /* Invalid: must not be evaluated. */
    CODE_NIL,
    CODE_BOOLEAN,
    CODE_INTEGER, /* Including timestamps and durations. */
    CODE_NUMBER,
    CODE_TEXT, /* Including values of enums. */
    CODE_COUNTS,
    CODE_LIST,
    CODE_MAP,
};

/* Returns the type of an attribute's value. */
enum code_type code_type_of(enum machine_type type);

/* Returns the result type of an operation without operands. Do not use it for EXPRESSION_ATTRIBUTE,
 * whose type depends on the attribute. */
enum code_type code_type_alone(enum expression_operation operation);

/* Returns the result type of an operation on two operands. For EXPRESSION_NOT, pass its operand
 * twice. */
enum code_type code_type_after(enum expression_operation operation, enum code_type left,
                               enum code_type right);

/* Returns the type of an expression. */
enum code_type code_type(const struct definition *definition, struct bytes code);

/* Whether the attribute can be set to the expression: the types fit, and `nil` does not remove an
 * attribute that is required or immutable. `min` and `max` are not checked. */
bool code_fits(const struct definition *definition, struct bytes code, uint16_t attribute);

/* Whether the expression is `nil`. */
static inline bool
code_is_nil(struct bytes code)
{
    return code.size == 1 && code.data[0] == EXPRESSION_NIL;
}

/* Whether the expression subtracts counts. Such an expression can fail: if a count falls below 0,
 * the command is refused. */
bool code_subtracts_counts(const struct definition *definition, struct bytes code);

/* Whether the expression contains the operation. */
bool code_contains(const struct definition *definition, struct bytes code,
                   enum expression_operation operation);

/* Returns the first attribute whose value the expression uses, or -1. */
int32_t code_first_attribute(const struct definition *definition, struct bytes code);

/* Returns the attributes that must be present for a valid expression to have a value. */
struct attribute_set code_needs(const struct definition *definition, struct bytes code);

#endif
