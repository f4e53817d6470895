/*
 * lineage: decides whether a cluster may add backups to a directory.
 *
 * A cluster's lineage is the number of the epoch that `quorderd init` started. Restores and
 * recoveries inherit it. It is 0 if the cluster was created below level 10.
 *
 * Thread: any; blocks on the disk.
 */
#ifndef BACKUP_LINEAGE_H
#define BACKUP_LINEAGE_H

#include "backup/archive.h"

/* Returns false, with the reason in `why_out` (ARCHIVE_WHY_MAX bytes), if the directory has backups
 * of another lineage or of a higher epoch, or is a download of off-site copies. Ignores unreadable
 * files, and those with another cluster id. */
bool lineage_accepts(const char *directory, const char *cluster_id, uint64_t epoch,
                     uint64_t lineage, char *why_out);

#endif
