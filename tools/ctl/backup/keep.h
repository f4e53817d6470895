/*
 * keep: decides which files stay in the directory to which `quorderctl backup follow` writes a
 * continuous backup, and when to add a new state to it.
 *
 * Here a *state* is a full backup: one archive with the state of the whole cluster. The log entries
 * after it are in files called segments (backup/series.h). A separate process creates the states,
 * so that `backup follow` can continue to write the log.
 *
 * Thread: main.
 */
#ifndef CTL_BACKUP_KEEP_H
#define CTL_BACKUP_KEEP_H

#include <sys/types.h>

#include "backup/series.h"
#include "ctl.h"

struct keep {
    struct ctl *ctl;
    uint64_t count;        /* The number of states to keep, or 0 to use `span_us`. */
    int64_t span_us;       /* Any moment up to this long ago must be restorable. */
    pid_t creator;         /* The process that creates a state, or 0. */
    int64_t next_us;       /* After a failure, the earliest time to try again (monotonic clock). */
    int64_t next_daily_us; /* The same for a state that is only due by age. */
    /* At the last keep_update(), the log continued the newest state without a gap. */
    bool is_restorable;
    uint64_t state_index; /* The last entry in that state if `is_restorable`, else 0. */
};

/* Reads --keep. Returns false after printing what is wrong with it. */
bool keep_open(struct keep *keep, struct ctl *ctl);

/* Starts to create a state if one is due, and removes files that are no longer needed. `segment` is
 * the newest segment, to which entries are being appended. */
void keep_update(struct keep *keep, const struct segment *segment);
/* Returns whether a state has been completed since the last call. */
bool keep_has_new_state(struct keep *keep);

/* Removes the unfinished files of backups that were interrupted. */
void keep_remove_unfinished(const char *directory);

#endif
