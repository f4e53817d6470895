/* calendars: compares a calendar with that of another version. Thread: any; pure. */
#ifndef MACHINE_VERSIONS_CALENDARS_H
#define MACHINE_VERSIONS_CALENDARS_H

#include "language/definition.h"

bool calendars_close_alike(const struct definition_calendar *a,
                           const struct definition_calendar *b);

/* Reports whether both have the same zone, with the same offsets since 1970. Earlier ones differ
 * between distributions of tzdata. Missing rules count as equal. Adds its work to `cost`. */
bool calendars_share_zone(const struct definition_calendar *a, const struct definition_calendar *b,
                          uint64_t *cost);

#endif
