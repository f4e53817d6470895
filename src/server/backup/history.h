/*
 * history: the operator's choice if two clusters have written to one backup (backup/rivals.h).
 *
 * No file shows whether an epoch was a staging copy, or a real cluster that ran on after it was
 * replaced. So the operator names the copies, and a restore treats their files as absent. All other
 * epochs are real, and their erasures and revocations count.
 *
 * Thread: main. On failure, functions write the reason to `why_out` (ARCHIVE_WHY_MAX bytes).
 */
#ifndef SERVER_BACKUP_HISTORY_H
#define SERVER_BACKUP_HISTORY_H

#include "backup/series.h"

enum { HISTORY_STAGING_MAX = 32 };

/* Begins the reason if the operator must choose. */
#define HISTORY_NEEDS_CHOICE "nothing was restored."

struct history_choice {
    uint32_t epoch;         /* The value of --epoch, or 0. */
    const char *successors; /* The value of --successor, or NULL. */
    bool accepts_overlap;
    uint32_t staging[HISTORY_STAGING_MAX], staging_count;
};

void history_hide_staging(const struct history_choice *choice, struct series *series);
/* Opens a directory with only the epochs that may be restored. Fails if it does not have an epoch
 * that `choice` names. */
bool history_open(const struct history_choice *choice, const char *directory,
                  struct series *series_out, char *why_out);
/* Checks that `choice` allows a restore from the epoch `start`. If that overlaps another, --epoch
 * must name it. If the restore `is_closed`, every overlap of real epochs needs consent, because its
 * report reads them all. Prints the epochs if an option is missing. */
bool history_check(const struct history_choice *choice, const char *directory, uint64_t start,
                   bool is_closed, char *why_out);

#endif
