/*
 * code: checks the types in *code*, the compiled form of an expression (expression.h), and finds
 * the attributes and operations that the code contains.
 *
 * The compiler (formula.c) and the decoder accept only code that passes these checks, so that
 * evaluation cannot fail on a type. A value of type counts is a map from names to positive
 * integers. These are the operands of each operation:
 *
 *   + -                 two integers (times are integers), two counts, or a list and a string
 *   *                   two integers, or counts and amounts in either sequence
 *   /, min, max         two integers; the divisor is not the constant 0
 *   add_months          two integers; only the compiler tells the time from the months
 *   add_days and others two integers and a string; only the compiler checks that it is a calendar
 *   = !=                two numbers (integer or binary64), strings, booleans, counts or amounts
 *   < >                 two numbers (integer or binary64)
 *   <= >=               two numbers, or two counts
 *   in                  a string and a list; or a string or an integer, and constants of its type
 *   sum                 counts or amounts
 *   size                counts, amounts or a list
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
    CODE_AMOUNTS,
};

/* Returns the type of an attribute's value. */
enum code_type code_type_of(enum machine_type type);

/* Returns the result type of an operation without operands. Do not use it for EXPRESSION_ATTRIBUTE,
 * whose type depends on the attribute. */
enum code_type code_type_alone(enum expression_operation operation);

/* Whether an operation with operands has the result true or false. */
bool code_is_test(enum expression_operation operation);

/* Returns the result type of an operation on two operands. If the operation has only one, pass it
 * twice, and omit a calendar. For EXPRESSION_ONE_OF, `right` is the type of the constants. */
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

/* The parts of an expression that matter to the checks of a definition, as bits. */
enum code_trait {
    /* These three can refuse a command even if all numbers are small. */
    CODE_SUBTRACTS_COUNTS = 1,
    CODE_DIVIDES_BY_VARIABLE = 2,
    CODE_MULTIPLIES_AMOUNTS = 4,
    CODE_APPENDS = 8,
    CODE_NEEDS_FORMAT_5 = 16,
    CODE_NEEDS_FORMAT_9 = 32,
    CODE_COMPUTES_LINES = 64, /* It can refuse a command too, and needs format 10. */
};
/* Whether the expression has the trait. Empty code has none. */
bool code_has_trait(const struct definition *definition, struct bytes code, enum code_trait trait);

/* Whether the expression contains the operation. */
bool code_contains(const struct definition *definition, struct bytes code,
                   enum expression_operation operation);

/* Returns the first attribute whose value the expression uses, or -1. */
int32_t code_first_attribute(const struct definition *definition, struct bytes code);

/* Returns the attributes that the expression uses, or compares with nil. */
struct attribute_set code_reads(const struct definition *definition, struct bytes code);

/* Whether the expression `part` is the whole expression, or a part of it. */
bool code_includes(const struct definition *definition, struct bytes code, struct bytes part);

/* Returns the attributes whose values become the result, or items of it. */
struct attribute_set code_copies(const struct definition *definition, struct bytes code);

/* The attributes that must be present for an expression to have a value: all of `all`, and one of
 * `any` unless that is empty. For example, `list + string` needs only one of the two. */
struct code_needs {
    struct attribute_set all, any;
};
/* Returns the needs of a valid expression. */
struct code_needs code_needs(const struct definition *definition, struct bytes code);
bool code_needs_are_met(const struct code_needs *needs, struct attribute_set present);

#endif
