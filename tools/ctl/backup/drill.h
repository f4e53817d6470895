/*
 * drill: `quorderctl backup drill` proves that a backup restores the running cluster.
 *
 * The drill asks the leader for its *point*: the last acknowledged entry, and the digest after it.
 * It waits until the backup has that entry, restores up to there, and compares the digests.
 *
 *   drill.c           the sequence of steps, the requests to the cluster, and the result
 *   drill_source.c    finds the cluster's backup, checks for disk space, and downloads
 *   drill_examine.c   decides whether the files can restore the point
 *   drill_scratch.h   the working directory and the programs
 *
 * Each step returns false after drill_fail().
 *
 * Thread: main.
 */
#ifndef CTL_BACKUP_DRILL_H
#define CTL_BACKUP_DRILL_H

#include "backup/drill_scratch.h"
#include "ctl.h"

/* The key `cause` of the result has these names. */
#define DRILL_CAUSES(X)                                                                            \
    X(DRILL_SETUP, "setup")                                                                        \
    X(DRILL_INTERRUPTED, "interrupted")                                                            \
    X(DRILL_CLUSTER, "cluster")                                                                    \
    X(DRILL_DISK_SPACE, "disk_space")                                                              \
    X(DRILL_NO_BACKUP, "no_backup")                                                                \
    X(DRILL_DOWNLOAD, "download")                                                                  \
    X(DRILL_DAMAGED, "damaged")                                                                    \
    X(DRILL_BEHIND, "behind")                                                                      \
    X(DRILL_OTHER_CLUSTER, "other_cluster")                                                        \
    X(DRILL_OTHER_HISTORY, "other_history")                                                        \
    X(DRILL_OLD_FULL_BACKUP, "old_full_backup")                                                    \
    X(DRILL_RESTORE, "restore")

#define DRILL_CAUSE_ENUMERATOR(cause, name) cause,
enum drill_cause { DRILL_PASSED, DRILL_CAUSES(DRILL_CAUSE_ENUMERATOR) };

#define DRILL_REVERT_ADVICE                                                                        \
    "if the cluster was reverted to a disk snapshot, follow "                                      \
    "docs/operate/runbooks/reverted-cluster.md"

struct drill_point {
    uint64_t epoch, index, seq;
    char digest[2 * sizeof(struct digest) + 1]; /* In hex. */
    int64_t wall_us, monotonic_us;              /* This host's clocks before the request. */
};

struct drill {
    struct ctl *ctl;
    const char *source;
    bool is_remote;
    char quorderd[SERIES_PATH_MAX];
    struct drill_scratch scratch;

    char cluster_id[QO_CLUSTER_ID_MAX + 1];
    uint64_t lineage; /* See backup/lineage.h. */
    struct drill_point point;
    int64_t full_period_us; /* The longest period of full backups that a node has reported. */

    /* Set by drill_fetch(). */
    char remote[SERIES_PATH_MAX];    /* The part of an off-site copy that has this cluster. */
    char directory[QO_PATH_MAX + 1]; /* The files to restore. */

    /* Set by drill_examine(). */
    char full_backup[SERIES_NAME_MAX + 1]; /* The restore starts from this file. */
    uint64_t until;                        /* It ends with this entry. */

    enum drill_cause cause;
    char message[2 * ARCHIVE_WHY_MAX];
    int status; /* The exit status if the cause is DRILL_CLUSTER. */
    json_t *warnings;
};

/* Records the failure, and returns false. */
__attribute__((format(printf, 3, 4))) bool drill_fail(struct drill *drill, enum drill_cause cause,
                                                      const char *format, ...);
/* Records the failure of a request, and returns false. */
bool drill_fail_request(struct drill *drill, const struct qo_result *result);
/* Records the failure of drill_scratch_run(), and returns false. `what` begins the message. */
bool drill_fail_program(struct drill *drill, enum drill_cause cause, int status, const char *what,
                        const char *why);
bool drill_ask_point(struct drill *drill, struct drill_point *point_out);
/* Asks all endpoints for `full_period_us`, because `backup follow` reports to only one node. */
void drill_ask_period(struct drill *drill);

/* Sets `is_remote`, and rejects a scratch directory within the source. */
bool drill_classify_source(struct drill *drill, const char *parent);
/* Makes the present files of the source available in `directory`. */
bool drill_fetch(struct drill *drill);
/* Makes the next drill_fetch() download all files again. */
void drill_discard_download(struct drill *drill);

/* Moves `point` forward if the backup can no longer restore it. With `is_last`, reads all files
 * even if the backup is behind, because damage may be the reason. */
bool drill_examine(struct drill *drill, bool is_last);

#endif
