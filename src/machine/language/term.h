/*
 * term: parses an expression into a tree, by precedence and brackets. Types are checked later.
 *
 * Precedence, highest first: * /   + -   = != < <= > >= in (these do not chain)   not   and   or
 *
 * Thread: any. Memory: the draft's arena.
 */
#ifndef MACHINE_LANGUAGE_TERM_H
#define MACHINE_LANGUAGE_TERM_H

#include "draft.h"
#include "expression.h"

/* An operand, or an operation on other terms. */
struct term {
    /* The parser makes every unquoted name an EXPRESSION_ATTRIBUTE, although it may turn out to be
     * a value of an enum. */
    enum expression_operation operation;
    struct bytes text;               /* The name, the string or the operator. */
    int64_t integer;                 /* For EXPRESSION_INTEGER. */
    bool is_time_of_day;             /* The integer is written like `20:00`. */
    double number;                   /* For EXPRESSION_NUMBER. */
    const struct term *left, *right; /* The operands. With only one, `right` is NULL. */
    const struct term *calendar;     /* The third operand, or NULL. */
    /* For EXPRESSION_ONE_OF, the first constant. For one of its constants, the next one. */
    const struct term *next;
    struct node place; /* The position for errors. Only `at` is set. */
};

/* Parses the string at `node`. Returns NULL after an error. */
const struct term *term_read(struct draft *draft, const struct node *node);

#endif
