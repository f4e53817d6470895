/*
 * copy: runs the command of `backup follow --copy` on the directory sealed/ (backup/sealed.h). The
 * local backup never waits for it.
 *
 * After a successful copy, QUORDER_COPY_LIST names a file that lists the links added since that
 * copy began. Without the variable, the command must compare all files: a full copy. That is the
 * fallback whenever the contents of the bucket are in doubt, so no state has to survive a restart.
 *
 * Only this *main run* exists by default. A full backup can occupy it for hours, so with
 * QUORDER_COPY_CONCURRENT=1 a *log run* of the same command precedes and accompanies it. A log run
 * always has a list, and so never uploads a full backup. Its segments continue the bucket's log
 * without a gap, so they can be restored with an earlier full backup. After a gap or in a new
 * epoch, the log waits for the main run.
 *
 * Thread: main. All times are from the monotonic clock.
 */
#ifndef CTL_BACKUP_COPY_H
#define CTL_BACKUP_COPY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "backup/sealed.h"
#include "common/bytes.h"

/* One run of the command. */
struct copy_run {
    pid_t process; /* The running command, or 0. */
    pid_t guard;   /* The leader of its process group. */
    int guard_fd;
    int64_t started_us, timeout_us;
    struct sealed_position end; /* After a success, the bucket has the log up to here. */
    bool was_complete;          /* After a success, the bucket restores the moment of its round. */
    bool is_killed;
};

struct copy {
    const char *command, *directory;
    struct copy_run main, log;
    int64_t next_round_us;
    int64_t next_full_us; /* From then on, the next copy is a full one. */
    struct buf added;     /* The next list. */
    bool is_pending;      /* The main run should start as soon as possible. */
    bool needs_run;       /* The next round runs the command even without new files. */
    bool is_complete;     /* At the last round, sealed/ could restore the latest moment. */

    /* The remaining fields serve log runs. */
    bool is_concurrent;
    uint64_t lineage;
    struct sealed_position sealed; /* The end of the log in sealed/ at the last round. */
    /* The end of the bucket's log. It is only a guess until a main run has confirmed it. */
    struct sealed_position copied;
    bool is_confirmed;
    bool has_failed;     /* The last main run has failed. */
    bool may_be_long;    /* The current main run may upload a full backup. */
    bool is_log_pending; /* A log run should start if the main run may be long. */
    bool has_preceded;   /* A log run has preceded the pending main run. */
    struct buf log_list;
};

static inline bool
copy_is_enabled(const char *command)
{
    return command != NULL && command[0] != '\0';
}

/* Borrows both strings, and reads QUORDER_COPY_CONCURRENT. */
void copy_open(struct copy *copy, const char *command, const char *directory, int64_t now_us);
void copy_close(struct copy *copy);
/* Links new files, and schedules the command if necessary. Call it at `next_round_us` or earlier,
 * after sealing the growing segment. */
void copy_round(struct copy *copy, uint64_t lineage, bool is_restorable, int64_t now_us);
/* Starts, reaps or kills the command. Returns true once for each copy of a restorable backup. */
bool copy_poll(struct copy *copy, int64_t now_us);
/* Reports whether a command is running or about to start. */
bool copy_is_busy(const struct copy *copy);

#endif
