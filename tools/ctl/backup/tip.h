/*
 * tip: checks that the cluster's history contains the end of a backup, called its *tip*.
 *
 * A cluster that was reverted to disk snapshots keeps its id and its epoch. It then writes a second
 * history under the same indexes and seqs, so only the contents show the difference.
 *
 * Log entries are compared while the cluster has them. After that, the time of an event is
 * compared, which neither erasure nor retention changes. That misses lost writes without an event,
 * so a revert is recorded in the directory. Only an equal log entry overrules that record: the
 * earlier run may have reached a copy of the cluster.
 *
 * Thread: main; blocks on the disk and the cluster.
 */
#ifndef CTL_BACKUP_TIP_H
#define CTL_BACKUP_TIP_H

#include "backup/series.h"
#include "ctl.h"

/* A field is 0 if the backup does not have its value. */
struct tip {
    uint64_t epoch;
    uint64_t next;        /* The index after the last entry of the log. */
    uint64_t entry_index; /* The last entry, not counting Raft's own. */
    uint32_t checksum;    /* journal_checksum() of that entry. */
    uint64_t state_index; /* The last entry of a full backup that ends after `entry_index`. */
    uint64_t seq;         /* The last event that a digest or a full backup names. */
    int64_t time;         /* The time of the latest entry. No event is later. */
    bool was_lost;        /* The directory has the record of a revert. */
};

enum tip_verdict {
    TIP_PRESENT,
    TIP_LOST,        /* The cluster has gone back in time. */
    TIP_OTHER_EPOCH, /* The cluster was restored or recovered, or is another one. */
    /* There is nothing to compare: the cluster has removed it, the nodes are too old, or the caller
     * may not read it. */
    TIP_UNKNOWN,
    TIP_FAILED, /* The cluster has not answered, or only a lagging member has. Try again. */
};

#define TIP_SIGN_SHORTER "its log is shorter"
#define TIP_SIGN_OTHER_ENTRY "the backup's last log entry differs from the cluster's"

/* The position of the cluster: a result of backup.point. */
struct tip_point {
    uint64_t index, seq;
};

/* Reads only the last files of the epoch, and skips damaged ones. */
void tip_read(struct tip *tip_out, const struct series *series, uint64_t epoch);

/* `ctl` must have a client. With TIP_LOST, `*sign_out` describes the difference. */
enum tip_verdict tip_compare(struct ctl *ctl, const struct tip *tip, const char **sign_out);

/* Asks the leader for its position. The read is linearizable, so within an epoch, only a revert can
 * lower it. Returns TIP_PRESENT if the cluster is in `epoch`, and never TIP_LOST. */
enum tip_verdict tip_request_point(struct ctl *ctl, uint64_t epoch, struct tip_point *point_out);

/* Creates or removes the record of a revert in the segment's epoch. Ignores failures. */
void tip_record_revert(const struct segment *segment, bool is_reverted);
/* Prints that the cluster has lost writes, and names the runbook. `consequence` is a sentence. */
void tip_report_revert(const char *directory, const char *sign, const char *consequence);

#endif
