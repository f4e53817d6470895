/* report: the restorable ranges and the gaps of a backup directory. Thread: main. */
#ifndef CTL_BACKUP_REPORT_H
#define CTL_BACKUP_REPORT_H

#include <jansson.h>

#include "backup/series.h"

/* Adds the keys `ranges`, `gaps` and `overlaps` to a row, and warns of the overlaps. They are not
 * rows of their own, because scripts read the end of the backup from the last row. */
void backup_report_add(json_t *row, struct series *series);
/* Prints the ranges and gaps as text, if the row has them. */
void backup_report_print(const json_t *row);
/* Warns of each period that is lost between two ranges. Returns the warnings as an array. */
json_t *backup_report_gaps(struct series *series);

#endif
