/* mark: reads and writes the file `CLUSTER.followed`, which names the last log entry that is
 * durable in a directory of backups (backup/series.h). Thread: any; blocks on the disk. */
#ifndef BACKUP_MARK_H
#define BACKUP_MARK_H

#include "backup/series.h"

/* Reads the mark into `series`. Returns false if the file is damaged; a missing file is not an
 * error. */
bool mark_read(struct series *series, char *why_out);
/* Durably sets the mark to the last entry of the segment (a file of log entries). The backup must
 * include everything that the cluster had acknowledged at `time`. On failure returns false and sets
 * errno. */
bool mark_write(const struct segment *segment, int64_t time);

#endif
