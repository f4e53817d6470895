/*
 * local: the functions of expressions that have a calendar. Each converts its time to local time,
 * changes that, and converts it back.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_DECIDE_LOCAL_H
#define MACHINE_DECIDE_LOCAL_H

#include "language/definition.h"
#include "language/expression.h"

enum { LOCAL_OPEN_DAYS_MAX = 366 };

struct local_result {
    bool fits; /* Into the range of timestamps. */
    int64_t us;
    uint32_t cost; /* For the command's budget. */
};

/* Computes `operation(us, n, calendar)`. The calendar must have its zone's rules. */
struct local_result local_compute(enum expression_operation operation, int64_t us, int64_t n,
                                  const struct definition_calendar *calendar);

#endif
