/*
 * selection: selects the full backup in a directory from which a restore starts (backup/ranges.h).
 *
 * Some facts only emerge during a restore: that a full backup is damaged, or that an epoch ends
 * before the requested event. The restore then tries again with an earlier full backup.
 *
 * Thread: main. `why_out` has ARCHIVE_WHY_MAX bytes.
 */
#ifndef SERVER_BACKUP_SELECTION_H
#define SERVER_BACKUP_SELECTION_H

#include "backup/ranges.h"
#include "execute.h"

struct selection {
    struct series *series;
    struct restore_until wanted;
    uint64_t below_epoch; /* Only earlier epochs are candidates, unless this is 0. */

    /* The results of selection_choose(). */
    uint32_t state;             /* A position in `series->states`. */
    struct range range;         /* The range with that full backup. */
    struct restore_until until; /* For execute_log(). A time is at most that of the last entry. */
};

bool selection_is_too_late(const struct manifest *manifest, struct restore_until until);

bool selection_choose(struct selection *selection, char *why_out);
/* Returns false if the restore should reach the end of the backup, but a damaged full backup may
 * have later writes than `point`. */
bool selection_check(const struct selection *selection, const struct applied_point *point,
                     char *why_out);
/* Called after a failure at `point`, which is zeroed if the full backup could not be extracted.
 * Returns whether to choose again. Each retry excludes a full backup or an epoch. */
bool selection_retry(struct selection *selection, const struct applied_point *point);
/* Reports whether the epoch has ended at `point`, before the requested event or entry. */
bool selection_is_past_epoch(const struct selection *selection, const struct applied_point *point);
/* Reports whether several epochs have a full backup before the requested event or entry. */
bool selection_may_be_ambiguous(const struct selection *selection);
/* Prints the skipped files, and a requested interval that the backup does not cover. */
void selection_print(const struct selection *selection);

#endif
