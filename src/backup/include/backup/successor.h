/*
 * successor: finds the backups that may continue a cluster under a new id. A directory holds one
 * id, so the shipped services and sealed/ continue in a sibling directory.
 *
 * No file can tell a successor from a clone, or from an unrelated cluster without a lineage. The
 * operator must choose.
 *
 * Thread: any; blocks on the disk.
 */
#ifndef BACKUP_SUCCESSOR_H
#define BACKUP_SUCCESSOR_H

#include "backup/series.h"

struct successors {
    struct series *items;
    size_t count;
    /* Describes the siblings that are too damaged to tell whether they are candidates, or "". */
    char damage[ARCHIVE_WHY_MAX];
};

/* Opens the siblings of `series` that have its lineage, another id, and an epoch after `epoch`.
 * Unless `ids` is NULL, opens only those whose id is in this comma-separated list. */
void successors_open(const struct series *series, uint64_t epoch, const char *ids,
                     struct successors *successors_out);
void successors_close(struct successors *successors);
bool successors_list_has(const char *ids, const char *cluster_id);

/* Checks the value of `restore --successor`, which may be NULL only without candidates and damage.
 */
bool successors_check_choice(const struct series *series, uint64_t epoch, const char *ids,
                             char *why_out);

#endif
