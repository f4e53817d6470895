/*
 * recovery: turns a stopped member into a cluster of one (decision 0028). The result is a new
 * cluster with a new origin (consensus_origin()), whose first leader starts a new epoch.
 *
 * A *drill* is a recovery that never stops old members. All later recoveries of its directory are
 * drills too.
 *
 * recovery_open() reads the log. The changes begin with recovery_begin(), after which the caller
 * changes its own state, and end with recovery_finish(). After a crash between these two, the node
 * does not start until a recovery has been completed. Every step can be repeated.
 *
 * On failure, the functions write a message to `text_out` (CONSENSUS_TEXT_MAX bytes).
 * Thread: main; blocks on disk.
 */
#ifndef CONSENSUS_RECOVERY_H
#define CONSENSUS_RECOVERY_H

#include "consensus/consensus.h"

/* The member before its recovery, even if the command is being repeated. */
struct recovery_original {
    char cluster_id[QO_CLUSTER_ID_MAX + 1];
    char address[QO_ADDRESS_MAX + 1];
};

struct recovery {
    const char *directory;
    struct consensus_identity identity;
    struct recovery_original original;
    struct consensus_member members[QO_MEMBERS_MAX]; /* As last known, including this one. */
    uint32_t members_count;
    bool is_drill;                  /* The caller may set this before recovery_begin(). */
    uint64_t snapshot_index;        /* Entries up to this one cannot be dropped. */
    uint64_t last_index, last_term; /* The end of the log before the recovery. */
    bool was_interrupted;           /* An earlier recovery has begun, but not finished. */
    bool was_removed;               /* The member was removed, or stopped by a survivor. */
    struct log_disk_real *disk;     /* Private, like `log`. */
    struct log *log;
};

/* Locks the directory. Ends the process in the same cases as consensus_open(). Call
 * recovery_close() even after a failure. */
bool recovery_open(struct recovery *recovery, const char *directory, char *text_out);
void recovery_close(struct recovery *recovery);

/* Returns an entry after `snapshot_index`, or BYTES_NONE if it is a barrier or a configuration. The
 * bytes are valid until recovery_close(). */
struct bytes recovery_entry(const struct recovery *recovery, uint64_t index, uint64_t *term_out);

bool recovery_begin(const struct recovery *recovery, char *text_out);
/* Drops the entries after `kept_index`, and makes this member the only one of `cluster_id`. */
bool recovery_finish(const struct recovery *recovery, uint64_t kept_index, const char *cluster_id,
                     char *text_out);

/* Ends the process if a recovery of this directory has begun, but not finished. */
void recovery_check_directory(const char *directory);
/* Returns false unless the directory belongs to a drill. Ends the process if that is unreadable. */
bool recovery_read_drill(const char *directory, struct recovery_original *out);

#endif
