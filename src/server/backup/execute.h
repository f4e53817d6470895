/*
 * execute: during a restore, executes the log entries that follow the backup's snapshot. It can
 * stop at a requested event, log entry or time.
 *
 * Normally an entry is executed as a whole, as in the original cluster. But shortly before the
 * requested event, each command of an entry is executed on its own, so that the restored state can
 * end between two commands. This is correct because each command succeeds or fails as a whole,
 * independently of the others in its entry. The exceptions are commands that forget or remove
 * orders: if their results can depend on the rest of the entry, it is not split. Thread: main.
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
 * written as a date (common/moment.h) or as microseconds since 1970. A number counts as a time if
 * it is at least 10^14, and as an event otherwise. Returns false if the text is invalid. */
bool restore_until_read(const char *text, struct restore_until *until_out);

/* Executes the entries of the backup directory (backup/series.h) that follow the state of `store`.
 * On failure returns false and writes the reason to `why_out` (ARCHIVE_WHY_MAX bytes). */
bool execute_log(struct store *store, const struct series *series, struct restore_until until,
                 char *why_out);

#endif
