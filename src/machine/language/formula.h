/*
 * formula: compiles expressions to code, and checks their types.
 *
 * term.c parses the source. formula.c finds the attributes and enum values that the source names,
 * checks types, and writes the code that expression.h describes. All attributes of the draft
 * (draft.h) must already have been read.
 *
 * Thread: any. Memory: code is in the draft's arena.
 */
#ifndef MACHINE_LANGUAGE_FORMULA_H
#define MACHINE_LANGUAGE_FORMULA_H

#include "words.h"

/* Each of these functions compiles the expression in `pair`, which is a YAML key and its value.
 * After an error, the function returns empty code. */

/* A condition. */
struct bytes formula_condition(struct draft *draft, struct pair pair);
/* A new value for an attribute. */
struct bytes formula_value(struct draft *draft, struct pair pair, uint16_t attribute);
/* A value for an attribute of another order. Any type is accepted, because that attribute is
 * declared by the other order's machine. */
struct bytes formula_any(struct draft *draft, struct pair pair);

/* Returns the code of an expression that consists only of the attribute. */
struct bytes formula_attribute(struct draft *draft, uint16_t attribute);

#endif
