/*
 * execute: during a restore, executes the log entries that follow the backup's snapshot. It can
 * stop at a requested event, log entry or time.
 *
 * A restore must give a prefix of the cluster's events. Results can depend on the boundaries and
 * indexes of entries, so each entry is executed exactly as it is in the log, and the last one only
 * ends early (`last_seq` in struct apply_options). The results are also compared with the digests
 * that the cluster reported (backup/digest_file.h), up to the first one that covers all restored
 * events.
 *
 * Thread: main.
 */
#ifndef SERVER_BACKUP_EXECUTE_H
#define SERVER_BACKUP_EXECUTE_H

#include "backup/series.h"
#include "store/store.h"

/* The last event, log entry or time to restore. If all fields are 0, everything is restored. */
struct restore_until {
    uint64_t seq, index;
    int64_t time;
};

/* Reads the value of --until: `123` is an event, `@123` is the index of a log entry. A time is
 * written as in quorderctl (common/times.h), or as microseconds since 1970. A number counts as a
 * time if it is at least 10^14, and as an event otherwise. Returns false if the text is invalid. */
bool restore_until_read(const char *text, struct restore_until *until_out);

/* Executes the entries of the backup directory (backup/series.h) that follow the state of `store`.
 * `confirmed_seq_out` gets the last event that the snapshot or a digest confirms, which may be
 * after the restored ones. On failure returns false and writes the reason to `why_out`
 * (ARCHIVE_WHY_MAX bytes). */
bool execute_log(struct store *store, const struct series *series, struct restore_until until,
                 uint64_t cache_bytes, uint64_t *confirmed_seq_out, char *why_out);

#endif
