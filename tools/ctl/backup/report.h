/* report: the restorable ranges and the gaps in the output of `backup verify`. Thread: main. */
#ifndef CTL_BACKUP_REPORT_H
#define CTL_BACKUP_REPORT_H

#include <jansson.h>

#include "backup/series.h"

/* Adds the keys `ranges`, `gaps` and `overlaps` to a row, and warns of the overlaps. They are not
 * rows of their own, because scripts read the end of the backup from the last row. */
void backup_report_add(json_t *row, struct series *series);
/* Prints the ranges and gaps as text, if the row has them. */
void backup_report_print(const json_t *row);

#endif
