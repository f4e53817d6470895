/*
 * excluded: adds the rows that --where has excluded to the summary of a command.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_EXCLUDED_H
#define CTL_FILES_EXCLUDED_H

#include "ctl.h"
#include "tables/records.h"

void excluded_add_to_json(const struct ctl *ctl, const struct records *records, json_t *sums);
/* Ends the summary's line on standard output, even without --where. */
void excluded_end_line(const struct ctl *ctl, const struct records *records);

#endif
