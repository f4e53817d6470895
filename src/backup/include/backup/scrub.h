/*
 * scrub: one round of maintenance in the directory of `quorderctl backup follow`. It checks the
 * files that a restore of the latest moment needs, and prunes obsolete files.
 *
 * Pruning removes files only after it has read every byte of the full backup that supersedes them.
 * A full backup with a damaged table supersedes nothing. It counts only while it is the newest one,
 * because all members may be damaged, and a replacement would be no better.
 * The count applies only to the current epoch. An ended epoch stays until its end is older than the
 * period, because it may have events that a restore has omitted.
 *
 * Thread: one at a time; can block on the disk for minutes.
 */
#ifndef BACKUP_SCRUB_H
#define BACKUP_SCRUB_H

#include "backup/series.h"

struct scrub_result {
    bool is_listed;     /* If false, only `why` is set. */
    bool is_restorable; /* A range reaches the growing segment. */
    bool has_damaged;   /* A damaged full backup needs a replacement. */
    /* The newest intact full backup, if `is_restorable`. */
    uint64_t state_index, state_bytes;
    int64_t state_time, state_written_us;
    uint64_t log_bytes;        /* The size of the log after it. */
    char why[ARCHIVE_WHY_MAX]; /* A problem to report, or "". */
};

struct scrub {
    const char *directory;
    uint64_t count;    /* The number of full backups to keep, or 0 to keep `period_us`. */
    int64_t period_us; /* With a count, it applies only to ended epochs and damaged files. */
    bool keeps_all;    /* Only check the files. */
    void (*on_deleted)(const char *path);

    /* The caller sets these before each round. */
    uint64_t epoch, first; /* The start of the growing segment. */
    int64_t now_us;        /* Wall clock. */
    bool has_replacement;  /* A full backup was completed since the last round. */

    struct scrub_result result;

    /* Results of earlier rounds, so that an unchanged file is read only once a day. */
    struct buf verdicts;
    int64_t verdicts_us, expired_us;
};

void scrub_run(struct scrub *scrub);
void scrub_free(struct scrub *scrub);

#endif
