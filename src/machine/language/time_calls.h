/*
 * months: checks the arguments of add_months().
 *
 * In code, a time, a duration and a number of months are all integers (code.h). This check tells
 * them apart in the source, so that swapped arguments or `1m` for a month do not compile.
 *
 * Thread: any.
 */
#ifndef MACHINE_LANGUAGE_MONTHS_H
#define MACHINE_LANGUAGE_MONTHS_H

#include "term.h"

/* Both arguments of `call` must be valid integers. Unless they are a time and a plain number, adds
 * an error to the draft and returns false. */
bool months_check_call(struct draft *draft, const struct term *call);

#endif
