/*
 * keep: decides which files stay in the directory to which `quorderctl backup follow` writes a
 * continuous backup, and when to add a new state to it.
 *
 * Here a *state* is a full backup: one archive with the state of the whole cluster. The log entries
 * after it are in files called segments (backup/series.h). A separate process creates the states,
 * so that `backup follow` can continue to write the log. For the same reason, a thread checks and
 * prunes the files (backup/scrub.h).
 *
 * Ages come from the guarded clock (common/clock_guard.h), because pruning cannot be undone.
 *
 * Thread: main.
 */
#ifndef CTL_BACKUP_KEEP_H
#define CTL_BACKUP_KEEP_H

#include <pthread.h>
#include <stdatomic.h>
#include <sys/types.h>

#include "backup/policy.h"
#include "backup/scrub.h"
#include "ctl.h"

struct keep {
    struct ctl *ctl;
    struct scrub scrub;   /* Belongs to `thread` while `is_scrubbing`. */
    struct policy policy; /* The same. */
    int64_t period_us;    /* --full-every */
    pthread_t thread;
    atomic_bool has_result;
    bool is_scrubbing;
    bool is_outdated;               /* The log has had a gap since the scrub began. */
    int64_t next_scrub_us;          /* Monotonic clock; 0 requests a scrub at once. */
    bool has_created;               /* A state has been completed since the last scrub began. */
    char reported[ARCHIVE_WHY_MAX]; /* The problem that was printed last. */

    pid_t creator;   /* The process that creates a state, or 0. */
    int64_t next_us; /* After a failure, the earliest time to try again (monotonic clock). */
    int64_t next_periodic_us;    /* The same for a state that is only due by age. */
    int64_t next_replacement_us; /* The same for a state that replaces a damaged one. */
    int64_t created_us;          /* When `creator` last succeeded (wall clock), or 0. */
    /* At the last scrub, the log continued the newest state without a gap. */
    bool is_restorable;
    bool is_period_over;  /* At the last scrub, a state was due by age, and none has followed. */
    uint64_t state_index; /* The last entry in that state if `is_restorable`, else 0. */
};

/* Reads --keep and --full-every. Returns false after printing what is wrong with them. */
bool keep_open(struct keep *keep, struct ctl *ctl);
/* Decides which files stay (backup/policy.h). Call it once the directory is locked. Returns false
 * after printing why the options do not fit together. */
bool keep_choose_policy(struct keep *keep);

/* Starts to create a state if one is due, and removes files that are no longer needed. `segment` is
 * the newest segment, to which entries are being appended. Never blocks. Returns true once for each
 * new state that has passed its check. */
bool keep_update(struct keep *keep, const struct segment *segment);
/* Called after a gap in the log, or at the start of an epoch. */
void keep_restart(struct keep *keep);
void keep_close(struct keep *keep);

/* Removes the unfinished files of backups that were interrupted. */
void keep_remove_unfinished(const char *directory);

#endif
