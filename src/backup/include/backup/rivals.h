/*
 * rivals: finds the older epochs that continued to write after the backup of a newer one began.
 * Two clusters have then shared a bucket, such as production and a staging copy. Only the operator
 * knows which one is real.
 *
 * An ordinary restore leaves no rival, even if the old cluster runs on for a while: its backup
 * ends before the new cluster's first full backup is written. The backup host's times are used
 * where they are known, because a cluster's time can be far ahead.
 *
 * Thread: any; blocks on the disk.
 */
#ifndef BACKUP_RIVALS_H
#define BACKUP_RIVALS_H

#include "backup/series.h"

struct rival {
    uint64_t epoch; /* The older one. */
    int64_t until;  /* The time of its last write. */
    /* Its events since the newer backup began. An estimate from its commands, which may
     * have been rejected, or have had effects. */
    uint64_t events;
};

struct rivals {
    uint64_t epoch; /* The newer one. */
    int64_t began;  /* The time of its first full backup. */
    struct rival *items;
    uint32_t count;
};

/* Compares the `epoch` of `home` with all older ones in `series`, which may be the same directory.
 * Of those that are not rivals, reads only the last segments. */
void rivals_find(struct series *series, const struct series *home, uint64_t epoch,
                 struct rivals *rivals_out);
void rivals_free(struct rivals *rivals);

/* Prints all epochs of these directories, and their rivals in any of them, to standard error. */
void rivals_print(struct series *const *all, size_t count, const char *program);

#endif
