/*
 * successor: finds the backup of a cluster after it has got a new id. A directory holds one id, so
 * the shipped services and sealed/ continue in a directory next to the old one.
 *
 * Thread: any; blocks on the disk.
 */
#ifndef BACKUP_SUCCESSOR_H
#define BACKUP_SUCCESSOR_H

#include "backup/series.h"

/* Of the directories next to `series` with its lineage and another id, opens the one that begins
 * first after `epoch`. Returns false if there is none. Unrelated clusters can share a lineage, so
 * the caller must compare the data too. */
bool successor_open(const struct series *series, uint64_t epoch, struct series *successor_out);
/* Returns the first epoch in the directory. */
uint64_t successor_epoch(const struct series *successor);
/* Returns why the directory cannot continue a backup that ends at `end_time`, or NULL. */
const char *successor_find_doubt(const struct series *successor, int64_t end_time);

#endif
