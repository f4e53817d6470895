/*
 * time_calls: checks the arguments of add_months(), and of the functions with a calendar.
 *
 * In code, a time, a duration and a number of months are all integers (code.h). This check tells
 * them apart in the source, so that swapped arguments or `1m` for a month do not compile.
 *
 * Thread: any.
 */
#ifndef MACHINE_LANGUAGE_TIME_CALLS_H
#define MACHINE_LANGUAGE_TIME_CALLS_H

#include "term.h"

/* Checks the meaning of the first two arguments, which must be valid integers. Returns false after
 * adding an error to the draft. */
bool time_call_check(struct draft *draft, const struct term *call);

/* Writes the last argument of `call` to `calendar_out`: a string, or a required enum whose values
 * are all calendars. So no command can meet an unknown calendar. Returns false after an error. */
bool time_call_find_calendar(struct draft *draft, const struct term *call,
                             struct term *calendar_out);

#endif
