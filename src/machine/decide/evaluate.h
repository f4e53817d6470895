/*
 * evaluate: computes the expressions of a definition (expression.h) for one order.
 *
 * Thread: any; pure. Memory: results are in the command's arena, or point into the order's
 * attributes.
 */
#ifndef MACHINE_DECIDE_EVALUATE_H
#define MACHINE_DECIDE_EVALUATE_H

#include "value.h"

struct evaluation {
    const struct machine *machine;
    const struct machine_command *command;
    const struct attribute_values *values;
    /* Set if a result is out of range, or on a division by zero. Then `why` is MACHINE_MIN or
     * MACHINE_MAX. `at` is the name to report in the error: the first attribute in the expression,
     * or `now`. Also set if a name has no amount. Then `why` is MACHINE_MISSING, `item` is this
     * name, and `at` is the attribute with the amounts. */
    bool failed;
    enum machine_why why;
    enum machine_flaw flaw;
    struct bytes at, item;
    /* A comparison with an absent value is false. This is the name of the first such value, for the
     * error message: an attribute, or `actor`. The caller clears it before it evaluates a
     * condition. */
    struct bytes absent;
};

/* Returns the value of an expression. It is meaningless if `failed` is set afterwards. */
struct value evaluate(struct evaluation *evaluation, struct bytes code);

/* Returns whether a condition holds. Empty code always holds. */
bool evaluate_condition(struct evaluation *evaluation, struct bytes code);

#endif
