/*
 * reading: the options with which `order import`, `order send` and `resource put` read a file, and
 * the part of their summaries that counts the rows that --where excludes.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_READING_H
#define CTL_FILES_READING_H

#include "ctl.h"
#include "tables/records.h"

struct record_options reading_options(const struct ctl *ctl);

void reading_add_excluded(const struct ctl *ctl, const struct records *records, json_t *sums);
/* Ends the summary's line on standard output, even without --where. Lists the excluded values. */
void reading_end_summary(const struct ctl *ctl, const struct records *records);

#endif
