/*
 * dependence: explains why a search depends on the absolute date (machine/dates.h). It examines the
 * definitions of the orders in the search and of those that effects may create, and the `never`
 * rules. Other machines in the files do not matter.
 *
 * Thread: main.
 */
#ifndef CTL_EXPLORE_DEPENDENCE_H
#define CTL_EXPLORE_DEPENDENCE_H

#include <jansson.h>

#include "flows/explore/never.h"

/* Returns a string such as "event `renew` of machine `plan` divides a time", or NULL if the search
 * from `start` is independent of the date. */
json_t *dependence_on_date(struct rehearsal *rehearsal, const struct situation *start,
                           struct never_rules *rules);

#endif
