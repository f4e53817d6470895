/*
 * replay: executes the part of a backup that a restore has omitted, and reports its changes
 * (lost/report.h).
 *
 * It begins with a copy of the restored store. Where the log ends, it continues from the next full
 * backup. The log also has rejected commands, so it compares states: the last one of each epoch,
 * because a later restore may have undone that epoch's restrictions too.
 *
 * Thread: main, in a process of its own (replayer.h).
 */
#ifndef SERVER_BACKUP_REPLAY_H
#define SERVER_BACKUP_REPLAY_H

#include <jansson.h>

#include "backup/series.h"
#include "history.h"
#include "store/store.h"

enum { REPLAY_ATTEMPTS_MAX = 4 };

/* A log entry, or the full backup that ends with it. */
struct replay_step {
    uint64_t epoch, index;
    bool is_full_backup;
};

/* Shared between processes. */
struct replay_job {
    char backup[QO_PATH_MAX + 1]; /* The directory, or "" for a single full backup. */
    /* If the restore may have ended within a log entry, the full backup from which it began,
     * because the restored store cannot execute the rest of that entry. Or the single full backup;
     * otherwise "". */
    char start[SERIES_PATH_MAX];
    char scratch[QO_PATH_MAX + 32]; /* A store directory with a copy of the restored state. */
    struct store_options options;   /* Except `directory`. */
    struct history_choice choice; /* Set before the fork, so that all processes have its string. */
    uint64_t cache_bytes;
    bool inherits; /* Also reads the erasures that earlier restores have lost (lost/ancestry.h). */
    uint32_t attempt; /* Counted from 0. */
    /* The current step of each attempt. Earlier attempts have crashed there, so it is skipped. */
    struct replay_step steps[REPLAY_ATTEMPTS_MAX];
    /* An omitted full backup that the replay needed, or "". The report is then incomplete. */
    char omitted[SERIES_PATH_MAX];
};

/* Exits the process if the backup or the disk makes the store fail. */
json_t *replay_run(struct replay_job *job);

/* Predicts which omitted full backups (backup/series.h) a replay after `start` needs, and appends a
 * line with each one's path to `paths`. Executes nothing, so it cannot foresee damage. If `store`
 * has the state of `start`, includes the earlier epochs; it may be NULL. */
void replay_list_omitted(struct series *series, const struct manifest *start,
                         const struct history_choice *choice, struct store *store,
                         struct buf *paths);

#endif
