/*
 * history: makes the operator of a restore choose between the histories of two clusters that have
 * written to one backup (backup/rivals.h).
 *
 * Thread: main. On failure, functions write the reason to `why_out` (ARCHIVE_WHY_MAX bytes).
 */
#ifndef SERVER_BACKUP_HISTORY_H
#define SERVER_BACKUP_HISTORY_H

#include "backup/series.h"

/* Fails, and prints the choices, if a restore from the epoch `start` reads both sides of a conflict
 * that `selected`, the value of --epoch or 0, does not decide. If it `reads_later_epochs` for its
 * report, these count too, because a staging cluster's erasures and revocations must not be applied
 * to the real one. */
bool history_check_single(const char *directory, uint64_t start, uint64_t selected,
                          bool reads_later_epochs, char *why_out);
/* Applies --epoch: hides all later epochs, and prints those that are its rivals. Fails if the epoch
 * has no full backup, or if the restore `reads_later_epochs`, and cannot tell whether they are
 * copies or successors. */
bool history_select(struct series *series, uint64_t epoch, bool reads_later_epochs, char *why_out);
/* Reports whether the epoch `later` belongs to a cluster that ran alongside the older `selected`,
 * which may be 0. */
bool history_excludes(struct series *series, uint64_t selected, uint64_t later);

#endif
