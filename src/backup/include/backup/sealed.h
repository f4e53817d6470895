/*
 * sealed: the source of off-site copies. DIRECTORY/sealed/CLUSTER.lineage-N has hard links to the
 * files that no longer change: full backups, sealed segments and their digests. Each cluster id and
 * lineage has its own subdirectory, so that unrelated clusters never mix in one bucket.
 *
 * Thread: any; blocks on the disk. `why_out` has ARCHIVE_WHY_MAX bytes.
 */
#ifndef BACKUP_SEALED_H
#define BACKUP_SEALED_H

#include <sys/stat.h>

#include "backup/series.h"

#define SEALED_DIRECTORY "sealed"
/* The cluster is unreachable. sealed_link() then takes the lineage from the newest full backup. */
#define SEALED_LINEAGE_UNKNOWN UINT64_MAX

bool sealed_is_subdirectory(const char *name);

/* Creates the missing links, and appends a line with each one's path below sealed/ to `added`, also
 * after a failure. */
bool sealed_link(const struct series *series, uint64_t lineage, struct buf *added, char *why_out);

/* The place in the log before entry `next`. */
struct sealed_position {
    uint64_t epoch, next;
};

/* Appends the paths of the linked segments that continue the log at `position`, and of their
 * digests, to `list`. Advances `position` past them. Stops at a gap, or once the list has
 * `bytes_max`. */
void sealed_list_log(const struct series *series, uint64_t lineage, size_t bytes_max,
                     struct sealed_position *position, struct buf *list);

/* Removes the link to a file, if there is one. On failure, returns false and sets errno. */
bool sealed_unlink(const struct series *series, const char *name);
/* Removes links that are older than `horizon_us` and whose originals are gone. */
void sealed_expire(const struct series *series, int64_t horizon_us,
                   void (*on_deleted)(const char *path));
/* Reports whether a leftover file is older than `horizon_us`. A wrong clock may have dated its
 * contents in the future, so the time at which it was renamed or lost its original counts too. */
bool sealed_is_expired(const struct stat *file, int64_t horizon_us);

/* Writes the directory with the backup to `out`: `directory` itself, or its only subdirectory if it
 * is a copy of sealed/. If it has several, or also backup files of its own, returns false and lists
 * them. */
bool sealed_locate(const char *directory, char out[QO_PATH_MAX + 1], char *why_out);

/* `backup download` keeps this file at the top of its directory until it is complete. A
 * restore cannot tell a partial log from a short one. */
#define SEALED_INCOMPLETE "quorder-download.incomplete"

/* Returns false if `path`, a directory or a file, is part of an incomplete download. */
bool sealed_check_download(const char *path, char *why_out);

#endif
